// `quorate apply` in scripts: writes the files and sets passwords, and leaves settings, members and roles pending.

import { ClusterError } from '#cluster';
import type { AccessFacts } from '../../../access/desired/facts.js';
import { differencesOf, reportDifference } from '../../../access/difference.js';
import type { LiveAccess } from '../../../access/drift.js';
import { readLiveAccess } from '../../../access/drift.js';
import { updatePasswords } from '../../../access/passwords.js';
import { previewAccess } from '../../../access/preview.js';
import { usersMissingFromPlan } from '../../../access/records/roster.js';
import { requireCa } from '../../../artifacts/missing-ca.js';
import { withRootClient } from '../../../client/client.js';
import { recordSighting } from '../../../dir/has-run.js';
import type { Session } from '../../../dir/session.js';
import { WizardError } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { clientUrl, isFilesOnly } from '../../../plan/plan.js';
import { isStopped } from '../../../runtime/runtimes.js';
import { formatNames, quoteIfNeeded } from '../../../util/format.js';
import { openWorkspace, reopenWorkspace, type Workspace } from '../../../workspace.js';
import { watchAccess } from '../../credentials/observe.js';
import { reconcileUsersAndReport } from '../../credentials/reconcile-report.js';
import { isAutomatic } from '../../edits/change.js';
import { reviewEdits } from '../../edits/lockouts.js';
import { findMissingMembers, throwRefusals } from '../../edits/refusals.js';
import { hasRun } from '../../member-state/has-run.js';
import { type LiveMembers, observeLiveMembers, withReachableMembers } from '../../member-state/live.js';
import type { FileOptions } from '../../plan-files.js';
import { describeNotInEffect, listChanges, type PendingChanges } from '../changes.js';
import { exceptedMembers, withMovesPending } from '../moves.js';
import { type ApplyProgress, filePhase, type Phases, runPhases } from '../phases.js';

export interface WholePlanOptions extends Pick<FileOptions, 'passwords' | 'deletesUsers' | 'beforeMoves'> {
  /** Called before the users who were deleted from the plan are revoked. Throw to abort. */
  readonly reviewRevocations: (names: readonly string[]) => Promise<void>;
  /** Called once the plan's edits have passed their checks, and before any prompt or write. Throw to abort. */
  readonly check?: ((revoke: readonly string[]) => Promise<void>) | undefined;
}

/**
 * Checks the plan's edits, and changes nothing.
 * @returns The users who are missing from the plan, and would be revoked.
 * @throws {@link WizardError} `plan-refused` for an edit that can't be applied.
 */
export async function checkWholePlan(workspace: Workspace): Promise<readonly string[]> {
  await reviewEdits(workspace);
  const revoke = await usersMissingFromPlan(workspace);
  if (revoke.length > 0) await refuseOldPlan(workspace);
  return revoke;
}

/** Returns the phases that check the plan, write DIR's files, and remove the users who are missing from the plan. */
export const wholePlanPhases = ({ reviewRevocations, check, ...options }: WholePlanOptions): Phases => ({
  async check(workspace) {
    const revoke = await checkWholePlan(workspace);
    await check?.(revoke);
    if (revoke.length > 0) await reviewRevocations(revoke);
    return { revoke };
  },
  files: filePhase(options),
});

/**
 * Refuses a plan that lacks members of the running cluster. If it lacks users too, it is an old revision, and revoking
 * those users could not be undone.
 */
async function refuseOldPlan(workspace: Workspace): Promise<void> {
  if ((await workspace.runtime.driver.manager(workspace.dir)) === 'user') return;
  const live = await observeLiveMembers(workspace);
  if (live.list !== undefined) throwRefusals(await findMissingMembers(workspace, live));
}

/**
 * Writes the files, and moves no member. Kits with an edited address would therefore stop working, so the files keep
 * the present one. The exception is members that the user installs, for which the new files are the only way to move.
 * @param recordsEndDates - Whether the user has agreed to the plan's end dates, which may extend someone's access.
 * @returns The progress, whose workspace has the addresses of the files.
 */
export async function applyFilesOnly(
  workspace: Workspace,
  options: WholePlanOptions,
  recordsEndDates: boolean,
): Promise<ApplyProgress> {
  await requireCa(workspace);
  const keepsAddresses = (await workspace.runtime.driver.manager(workspace.dir)) !== 'user';
  return runPhases(workspace, {
    ...wholePlanPhases({ ...options, beforeMoves: keepsAddresses ? withMovesPending : undefined }),
    ...(keepsAddresses && { members: leaveMovesPending }),
    access: (written, progress) => applyAccessOfFiles(written, progress, recordsEndDates),
  });
}

