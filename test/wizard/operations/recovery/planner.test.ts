// The situations that the simulation does not produce: data that was tampered with, and clusters that split by other
// means.

import assert from 'node:assert';
import test from 'ava';
import { possibleLoss } from '../../../../wizard/members/rollout/recovery/loss.ts';
import type {
  LiveCluster,
  MemberState,
  ObservedCluster,
  ServingMember,
  StoredData,
} from '../../../../wizard/members/rollout/recovery/model.ts';
import { planRecovery } from '../../../../wizard/members/rollout/recovery/planner.ts';
import { refusalError } from '../../../../wizard/members/rollout/recovery/refusals.ts';

const listed = ['m1', 'm2', 'm3'].map((name) => ({ name, peerUrl: name, isLearner: false }));

const stored = (changes: Partial<StoredData> = {}): StoredData => ({
  clusterId: 'a',
  last: { term: 2, index: 20 },
  revision: 10,
  members: listed,
  ...changes,
});

const live = (
  serving: Readonly<Record<string, Partial<ServingMember>>>,
  changes: Partial<LiveCluster> = {},
): LiveCluster => ({
  id: 'a',
  members: listed.map((entry) => ({ ...entry, isServing: entry.name in serving })),
  serving: Object.entries(serving).map(([name, own]) => ({
    name,
    revision: 10,
    appliedIndex: 20,
    hash: 1,
    isAccused: false,
    ...own,
  })),
  outsiders: [],
  alarms: [],
  hasPendingAccess: false,
  ...changes,
});

interface Case extends Partial<Omit<ObservedCluster, 'members'>> {
  readonly members?: Readonly<Record<string, Partial<MemberState>>>;
  readonly named?: readonly string[];
  readonly onlyNamed?: boolean;
  readonly restores?: boolean;
}

function decide({ members = {}, named = [], onlyNamed = false, restores = false, ...rest }: Case) {
  const observed: ObservedCluster = {
    members: listed.map(({ name, peerUrl }) => ({
      name,
      peerUrl,
      state: 'present',
      stored: stored(),
      ...members[name],
    })),
    clusters: [],
    control: 'full',
    expired: [],
    abandoned: [],
    isRestoring: false,
    mustRaiseRevision: false,
    ...rest,
  };
  const decision = planRecovery(observed, {
    named: new Map(named.map((name) => [name, 'same-host'])),
    unrecorded: [],
    restores,
    onlyNamed,
  });
  return { observed, decision };
}

function outcomeOf(situation: Case): string {
  const { decision } = decide(situation);
  if (decision.kind === 'refusal') return `refuses: ${decision.reason} ${decision.subjects}`;
  return decision.kind === 'recovery'
    ? `${decision.problem} ${decision.subjects}; loss: ${Object.values(possibleLoss(decision.steps)).join(' ')}`
    : decision.kind;
}

const lost = { state: 'lost', stored: 'unreadable' } as const;
const rolledBack = [live({ m1: {}, m2: {}, m3: { hash: 2, revision: 12 } })];
const restartedEmpty: Case = {
  clusters: [live({ m2: { revision: 1 }, m3: { revision: 1 } })],
  members: { m1: { state: 'damaged' } },
};
const unmounted = { isUnmounted: true };
const withoutM3 = [live({ m1: {}, m2: {} })];
const withOutsider = (cluster: LiveCluster): LiveCluster => ({ ...cluster, outsiders: ['m4'] });
const backup = { path: '', revision: 5, keys: 1 };
const split = [live({ m1: {}, m2: {} }), live({ m3: {} }, { id: 'b' })];

