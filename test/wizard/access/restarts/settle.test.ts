import test from 'ava';
import { parseActivity } from '../../../../wizard/access/restarts/activity.ts';
import {
  type Admission,
  type MemberObservation,
  owingMembers,
  settleEntry,
} from '../../../../wizard/access/restarts/settle.ts';
import type { OwedRestart, ProcessMark } from '../../../../wizard/dir/owed-restarts.ts';

const first = { started: 1000.25, counters: { bytes: 500 } };
const [same, next] = [
  { started: 1000.25, counters: { bytes: 900 } },
  { started: 990.5, counters: { bytes: 900 } },
];
const withoutStart = (bytes: number): ProcessMark => ({ counters: { bytes } });
const lostAt = (seconds: number): ProcessMark => ({ lostAt: new Date(seconds * 1000).toISOString() });

type Row = [OwedRestart['kind'], ProcessMark, Omit<MemberObservation, 'member'>, Admission, ProcessMark | 'closed'];

const rows: Readonly<Record<string, Row>> = {
  'a silent member keeps its entry': ['watches', first, {}, 'rejects', first],
  'a stopped member has nothing open': ['connections', first, { isStopped: true }, 'unknown', 'closed'],
  'a member without watches owes nothing': [
    'watches',
    first,
    { process: same, hasWatches: false },
    'unknown',
    'closed',
  ],
  'connections need no watches': ['connections', first, { process: same, hasWatches: false }, 'rejects', first],
  'unknown watches count as open': ['watches', first, { process: same }, 'rejects', first],
  'another process counts, whatever its clock says': ['connections', first, { process: next }, 'rejects', 'closed'],
  'watches end with a restart, whatever certificates it accepts': [
    'watches',
    first,
    { process: next },
    'accepts',
    'closed',
  ],
  'setting the clock is no restart': ['watches', first, { process: { ...same, started: 1060.25 } }, 'rejects', first],
  'the first observation only records the process': ['connections', {}, { process: next }, 'rejects', next],
  'a restart without the revocation list does not count': ['connections', first, { process: next }, 'accepts', {}],
  'nor does one with an unknown list': ['connections', {}, { process: next, wasRestarted: true }, 'unknown', {}],
  "Quorate's own restart needs no metrics": ['connections', {}, { wasRestarted: true }, 'rejects', 'closed'],
  'a lower counter shows a restart': ['watches', withoutStart(5), { process: withoutStart(4) }, 'rejects', 'closed'],
  'an equal one does not': ['watches', withoutStart(5), { process: withoutStart(5) }, 'rejects', withoutStart(5)],
  'nor does a missing counter or start time': ['watches', first, { process: {} }, 'rejects', first],
  'nor does a higher counter': ['watches', withoutStart(5), { process: withoutStart(6) }, 'rejects', withoutStart(5)],
  'a migrated loss ends with a later start': ['watches', lostAt(900), { process: first }, 'rejects', 'closed'],
  'a migrated loss outlasts an earlier start': ['watches', lostAt(1100), { process: first }, 'rejects', first],
};

const entryOf = (kind: OwedRestart['kind'], members?: OwedRestart['members']): OwedRestart => ({
  id: '1',
  kind,
  users: ['ann'],
  at: '',
  ...(members && { members }),
});

for (const [title, [kind, recorded, observed, admission, expected]] of Object.entries(rows))
  test(`owed restarts: ${title}`, (t) => {
    const cluster = { members: [{ member: 'm1', ...observed }], isComplete: true };
    const left = settleEntry(entryOf(kind, { m1: recorded }), cluster, () => admission);
    t.deepEqual(left?.members?.m1 ?? 'closed', expected);
  });

test('only the list of the cluster says which members owe a restart', (t) => {
  const members = [{ member: 'm1', process: first, hasWatches: false }];
  const [unlisted, listed] = [entryOf('watches'), entryOf('watches', { m1: {}, m2: {} })];
  t.deepEqual(settleEntry(unlisted, { members, isComplete: false }), unlisted);
  t.deepEqual(settleEntry(listed, { members, isComplete: false })?.members, { m2: {} });
  t.is(settleEntry(listed, { members, isComplete: true }), undefined);
  t.deepEqual(settleEntry(unlisted, { members: [...members, { member: 'm2' }], isComplete: true })?.members, {
    m2: {},
  });
  t.deepEqual(
    [unlisted, listed].map((entry) => owingMembers(entry, ['m3'])),
    [['m3'], ['m1', 'm2']],
  );
});

test('a metric that etcd does not report is unknown', (t) => {
  t.deepEqual(parseActivity('go_memstats_alloc_bytes_total 1.5e+07\n'), {
    process: { counters: { go_memstats_alloc_bytes_total: 15_000_000 } },
  });
});
