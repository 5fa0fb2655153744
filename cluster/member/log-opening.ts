import { encodeCommand } from '../apply/command.ts';
import type { Disk } from '../disk.ts';
import { ClusterError } from '../errors.ts';
import { Log } from '../log/log.ts';
import { index, type MemberId, term } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import type { Membership } from '../raft/types.ts';
import { checkIdentity, type DataDir, encodeIdentity, type MemberIdentity } from './data/folder.ts';
import type { MemberState } from './state.ts';

interface OpenedLog {
  readonly log: Log;
  /** Whether the member has never run before. */
  readonly isNew: boolean;
}

/**
 * Opens the member's log, or creates it. The log is created last during a first start. So if there is no log, a state
 * without applied entries belongs to an interrupted first start. A state with applied entries has lost its log, and the
 * member must not vote again.
 * @throws {@link ClusterError} `data-dir-refused`, `log-damaged`, `disk-full`
 */
export async function openLog(
  disk: Disk,
  dir: DataDir,
  identity: MemberIdentity,
  membership: Membership,
  appliedIndex: number,
): Promise<OpenedLog> {
  if (await Log.exists(disk, dir.log)) {
    const log = await Log.open(disk, dir.log);
    checkIdentity(log.identity, identity, dir.root);
    checkStateIsThere(log, appliedIndex, dir);
    return { log, isNew: false };
  }
  if (appliedIndex > 0) throw lost(dir, `its state contains entry ${appliedIndex}, but ${dir.log} contains no log`);
  const mark = { index: index(0), term: term(0), membership };
  return { log: await Log.create(disk, dir.log, encodeIdentity(identity), mark), isNew: true };
}

/**
 * Restores the initial members after the state was lost. Everything else is replayed from the log, if it is complete,
 * but the log does not contain the founding members.
 */
export async function restoreInitialMembers(
  state: MemberState,
  log: Log,
  founders: readonly Member[],
  dir: DataDir,
): Promise<void> {
  const { voters } = log.mark().membership;
  if (state.members.list().length > 0 || voters.length === 0) return;
  const isFounded = voters.length === founders.length && founders.every(({ id }) => voters.includes(id));
  if (!isFounded)
    throw lost(dir, 'its state is lost, and --initial-cluster differs from the initial members of the cluster');
  await state.initialise(founders);
}

/**
 * Checks that the log contains all entries that were applied or known to be committed, because they were durable. Call
 * after an interrupted snapshot installation was completed, which replaces the state first.
 * @throws {@link ClusterError} `log-damaged`
 */
export function checkLogCoversApplied(log: Log, appliedIndex: number, dir: DataDir): void {
  const last = log.lastIndex();
  const known = Math.max(appliedIndex, log.hardState().commit);
  if (known <= last) return;
  const what = `the end of the log in ${dir.log} is missing: its last entry is ${last}, but entry ${known} existed`;
  const hint = 'do not repair the files; go back to the latest snapshot: quorate snapshot restore FILE';
  throw new ClusterError('log-damaged', what, { path: dir.log, hint });
}

function checkStateIsThere(log: Log, appliedIndex: number, dir: DataDir): void {
  const { index: cut } = log.mark();
  if (appliedIndex < cut)
    throw lost(dir, `its log starts after entry ${cut}, but its state ends with entry ${appliedIndex}`);
}

const lost = (dir: DataDir, what: string): ClusterError =>
  new ClusterError('log-damaged', `the data in ${dir.root} is incomplete: ${what}`, {
    root: dir.root,
    hint: 'restore the folder, or go back to the latest snapshot: quorate snapshot restore FILE',
  });

/**
 * @throws {@link ClusterError} `flag-refused` if another member leads: --force-new-cluster would destroy a working
 * cluster
 */
export function rejectForceIfLeaderExists(leader: Member | undefined): void {
  if (leader === undefined) return;
  throw new ClusterError(
    'flag-refused',
    `--force-new-cluster: the cluster is running, with ${leader.name} as its leader`,
    {
      hint: 'start without the flag; to discard the data of the other members, stop them first',
    },
  );
}

/**
 * Implements --force-new-cluster, for the last member that has the data. Treats its whole log as committed, because a
 * killed member has acknowledged more than its last stored commit index, and appends a committed entry that removes all
 * other members. No majority has agreed to this, so no other member may still be running. Data that only the others had
 * is lost.
 * @throws {@link ClusterError} `data-dir-refused` when this member has no state
 */
export async function forceNewCluster(log: Log, state: MemberState, self: MemberId): Promise<void> {
  if (state.membership.voters.length === 0) {
    throw new ClusterError(
      'data-dir-refused',
      "this member has not received the cluster's state yet, so it cannot form a new cluster",
      { hint: 'use --force-new-cluster on a member that has data' },
    );
  }
  const before = log.hardState();
  const at = index(Math.max(log.lastIndex(), state.appliedIndex, log.mark().index) + 1);
  // The entry gets a new term, so that it differs from any entry that another member has appended at this index.
  const forced = term(before.term + 1);
  const proposal = { proposer: self, sequence: 0 };
  const data = encodeCommand({ proposal, caller: undefined, action: { kind: 'member-keep', id: self } });
  await log.append([{ index: at, term: forced, kind: 'membership', data }], { term: forced, vote: self, commit: at });
}
