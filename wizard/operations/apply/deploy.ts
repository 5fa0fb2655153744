// `quorate deploy`: the part of an apply that concerns members on hosts, with its own review of the rollout. It keeps
// the grants that were made directly in the store.

import type { EtcdClient } from '#cluster';
import { requireNoRefutation } from '../../access/probes/verification.ts';
import type { ApplyStep } from '../../artifacts/apply.ts';
import { computePendingSteps } from '../../artifacts/apply.ts';
import { warnsOfDamagedKits } from '../../artifacts/damaged-kits.ts';
import { adoptedMembers } from '../../dir/adoption.ts';
import { listPendingFields, withPendingEdits } from '../../dir/plan-store.ts';
import { verifyWrites } from '../../members/client/verify-writes.ts';
import type { Workspace } from '../../members/workspace.ts';
import { reopenWorkspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { printPendingAccess } from '../credentials/pending-access.ts';
import { reconcileUsersAndReport } from '../credentials/reconcile-report.ts';
import { releaseHeldNames } from '../credentials/verify.ts';
import { printPendingHostChanges } from '../deliver-certificates.ts';
import type { Deployment } from '../deploy/deploy.ts';
import { warnOfDropIns } from '../deploy/deploy.ts';
import { checkEdits } from '../edits/lockouts.ts';
import { restoreRecord } from '../migrations/applied-plan.ts';
import { deployWithTakeover } from '../takeover/takeover.ts';
import { phasesOf, runPhase, runPhases } from './apply.ts';
import type { AuthOptions, BootstrapResult } from './auth-review.ts';
import { startAuthReview } from './auth-review.ts';
import type { CheckOptions } from './members/check-first.ts';
import { checkHostsFirst } from './members/check-first.ts';
import { hostMembers } from './members/hosts.ts';
import { leavesEdits } from './phases/next-start.ts';
import type { Job } from './phases/phase.ts';
import { portalOnHosts } from './phases/portal.ts';

export interface DeployPlanOptions extends CheckOptions {
  readonly auth: AuthOptions;
  /** If true, differences in users and roles are reported but not applied. */
  readonly keepAccess: boolean;
  /** Called before the users who were deleted from the plan are removed. Throw to abort. */
  readonly reviewRevocations: (names: readonly string[]) => Promise<void>;
  /** Called in a dry run, with the steps that would write DIR's files and the users who would be removed. */
  readonly onPendingFiles: (steps: readonly ApplyStep[], revoke: readonly string[]) => void;
  /** Called after the members are deployed, and before users and roles are applied. */
  readonly onDeployed: (deployment: Deployment) => void;
}

/** Checks the pending edits, if the deployment has any, and returns the users who would be removed. */
async function checkDeployment(workspace: Workspace, options: DeployPlanOptions): Promise<readonly string[]> {
  const { plan, dirState, now, edited } = workspace;
  const missing = edited === undefined ? [] : await checkEdits(workspace);
  const revoke = options.keepAccess ? [] : missing;
  if (options.dryRun === true && options.onlyCertificates !== true)
    options.onPendingFiles(await computePendingSteps(plan, dirState, now(), warnsOfDamagedKits(workspace)), revoke);
  await warnOfDropIns(workspace);
  return revoke;
}

/**
 * Writes DIR's files for installers. A dry run only checks and lists them. Users and roles stay pending, unless the
 * cluster is new.
 * @returns The updated workspace.
 */
export async function writeFilesToDeploy(workspace: Workspace, options: DeployPlanOptions): Promise<Workspace> {
  const revoke = await checkDeployment(workspace, options);
  if (options.dryRun === true) return workspace;
  if (revoke.length > 0) await options.reviewRevocations(revoke);
  const job = (await leavesEdits(workspace)) ? 'files' : 'idle';
  const written = (await runPhases(workspace, { job, revoke })).workspace;
  // If only outdated generated files kept DIR from getting a record, they match now.
  await restoreRecord(written);
  return written;
}

async function previewDeployment(workspace: Workspace, options: DeployPlanOptions): Promise<void> {
  options.onDeployed(await deployWithTakeover(workspace, options));
  const isInstalled = (await workspace.runtime.driver.manager(workspace.dirState)) !== 'user';
  if (isInstalled && options.onlyCertificates !== true) await printPendingAccess(workspace);
}

function jobOf({ onlyCertificates, keepAccess }: DeployPlanOptions): Job {
  if (onlyCertificates === true) return 'deploy --certificates';
  return keepAccess ? 'deploy --keep-access' : 'deploy';
}

/** Lists the edited fields that the phases of a deployment record, and those that it leaves to `apply`. */
export async function listDeployedEdits(
  workspace: Workspace,
): Promise<Readonly<Record<'applied' | 'left', readonly string[]>>> {
  const phases = [...(await phasesOf('deploy')), portalOnHosts([])];
  const sections = phases.flatMap(({ records }) => (Array.isArray(records) ? records.flat() : []));
  const fields = workspace.edited === undefined ? [] : await listPendingFields(workspace);
  const applied = fields.filter((field) => sections.includes(field.split(/[.[]/)[0]));
  return { applied, left: fields.filter((field) => !applied.includes(field)) };
}

/**
 * Runs `quorate deploy` over SSH.
 * @returns The members whose hosts were reached.
 */
export async function deployPlan(before: Workspace, options: DeployPlanOptions): Promise<readonly string[]> {
  const revoke = await checkDeployment(before, options);
  if (options.dryRun === true) return previewDeployment(before, options).then(() => []);
  const preview = options.onlyCertificates === true ? undefined : await checkHostsFirst(before, options, revoke);
  if (revoke.length > 0) await options.reviewRevocations(revoke);
  if (preview !== undefined) await options.confirmPreview?.(preview);
  const review = startAuthReview(before, options.auth);
  let deployed: readonly string[] = [];
  const progress = await runPhases(before, {
    job: jobOf(options),
    revoke,
    members: {
      ...options,
      updater: hostMembers,
      onDeployed(deployment) {
        deployed = deployment.facts.flatMap(({ member, failure }) => (failure === undefined ? member.name : []));
        options.onDeployed(deployment);
        for (const { where, what, hint, isSolved } of deployment.versions?.problems ?? [])
          if (!isSolved && options.members.length === before.plan.members.length)
            before.report.warn(`${where}: ${what}; ${hint}`);
      },
    },
    access: {
      ...review.options,
      reviewAuth: async (client, at) =>
        (await staysWithoutAuth(client, at)) ? 'skip' : review.options.reviewAuth(client, at),
    },
  }).catch(async (error: unknown) => {
    // DIR may already have new revocations that the hosts lack.
    if (error instanceof WizardError && error.code === 'cancelled') await printPendingHostChanges(before);
    throw error;
  });
  const { workspace, access, incomplete } = progress;
  try {
    if (options.onlyCertificates !== true) {
      await reportOnAccess(workspace, options, access && (await review.conclude(workspace, access)));
      await runPhase(portalOnHosts(deployed), progress);
    }
    await printPendingHostChanges(workspace);
  } catch (error) {
    throw incomplete ?? error;
  }
  if (incomplete !== undefined) throw incomplete;
  return deployed;
}

/** Reports on users and roles, and verifies that the cluster accepts writes. */
async function reportOnAccess(
  workspace: Workspace,
  { keepAccess, replaceCa }: DeployPlanOptions,
  result: BootstrapResult | undefined,
): Promise<void> {
  const { plan, report, dir, dirState, signal } = workspace;
  if (result !== undefined) {
    requireNoRefutation(report, result.verifications);
    report.done('users, roles and auth are up to date');
  } else if (keepAccess) await printPendingAccess(await reopenWorkspace(await withPendingEdits(workspace)));
  else {
    await reconcileUsersAndReport(workspace);
    report.say(
      `auth is off, as it was: ${command('bootstrap')} enables it; from then on, only clients whose certificates name a user have access`,
    );
  }
  await releaseHeldNames(workspace);
  await verifyWrites(plan, { dir, dirState, signal, progress: report.progress });
  report.done('verified: a key was written, read and deleted');
  if (replaceCa === true)
    report.say(`the hosts trust only the CA in ${dir}: send clients of the other CA their new kits from users/`);
}

/**
 * Whether this is an adopted cluster with auth disabled. Auth then stays disabled, because its clients may have no etcd
 * user and would be locked out.
 */
const staysWithoutAuth = async (client: EtcdClient, { dirState, signal }: Workspace): Promise<boolean> =>
  (await adoptedMembers(dirState)) !== undefined && !(await client.auth.status({ signal })).enabled;
