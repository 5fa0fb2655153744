import { ClusterError } from '#cluster';
import { findLostInvitations } from '../../../../access/records/administration.ts';
import { synchronizePortal } from '../../../../access/records/synchronize.ts';
import { waitOptions, withConsent } from '../../../../dir/session.ts';
import { verifyWrites } from '../../../../members/client/verify-writes.ts';
import { describeLowDisk, lowDiskBytes } from '../../../../members/runtime/host-disks.ts';
import { runtimeFor } from '../../../../members/runtime/runtimes.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { reconcileUsersAndReport } from '../../../../operations/credentials/reconcile-report.ts';
import { printPendingHostChanges, uploadCertificates } from '../../../../operations/deliver-certificates.ts';
import { resumePortal } from '../../../../operations/portal/start.ts';
import { chooseBackup, removeBackupCopies } from '../../../../operations/recovery/backup.ts';
import {
  type PlannedRecovery,
  type RecoveryRequest,
  recoverCluster,
  replacesData,
} from '../../../../operations/recovery/recover.ts';
import { restoreByHandSteps } from '../../../../operations/recovery/unmanaged.ts';
import type { RestoreResult } from '../../../../operations/restore/restore.ts';
import { clientUrl, type Plan } from '../../../../plan/plan.ts';
import { exitCodes, WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatNames } from '../../../../util/format.ts';
import { type Options, parseReleaseOptions } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { CommandResult } from '../../result.ts';
import { requireConfirmation } from '../confirm.ts';
import { printNewEndpoints, warnOfTimerObstacles } from '../member/members.ts';
import { refuseOnHost } from '../on-host.ts';
import { readPlan, readWorkspace } from '../plan-file.ts';
import { printRecovery, sayRestoredState, suggestUndo, warnOfStaleTokens } from '../recovery-review.ts';
import { refuseUnusedRelease } from '../unused-release.ts';
import { withNewIdentity } from './new-identity.ts';
import { acceptOrigin } from './origin.ts';
import { readReplacements } from './replacements.ts';
import { parseRestoreChoices, readIdentityOption } from './restore-options.ts';

/** Runs `quorate recover`. Exits with 2 if a dry run finds a problem. */
export async function recoverCommand(session: Context, given: Options<'recover'>): Promise<CommandResult> {
  const { terminal, dir, dirState } = session;
  await refuseOnHost(session);
  const context = given.backup === undefined ? session : await withNewIdentity(session);
  const plan = await readPlan(context);
  refuseUnusedRelease(plan, given);
  if (
    (given.backup ?? given.replace ?? given.drop) !== undefined &&
    (await runtimeFor(plan).driver.manager(dirState)) === 'user'
  )
    throw usageError(
      'Quorate has not started these members, so it can only repair a full store',
      restoreByHandSteps({ plan }),
    );
  const { repairs, state } = await recoverWithReview(context, given, plan, {
    replacements: await readReplacements(context, plan, given),
    restores: given.backup !== undefined,
    async findBackup() {
      const workspace = openWorkspace(context, plan);
      const backup = await chooseBackup(workspace, given.backup, await readIdentityOption(given), {
        skipHashCheck: given.skipHashCheck === true,
        otherCluster: given.otherCluster === true,
      });
      const found = { ...backup, file: backup.snapshot };
      return { ...found, origin: await acceptOrigin(context, workspace, given, found) };
    },
    onRestored: (result) => sayRestoredState(terminal, result),
    async review(recovery) {
      printRecovery(terminal, recovery, given.yes === true && given.dryRun !== true);
      if (given.dryRun !== true)
        await requireConfirmation(context, given, 'Take these steps?', 'these steps were not taken');
    },
  }).finally(() => removeBackupCopies(dir));
  const { skipHashCheck, keepsUsers, bump } = parseRestoreChoices(given);
  const hasRestoreOptions = skipHashCheck || keepsUsers || given.otherCluster === true || bump !== undefined;
  return {
    json: () => ({ problems: [...new Set(repairs.map(({ problem }) => problem))], isRepaired: given.dryRun !== true }),
    ...(state !== undefined && { summary: { headline: state } }),
    afterwards() {
      if (hasRestoreOptions && !repairs.some(replacesData))
        terminal.warn('the options for a restore have no effect, because no data is restored');
    },
    exitCode: given.dryRun === true && repairs.length > 0 ? exitCodes.pending : exitCodes.done,
  };
}

interface ReviewedRecovery extends Pick<RecoveryRequest, 'replacements' | 'restores' | 'findBackup' | 'onRestored'> {
  /** Shows a repair, and asks for confirmation. Reject to abort. */
  review(recovery: PlannedRecovery): Promise<void>;
}

interface RecoveryOutcome {
  readonly repairs: readonly PlannedRecovery[];
  /** A sentence about the cluster's health afterwards. Missing if a dry run has found a problem. */
  readonly state?: string;
}

