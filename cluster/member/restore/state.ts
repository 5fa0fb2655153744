import { Auth } from '../../auth/auth.ts';
import { SimpleTokenStore } from '../../auth/tokens.ts';
import { Leases } from '../../lease/index.ts';
import {
  authBuckets,
  type SnapshotReader,
  type SnapshotReadOptions,
  yieldToEventLoop,
} from '../../maintenance/index.ts';
import { Members } from '../../members/members.ts';
import { index, type MemberId, type Revision, revision } from '../../numbers.ts';
import type { Member } from '../../operations/action.ts';
import { Backend, HistoryImporter, Kv } from '../../store/index.ts';

interface StateOrder {
  /** Path of the data file, which must not exist. */
  readonly path: string;
  readonly members: readonly Member[];
  readonly removed: readonly MemberId[];
  /** Increases the revision by this amount and compacts everything before; 0 leaves it. */
  readonly bump: number;
}

export interface RestoredState {
  readonly revision: Revision;
  readonly changes: number;
  readonly leases: number;
  readonly users: number;
  readonly roles: number;
  readonly authEnabled: boolean;
}

/** The applied index of a new restored cluster: the state counts as the result of its first entry. */
export const restoredIndex = index(1);

/** Changes are committed once they reach this size, because a commit takes several times as much memory. */
const maxPendingBytes = 4 << 20;
const sweepBudget = 500;

/**
 * Fills a new data file from a snapshot. Leaves out alarms, members and versions, because they belong to the old
 * cluster.
 * @throws {@link ClusterError} `snapshot-damaged`, `disk-full`, `cancelled`
 */
export async function restoreState(
  snapshot: SnapshotReader,
  { path, members, removed, bump }: StateOrder,
  reading: SnapshotReadOptions,
): Promise<RestoredState> {
  await using backend = await Backend.open({ path });
  const changes = await importHistory(snapshot, backend, bump, reading);
  const leases = importLeases(snapshot, backend);
  importAccess(snapshot, backend);
  backend.transact(restoredIndex, () => new Members(backend.table).initialise(members, removed));
  await backend.commit();
  const kv = await swept(backend, reading);
  const auth = new Auth(backend.table, new SimpleTokenStore({ now: () => 0 }));
  return {
    revision: kv.revision,
    changes,
    leases,
    authEnabled: auth.enabled,
    users: auth.users().length,
    roles: auth.roles().length,
  };
}

async function importHistory(snapshot: SnapshotReader, backend: Backend, bump: number, reading: SnapshotReadOptions) {
  const found = snapshot.compaction;
  const latest = await latestOf(snapshot, reading);
  const raised = bump === 0 ? latest.marked : latest.revision + bump;
  const compacted = raised === 0 ? found.compacted : revision(Math.max(raised, found.compacted ?? 0));
  const intake = backend.transact(restoredIndex, () => {
    const made = new HistoryImporter(backend.table, { ...found, compacted });
    if (raised > 0) made.raise(revision(raised));
    return made;
  });
  let changes = 0;
  for (const portion of snapshot.changes()) {
    const own = portion.filter(({ key }) => key.length > 0);
    backend.transact(restoredIndex, () => {
      for (const change of own) intake.add(change.changeId, change);
    });
    changes += own.length;
    reading.progress?.(changes, latest.changes);
    if (backend.pendingBytes > maxPendingBytes) await backend.commit();
    await yieldToEventLoop(reading.signal);
  }
  return changes;
}

/**
 * Scans the snapshot's history. `marked` is the revision to which an earlier restore bumped the store. As with etcdutl,
 * snapshots record that as a change without a key.
 */
async function latestOf(snapshot: SnapshotReader, { signal }: SnapshotReadOptions) {
  let latest = 1;
  let marked = 0;
  let changes = 0;
  await snapshot.scanChanges(({ changeId, key }) => {
    latest = changeId.main;
    if (key.length === 0) marked = changeId.main;
    changes += 1;
  }, signal);
  return { revision: Math.max(latest, snapshot.compaction.compacted ?? 0), marked, changes };
}

function importLeases(snapshot: SnapshotReader, backend: Backend): number {
  const found = snapshot.leases();
  const leases = new Leases(backend.table);
  backend.transact(restoredIndex, () => {
    for (const { id, seconds, remainingSeconds } of found) {
      leases.grant(id, seconds);
      if (remainingSeconds > 0) leases.checkpoint(id, remainingSeconds);
    }
  });
  return found.length;
}

/**
 * Copies the auth tables, which equal etcd's. Marks them as bootstrapped, so that starting members do not apply an
 * access file.
 */
function importAccess(snapshot: SnapshotReader, backend: Backend): void {
  backend.transact(restoredIndex, () => {
    for (const name of authBuckets) {
      for (const [key, value] of snapshot.rows(name)) backend.table(name).put(key, value);
    }
    new Auth(backend.table, new SimpleTokenStore({ now: () => 0 })).bootstrap(undefined);
  });
}

async function swept(backend: Backend, { signal }: SnapshotReadOptions): Promise<Kv> {
  const kv = new Kv(backend.table);
  while (kv.compactionPending) {
    backend.transact(restoredIndex, () => kv.compactStep(sweepBudget));
    if (backend.pendingBytes > maxPendingBytes) await backend.commit();
    await yieldToEventLoop(signal);
  }
  await backend.commit();
  return kv;
}
