// Access can end while local members are stopped: through a command, an applied edit or an end date. Their data then
// still has it, and each member may have further changes in its log, so only a running cluster can remove it.

import { hash } from 'node:crypto';
import { join } from 'node:path';
import { hasCode } from '#cluster';
import { changeTimeOf, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { applyAccessAtStart } from '../../access/at-start.ts';
import { readDeclaredAccess } from '../../access/ever-declared.ts';
import { openHistoryFile } from '../../access/history/file.ts';
import { Journal, journalFolderIn } from '../../access/records/journal.ts';
import { recordedRoster } from '../../access/records/roster.ts';
import { kitFiles, runFolder } from '../../dir/layout.ts';
import { isStopping, requireLocalPids } from '../../dir/pid-files.ts';
import { recordApplied } from '../../dir/record-write.ts';
import type { UpOptions } from '../../members/runtime/local/checks.ts';
import { LocalDriver } from '../../members/runtime/local/driver.ts';
import { withHiddenMembers } from '../../members/runtime/local/hidden.ts';
import { dataState } from '../../members/runtime/local/member-data.ts';
import { stopMembers } from '../../members/runtime/local/member-process.ts';
import { waitUntilReady } from '../../members/runtime/local/ready.ts';
import type { MemberFault } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Member, quorumSize, usersOf } from '../../plan/plan.ts';
import { hasPassed, plannedEndDates } from '../../plan/until.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { beginWork } from '../../util/errors/work.ts';
import { reconcileUsers } from '../credentials/reconcile.ts';
import { reportReconciled } from '../credentials/reconcile-report.ts';

/** The file with the fingerprint of DIR's access when the store last got all of it. Like the data, it is not shared. */
const recordPath = (dir: string): string => join(dir, runFolder, 'access-in-store');

/**
 * Digests everything in DIR that can end access. It also changes with a grant, because the withdrawal of that grant
 * must not lead back to an earlier fingerprint.
 */
async function fingerprintAccess({ plan, dir, dirState }: Workspace, now: Date): Promise<string> {
  const declared = await readDeclaredAccess(dirState);
  const histories = [await openHistoryFile(dir).read(), await new Journal(journalFolderIn(dir)).history.read()];
  const withPassword = usersOf(plan).filter(({ password }) => password);
  const facts = [
    plan.access,
    plan.portal?.signIn,
    [...declared.roles, ...declared.users],
    (await recordedRoster(dirState))?.removed,
    histories.map((events) => [events.length, events.filter(({ until }) => hasPassed(until, now)).length]),
    plannedEndDates(plan.access.users).filter(({ endsAt }) => hasPassed(endsAt, now)).length,
    await mapConcurrent(withPassword, ({ name }) => changeTimeOf(join(dir, kitFiles(name).password))),
  ];
  return hash('sha256', JSON.stringify(facts));
}

/**
 * Records that the store has DIR's users, roles, passwords and removals.
 * @param since - A time before they were applied. An end date after it is not known to be enforced.
 */
export const recordAccessInStore = async (workspace: Workspace, since: Date): Promise<void> =>
  replaceFile(recordPath(workspace.dir), await fingerprintAccess(workspace, since), privateMode);

async function mayHaveEndedAccess(workspace: Workspace): Promise<boolean> {
  const { plan, dir, now } = workspace;
  if (!(await mapConcurrent(plan.members, (member) => dataState(plan, dir, member))).includes('there')) return false;
  return (await readTextIfPresent(recordPath(dir))) !== (await fingerprintAccess(workspace, now()));
}

interface StartOptions extends Pick<UpOptions, 'begins'> {
  readonly faults?: readonly MemberFault[];
  /** For a restart, which must not give back what was revoked with etcdctl. */
  readonly onlyWithdraws?: boolean;
}

async function startAndApply(workspace: Workspace, members: readonly Member[], options: StartOptions): Promise<void> {
  const { plan, now } = workspace;
  const { onlyWithdraws } = options;
  const since = now();
  const driver = await startMembers(workspace, members);
  const absent = plan.members.filter(({ name }) => !driver.started.has(name));
  const { faults = absent.map(({ name }) => ({ name, why: 'it is stopped', next: command('up') })) } = options;
  await waitUntilReady({ ...workspace, ...options }, [...driver.started.values()], faults, (client) =>
    applyAccessAtStart(client, workspace, { appliesAccess: true, onlyWithdraws }),
  );
  // Otherwise the next start would take the withdrawn access from the record, if the rest of this apply fails.
  await recordApplied(workspace, [['access']]);
  const result = await reconcileUsers(workspace);
  await reportReconciled(workspace, result);
  if (result.reached && !onlyWithdraws) await recordAccessInStore(workspace, since);
}

async function startMembers(workspace: Workspace, members: readonly Member[]): Promise<LocalDriver> {
  const driver = new LocalDriver(workspace, workspace.plan, { members, scopes: new Set(['settings']) });
  await driver.perform(members.map(({ name }) => ({ kind: 'start', member: name, scope: 'settings' })));
  return driver;
}

/** Runs `work`, which starts these local members. Their clients do not find them, and they are stopped afterwards. */
export function withoutClients(
  { dir }: Workspace,
  members: readonly Member[],
  work: () => Promise<void>,
): Promise<void> {
  const names = members.map(({ name }) => name);
  return withHiddenMembers(members, work).finally(() => stopMembers(dir, names));
}

/** A store with such an alarm may refuse the change, and has to start in order to be repaired. */
function unlessAlarm(error: unknown): void {
  if (!hasCode(error, 'no-space') && !hasCode(error, 'corrupt')) throw error;
}

/**
 * Removes ended access from the data of local members, before they are started. Unless the store is known to have
 * DIR's access, they first run hidden from their clients, and get it. Members that run without a quorum take part, and
 * are then started again.
 *
 * A member that joins a running majority needs none of this: both engines serve clients only once they have applied
 * all that was committed before their start. The caller must hold DIR's lock.
 * @param starting - The stopped members that the caller starts next.
 */
export async function withdrawBeforeStart(
  workspace: Workspace,
  starting: readonly string[],
  options: StartOptions = {},
): Promise<void> {
  const { plan, dir, runtime, report } = workspace;
  if (runtime.driver.kind !== 'local') return;
  const pids = new Map(
    await requireLocalPids(
      dir,
      plan.members.map(({ name }) => name),
    ),
  );
  // A killed command may have left hidden members, which have not got DIR's access.
  for (const name of pids.keys()) if (await isStopping(dir, name)) pids.delete(name);
  const members = plan.members.filter(({ name }) => pids.has(name) || starting.includes(name));
  const needed = quorumSize(plan.members.length);
  if (pids.size >= needed || members.length < needed || !(await mayHaveEndedAccess(workspace))) return;
  report.progress('applying users and roles, before the members serve clients');
  beginWork();
  const names = members.map(({ name }) => name);
  await stopMembers(dir, names);
  await withoutClients(workspace, members, () => startAndApply(workspace, members, options)).catch(unlessAlarm);
  await startMembers(
    workspace,
    members.filter(({ name }) => pids.has(name)),
  );
}

/**
 * Like `withdrawBeforeStart`, for a recovery. If too many members fail for a quorum, they will do so again without
 * serving a client, and the recovery learns the cause from that start.
 */
export const withdrawBeforeRepair = (workspace: Workspace, starting: readonly string[]): Promise<void> =>
  withdrawBeforeStart(workspace, starting).catch((error: unknown) => {
    if (!(error instanceof WizardError && error.code === 'member-failed')) throw error;
  });