/** Runs each repair once it has been reviewed, and then verifies the cluster. */
export async function recoverWithReview(
  context: Context,
  given: Options<'recover'>,
  before: Plan,
  { review, ...request }: ReviewedRecovery,
): Promise<RecoveryOutcome> {
  const { terminal, dir, dirState } = context;
  const dryRun = given.dryRun === true;
  let restored: RestoreResult | undefined;
  const repair = (plan: Plan, asked: typeof request) =>
    recoverCluster(openWorkspace(context, plan), {
      ...asked,
      onRestored(result) {
        restored = result;
        asked.onRestored(result);
        // Suggest it now, because it is needed most if the members then fail to start.
        suggestUndo(terminal, given, result);
      },
      onlyNamed: false,
      dryRun,
      release: parseReleaseOptions(given),
      choices: parseRestoreChoices(given),
      async review(recovery) {
        await review(recovery);
        if (!dryRun) terminal.holdMessages();
      },
    });
  const repairs = [...(await repair(before, request))];
  if (dryRun && repairs.length > 0) return { repairs };
  const workspace = await readWorkspace(context);
  const { plan } = workspace;
  const verify = (): Promise<void> => verifyWrites(plan, { dir, dirState, ...waitOptions(context) });
  if (!dryRun)
    await verify().catch(async (error: unknown) => {
      if (!isStoreFull(error) || repairs.some(({ problem }) => problem === 'full')) explainQuota(error);
      // A full store raises its alarm only at the next write, which was the verification. It can be repaired now.
      repairs.push(...(await repair(plan, { ...request, replacements: new Map(), restores: false })));
      await verify().catch(explainQuota);
    });
  if (!dryRun && (await runtimeFor(plan).driver.manager(dirState)) !== 'user') {
    // Confirming a repair also covers the following steps, so don't ask again.
    const agreed = repairs.length === 0 ? workspace : withConsent(workspace);
    if (repairs.length > 0) await resumePortal(workspace);
    await reconcileUsersAndReport(agreed);
    await (repairs.length > 0 ? uploadCertificates(agreed) : printPendingHostChanges(workspace));
  }
  await warnOfLowDisks(workspace);
  if (restored !== undefined) {
    warnOfStaleTokens(terminal, restored);
    await suggestNewInvitations(context, plan);
  }
  const state = repairs.length === 0 ? 'needs no recovery' : 'is healthy, and accepts writes';
  terminal.holdMessages();
  await printAddressChanges(context, before, plan);
  return { repairs, state: `${plan.cluster.name} ${state}` };
}

/**
 * Suggests reissuing lost invitations. They are kept in the store, so a restore loses those newer than its snapshot.
 */
async function suggestNewInvitations({ terminal, dirState, now }: Context, plan: Plan): Promise<void> {
  if (plan.portal === undefined) return;
  const names = findLostInvitations(await synchronizePortal(plan, dirState, now()), now());
  const [first, ...others] = names;
  if (first === undefined) return;
  const what = `the invitation of ${formatNames(names)} no longer works; for a new one`;
  terminal.next(what, command('invite', others.length === 0 ? first : 'NAME'));
}

/**
 * Warns of hosts with little disk space. After crashing on a full disk, etcd frees its spare log file and serves again
 * for a while, so the cluster can look healthy.
 */
async function warnOfLowDisks(workspace: Workspace): Promise<void> {
  const { driver } = workspace.runtime;
  if (driver.kind !== 'ssh') return;
  const disks = await driver.openHostDisks(workspace);
  for (const [member, free] of (await disks?.freeBytes()) ?? [])
    if (typeof free === 'number' && free < lowDiskBytes) workspace.report.warn(`${member}: ${describeLowDisk(free)}`);
}

async function printAddressChanges(context: Context, before: Plan, plan: Plan): Promise<void> {
  const added = plan.members.filter((member) => !before.members.map(clientUrl).includes(clientUrl(member)));
  if (added.length === 0 && plan.members.length === before.members.length) return;
  await printNewEndpoints(context, plan);
  await warnOfTimerObstacles(
    context,
    plan,
    added.map(({ name }) => name),
  );
  const portalHost = ({ members, portal }: Plan): string | undefined =>
    members.find(({ name }) => name === portal?.member)?.host;
  if (portalHost(plan) !== portalHost(before))
    context.terminal.warn(
      `the portal has moved to ${portalHost(plan)}: check portal.host in the plan, then run ${command('deploy')}`,
    );
}

const isStoreFull = (error: unknown): boolean => error instanceof ClusterError && error.code === 'no-space';

function explainQuota(error: unknown): never {
  if (!isStoreFull(error)) throw error;
  throw new WizardError('unhealthy', 'the current values alone fill the quota of the store', {
    hint: `delete keys, or raise cluster.settings.quota-backend-bytes in the plan and run ${command('apply')}; then run ${command('recover')} again`,
  });
}
