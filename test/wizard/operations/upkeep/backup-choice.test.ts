import test from 'ava';
import type { PastRestore } from '../../../../wizard/dir/restore-history.ts';
import { type BackupStamp, nextBackupStamp } from '../../../../wizard/members/client/backup-stamp.ts';
import { type BackupFacts, selectBackup } from '../../../../wizard/operations/recovery/backup-choice.ts';
import { fc } from '../../../support/fast-check.ts';

const now = new Date(1000);
const stamp = (clusterId: string, since: number, at: number): BackupStamp => ({ clusterId, since, at });
const backup = (savedAt: number, revision: number, stamp?: BackupStamp): BackupFacts => ({
  path: String(savedAt),
  savedAt,
  revision,
  stamp,
});

const cases: readonly (readonly [string, [BackupFacts, ...BackupFacts[]], string, PastRestore?])[] = [
  ['the latest backup of an idle store is chosen', [backup(20, 5), backup(10, 5)], '20'],
  [
    'a lower revision without an explanation is ambiguous',
    [backup(30, 20), backup(20, 33), backup(10, 25)],
    '30 or 20',
  ],
  [
    'a restore in between explains a lower revision',
    [backup(30, 20), backup(20, 33)],
    '30',
    { at: 25, clusterId: 'a' },
  ],
  ['an earlier restore explains nothing', [backup(30, 20), backup(20, 33)], '30 or 20', { at: 15, clusterId: 'a' }],
  [
    'all backups of an isolated member are passed over',
    [backup(40, 20, stamp('a', 1, 10)), backup(30, 20, stamp('a', 1, 10)), backup(20, 33, stamp('a', 1, 20))],
    '20 lagging-member lagging-member',
  ],
  [
    'a member that was isolated before the first stamp is passed over',
    [backup(30, 20), backup(20, 33, stamp('a', 1, 20))],
    '20 lagging-member',
  ],
  [
    'a higher revision that lacks the stamp is ambiguous',
    [backup(30, 50), backup(20, 33, stamp('a', 1, 20))],
    '30 or 20',
  ],
  [
    'a survivor without a leader is chosen if it has more writes',
    [backup(30, 40, stamp('a', 1, 20)), backup(20, 33, stamp('a', 1, 20))],
    '30',
  ],
  [
    'a replaced cluster is passed over despite its quorum and revision',
    [backup(30, 90, stamp('a', 1, 30)), backup(20, 33, stamp('b', 15, 20))],
    '20 replaced-cluster',
  ],
  [
    'a restore with the same cluster ID needs no record in DIR',
    [backup(30, 9, stamp('a', 1, 30)), backup(20, 33, stamp('a', 1, 20))],
    '30',
  ],
  [
    'a restore can return to a former cluster ID',
    [backup(30, 9, stamp('a', 1, 30)), backup(20, 33, stamp('b', 15, 20))],
    '30',
    { at: 25, clusterId: 'a' },
  ],
  [
    'a stamp that may have come with a restore is ambiguous',
    [backup(30, 9, stamp('a', 1, 5)), backup(20, 33, stamp('b', 15, 20))],
    '30 or 20',
    { at: 25, clusterId: 'c' },
  ],
  [
    'old data with a future date is passed over',
    [backup(1e9, 5, stamp('a', 1, 1e9)), backup(20, 33, stamp('a', 1, 20))],
    '20 future-date',
  ],
];

for (const [title, backups, expected, restore] of cases)
  test(title, (t) => {
    const choice = selectBackup(backups, restore === undefined ? [] : [restore], now);
    const outcome =
      choice.kind === 'chosen'
        ? [choice.backup.path, ...choice.passedOver.map(({ reason }) => reason)].join(' ')
        : `${choice.later.path} or ${choice.earlier.path}`;
    t.is(outcome, expected);
  });

interface Store {
  readonly clusterId: string;
  /** The number of restores before it, which no backup contains. */
  readonly timeline: number;
  revision: number;
  stamp: BackupStamp | undefined;
}

const eventKinds = ['write', 'backup', 'isolate', 'isolated-backup', 'restore', 'old-cluster-backup'] as const;

function simulate(events: readonly (readonly [(typeof eventKinds)[number], number, string])[]) {
  const backups: (BackupFacts & Store)[] = [];
  const restores: PastRestore[] = [];
  let [isolated, replaced]: [Store[], Store[]] = [[], []];
  let live: Store = { clusterId: 'a', timeline: 0, revision: 1, stamp: undefined };
  let time = 0;
  const save = (store: Store | undefined, hasLeader: boolean): void => {
    if (store === undefined) return;
    time += 2;
    if (hasLeader) {
      store.stamp = nextBackupStamp(store.stamp, store.clusterId, new Date(time));
      store.revision += 1;
    }
    backups.unshift({ ...store, path: String(time), savedAt: time });
  };
  save(live, true);
  for (const [kind, pick, clusterId] of events) {
    if (kind === 'write') live.revision += pick;
    if (kind === 'backup') save(live, true);
    if (kind === 'isolate') isolated.push({ ...live });
    if (kind === 'isolated-backup') save(isolated[pick % isolated.length], false);
    if (kind === 'old-cluster-backup') save(replaced[pick % replaced.length], true);
    if (kind !== 'restore') continue;
    // The same ID means the same hosts, whose data the restore replaces.
    replaced = [...replaced, live].filter((each) => each.clusterId !== clusterId);
    isolated = isolated.filter((each) => each.clusterId !== clusterId);
    restores.push({ at: time + 1, clusterId });
    live = { ...(backups[pick % backups.length] ?? live), clusterId, timeline: restores.length };
    save(live, true);
  }
  return { backups, restores };
}

test('after any partitions and restores, the highest revision of the last restored cluster is chosen', async (t) => {
  const event = fc.tuple(fc.constantFrom(...eventKinds), fc.nat(20), fc.constantFrom('a', 'b', 'c'));
  const property = fc.property(fc.array(event, { maxLength: 30, size: 'max' }), (events) => {
    const { backups, restores } = simulate(events);
    const [best] = backups.toSorted((a, b) => b.timeline - a.timeline || b.revision - a.revision);
    const [latest, ...older] = backups;
    const choice = latest && selectBackup([latest, ...older], restores, now);
    return choice?.kind === 'chosen' && choice.backup === best && choice.passedOver.length === backups.indexOf(best);
  });
  await t.notThrowsAsync(fc.assert(property, { numRuns: 5000 }));
});