async function leaveMovesPending(workspace: Workspace): Promise<Partial<ApplyProgress>> {
  const { plan, dir, report } = workspace;
  const present = await withMovesPending(plan, dir);
  for (const member of exceptedMembers(plan, present))
    report.say(`the kits keep ${clientUrl(member)} until ${command('apply --live')} moves ${member.name}`);
  return { workspace: openWorkspace(workspace, present) };
}

/**
 * Applies the user removals and passwords that the new files imply. Roles are left to `access apply`, which shows the
 * changes first.
 */
async function applyAccessOfFiles(
  workspace: Workspace,
  { steps }: ApplyProgress,
  recordsEndDates: boolean,
): Promise<Partial<ApplyProgress>> {
  const { plan, dir, runtime, report } = workspace;
  // With `filesOnly`, the result lists the members that need their new files.
  const install = isFilesOnly(plan) ? undefined : runtime.texts.deliver(dir);
  if (steps.length > 0 && install !== undefined && (await runtime.driver.manager(dir)) === 'user')
    report.sayOnce(`to install the changed files: ${install}`);
  const compare = recordsEndDates ? await watchAccess(workspace) : undefined;
  const users = await reconcileUsersAndReport(workspace, { updatesPortal: true, recordsEndDates });
  const redated = (await compare?.())?.filter(({ change }) => change === 'keeps');
  reportDifference(report, redated ?? []);
  if (users.unknownBlocked.length > 0)
    report.warn(
      `portal.signIn.blocked: nobody has signed in as ${formatNames(users.unknownBlocked)}; compare with ${command('user list')}`,
    );
  const live = await readLiveAccess(workspace, plan.access.users);
  if ('facts' in live && live.authIsOn) await recordSighting(plan, dir);
  for (const line of await setPasswords(workspace, live)) report.say(line);
  return { isPortalOutdated: users.upload === 'failed' && (users.signInOutdated || users.groupRoles.length > 0) };
}

const maxUsersNamed = 10;

const mayBeServing = async (workspace: Workspace, { serving }: LiveMembers): Promise<boolean> =>
  serving.length > 0 || ((await hasRun(workspace)) && !(await isStopped(workspace.plan, workspace.dir)));

/** Returns a line for each user who has more access in the store than planned, such as `ann (write prefix /app/)`. */
const describeWithdrawnAccess = (facts: AccessFacts): readonly string[] =>
  previewAccess(facts).users.flatMap((user) => {
    const lost = differencesOf(user).flatMap(({ change, access }) => (change === 'loses' ? access : []));
    return lost.length === 0 ? [] : `${quoteIfNeeded(user.name)} (${lost.join(', ')})`;
  });

async function warnOfWithdrawnAccess(workspace: Workspace, live: LiveMembers, apply: string): Promise<void> {
  const { report } = workspace;
  const access = await readLiveAccess(withReachableMembers(workspace, live));
  if ('unknown' in access) {
    if (await mayBeServing(workspace, live))
      report.warn(`users and roles were not compared with the plan: ${access.unknown}`);
    return;
  }
  const users = describeWithdrawnAccess(access.facts);
  if (users.length === 0) return;
  const more = users.length > maxUsersNamed ? [`and ${users.length - maxUsersNamed} more`] : [];
  const named = [...users.slice(0, maxUsersNamed), ...more].join('; ');
  report.warn(`these users still have access that the plan has withdrawn: ${named}`);
  report.hint(apply);
}

/**
 * Reports the changes that are still pending after a command that ran only some phases. If the cluster can't be
 * observed, it only warns.
 * @param apply - The command that runs the remaining phases.
 * @param reportManual - Prints the changes that are left to the user.
 */
export async function reportChangesNotInEffect(
  session: Session,
  apply: string,
  reportManual: (workspace: Workspace, pending: PendingChanges) => Promise<void>,
): Promise<void> {
  try {
    const workspace = await reopenWorkspace(session);
    const { changes, live, storeUsers } = await listChanges(workspace, { depth: 'quick' }, []);
    await reportManual(workspace, { changes, live });
    if (changes.some(isAutomatic)) session.report.say(describeNotInEffect(changes.filter(isAutomatic), apply));
    const isAsPlanned = storeUsers !== undefined && !changes.some(({ kind }) => kind === 'role' || kind === 'user');
    if (!isAsPlanned) await warnOfWithdrawnAccess(workspace, live, apply);
  } catch (error) {
    if (session.signal.aborted || !(error instanceof WizardError || error instanceof ClusterError)) throw error;
    session.report.warn(`the running cluster was not compared with the plan: ${error.message}`);
  }
}

/**
 * Sets the passwords that differ from the client kits, if the cluster is running.
 * @returns An output line for each change.
 */
async function setPasswords({ plan, dir, signal }: Workspace, live: LiveAccess): Promise<readonly string[]> {
  if ('unknown' in live || live.passwords.length === 0) return [];
  return withRootClient(plan, dir, ({ auth }) => updatePasswords(auth, live.passwords, dir, signal));
}