const cases: readonly (readonly [title: string, situation: Case, outcome: string])[] = [
  [
    'a member that differs from the majority is replaced',
    { clusters: [live({ m1: {}, m2: {}, m3: { hash: 2 } })] },
    'diverged m3; loss: apart m3',
  ],
  ['a member with more writes than the majority is kept', { clusters: rolledBack }, 'refuses: majority-behind m3'],
  [
    'naming that majority copies the store of the other member',
    { clusters: rolledBack, named: ['m1', 'm2'] },
    'diverged m1,m2; loss: member m3',
  ],
  [
    'three different stores need a decision',
    { clusters: [live({ m1: {}, m2: { hash: 2 }, m3: { hash: 3 } })] },
    'refuses: no-agreement m1,m2,m3',
  ],
  ['a majority that restarted empty does not replace the member with the data', restartedEmpty, 'refuses: ahead m1'],
  [
    'naming the empty majority continues from that member',
    { ...restartedEmpty, named: ['m2', 'm3'] },
    'majority-lost m2,m3; loss: log m1',
  ],
  [
    'the longest log is kept without a question, even if its store has applied less of it',
    {
      members: {
        m1: { state: 'damaged' },
        m2: { state: 'damaged', stored: stored({ last: { term: 2, index: 25 }, revision: 8 }) },
        m3: lost,
      },
      named: ['m3'],
    },
    'majority-lost m3; loss: log m2',
  ],
  ['two writable clusters need a decision', { clusters: split }, 'refuses: two-clusters m3'],
  [
    'naming the members of one cluster keeps the other',
    { clusters: split, named: ['m3'] },
    'minority-lost m3; loss: apart m3',
  ],
  [
    'logs of different clusters are not compared',
    { members: { m2: { stored: stored({ clusterId: 'b' }) }, m3: lost } },
    'refuses: other-cluster m2',
  ],
  [
    "data that can't be read is not discarded",
    { members: { m1: { stored: 'unreadable' }, m2: lost, m3: lost }, backup },
    'refuses: unreadable m1',
  ],
  [
    'a static pod continues from its store',
    { control: 'restart', members: { m2: lost, m3: lost } },
    'majority-lost m2,m3; loss: member m1',
  ],
  [
    'member replace never restores a backup',
    { members: { m1: lost, m2: lost, m3: lost }, named: ['m1'], onlyNamed: true },
    'refuses: needs-recover ',
  ],
  [
    'a full disk does not keep the others from starting',
    { members: { m1: { isDiskFull: true } } },
    'stopped m2,m3; loss: nothing',
  ],
  [
    'a member is not started without its disk',
    { clusters: withoutM3, members: { m3: unmounted } },
    'refuses: unmounted m3',
  ],
  [
    'a member is not replaced while its disk is not mounted',
    { clusters: withoutM3, members: { m3: { ...lost, ...unmounted } } },
    'refuses: unmounted m3',
  ],
  [
    'no new cluster is formed while a disk is not mounted',
    { members: { m2: lost, m3: { ...lost, ...unmounted } } },
    'refuses: unmounted m3',
  ],
  [
    'no store is copied while a member outside the plan is running',
    { clusters: rolledBack.map(withOutsider), named: ['m1', 'm2'] },
    'refuses: outsiders m4',
  ],
  [
    'no backup is restored while a member outside the plan is running',
    { clusters: [withOutsider(live({ m1: {}, m2: {}, m3: {} }))], restores: true, backup },
    'refuses: outsiders m4',
  ],
];

for (const [title, situation, outcome] of cases) test(title, (t) => t.is(outcomeOf(situation), outcome));

test('each choice between two clusters says whose data it keeps, and whose it discards', (t) => {
  const clusters = [live({ m1: { revision: 40 } }), live({ m2: { revision: 2 }, m3: { revision: 3 } }, { id: 'b' })];
  const unread = { stored: 'unreadable' } as const;
  const { observed, decision } = decide({ clusters, members: { m1: unread, m2: unread, m3: unread } });
  assert(decision.kind === 'refusal');
  t.deepEqual(refusalError(decision, observed, '', false).nextSteps, [
    { text: 'to keep the data of m2, m3 (revision 3) and discard that of m1', command: ['recover', '--replace', 'm1'] },
    {
      text: 'to keep the data of m1 (revision 40) and discard that of m2, m3',
      command: ['recover', '--replace', 'm2', 'm3'],
    },
  ]);
});
