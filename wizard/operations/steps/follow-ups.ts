// The steps that act after a change, in the order in which they do. Each reads the plan as the command has left it.

import { updateBundles } from '../../artifacts/bundles.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { owedRestartsSection } from '../../dir/owed-restarts.ts';
import { listWaitingEdits, validPlan } from '../../dir/plan-store.ts';
import type { Session } from '../../dir/session.ts';
import { isNew, readStage } from '../../members/runtime/stage.ts';
import { findOutdatedInstallers, type OutdatedInstallers } from '../../members/runtime/written-installers.ts';
import { openWorkspace, type Workspace } from '../../members/workspace.ts';
import { formatFields } from '../../plan/differences.ts';
import { hasCluster } from '../../plan/plan.ts';
import { exitCodes, WizardError } from '../../util/errors/errors.ts';
import { command, renderCommand } from '../../util/errors/hints.ts';
import { beginWork, isBeforeWork } from '../../util/errors/work.ts';
import { prepareUpload } from '../deliver-certificates.ts';
import { deliverBundles, readBundleState } from '../kubernetes/bundles.ts';
import type { Step } from './context.ts';

/** A damaged state file is left to the command, which reports or repairs it. */
const findInstallersIfReadable = (dirState: DirState): Promise<OutdatedInstallers | undefined> =>
  findOutdatedInstallers(dirState).catch((error: unknown) => {
    if (error instanceof WizardError) return undefined;
    throw error;
  });

/** Warns if the command outdates the installers in DIR. An old installer may lack a user's removal or a revocation. */
export const watchInstallers: Step = async (context, next) => {
  const { dirState, report } = context.session;
  const before = await findInstallersIfReadable(dirState);
  const code = await next(context);
  const after = await findInstallersIfReadable(dirState);
  if (after !== undefined && after.what !== before?.what)
    report.warn(`${after.what}; delete old installers, or write them again: ${renderCommand(after.command)}`);
  return code;
};

/** This also runs after a failure, because the command may have recorded a revocation before it failed. */
export const rewriteBundles: Step = (context, next) =>
  next(context).finally(async () => {
    const plan = await validPlan(context.session);
    if (plan !== undefined) await updateBundles(plan, context.session.dirState);
  });

/** Uploads the certificates, revocation lists and files for Kubernetes that the command has changed. */
export const uploadChanges: Step = async (context, next) => {
  const { session, call } = context;
  const bundles = await readBundleState(session.dir);
  const upload = await prepareUpload(session.dirState, await validPlan(session), {
    isNeeded: call.needsUpload === true,
    // For stopped hosts, a script's `apply` only writes the files.
    mayDecline: call.applies === 'plan',
  });
  const code = await next(context);
  const plan = await validPlan(session);
  if (plan === undefined) return code;
  const workspace = openWorkspace(session, plan);
  // The command has done its job, so a failed upload is no refusal.
  beginWork();
  if (code === exitCodes.done) await upload(workspace);
  await deliverBundles(workspace, bundles);
  return code;
};

/** Whether the members have never run, and so have no connections. The entries stay, in case one turns up after all. */
async function isUninstalled(workspace: Workspace): Promise<boolean> {
  if (!isNew(await readStage(workspace))) return false;
  const { findReachableMembers } = await import('../../access/restarts/observe.ts');
  return (await findReachableMembers(workspace, workspace.plan.members)).length === 0;
}

/**
 * Makes the owed restarts after a command that ends access, or that has recorded one. A command that fails restarts no
 * member, and its entries stay for the next. Stopping a member settles its entry too.
 */
export const makeOwedRestarts: Step = async (context, next) => {
  const { session, call } = context;
  const began = session.now().toISOString();
  const code = await next(context);
  const plan = code === exitCodes.done || code === exitCodes.pending ? await validPlan(session) : undefined;
  if (plan === undefined || !hasCluster(plan)) return code;
  const workspace = openWorkspace(session, plan);
  if (workspace.engine.closesRevokedConnections) return code;
  // A command that needs a damaged state reports that itself.
  const owed = (await owedRestartsSection.read(session.dirState).catch(() => undefined)) ?? [];
  const closes = call.endsAccess || owed.some(({ at }) => at >= began);
  const settles = call.onlyStops && owed.length > 0;
  if (!(closes || settles) || (await isUninstalled(workspace))) return code;
  const { closeOpenConnections, findRestartObstacle } = await import('../../access/restarts/close.ts');
  // The steps that remain for the user may include a restart anyway.
  const isLeft = code === exitCodes.pending && (await findRestartObstacle(workspace)) !== undefined;
  if (closes && !isLeft) await closeOpenConnections(workspace, call.restart);
  else
    await (await import('../../access/restarts/open-connections.ts')).observeOwedRestarts(workspace, { saves: true });
  return code;
};

/** A failure leaves the command's result as it is. */
async function tryPortalReport(session: Session): Promise<void> {
  const plan = session.signal.aborted ? undefined : await validPlan(session);
  if (plan?.portal === undefined) return;
  const { reportToPortal } = await import('../credentials/portal-report.ts');
  await reportToPortal(openWorkspace(session, plan)).catch((error: unknown) => {
    const reason = error instanceof Error ? error.message : String(error);
    if (!session.signal.aborted) session.report.warn(`the portal's administration page was not updated: ${reason}`);
  });
}

/** A command that fails after its first change may have revoked a certificate, so only a refusal is not reported. */
export const updatePortalPage: Step = async (context, next) => {
  const code = await next(context).catch(async (error: unknown) => {
    if (!isBeforeWork()) await tryPortalReport(context.session);
    throw error;
  });
  await tryPortalReport(context.session);
  return code;
};

/** A user, role or profile that a command does not know may be in the plan file, where it waits for an apply. */
export const mentionPendingEdits: Step = (context, next) =>
  next(context).catch(async (error: unknown) => {
    const { session } = context;
    const isUnknown = error instanceof WizardError && ['answer-refused', 'no-such-user', 'usage'].includes(error.code);
    const fields = (isUnknown ? await listWaitingEdits(session) : []).filter((field) => !field.startsWith('cluster.'));
    if (fields.length > 0)
      session.report.say(
        `note: this command does not see the edits that wait for ${command('apply')}: ${formatFields(fields)}`,
      );
    throw error;
  });
