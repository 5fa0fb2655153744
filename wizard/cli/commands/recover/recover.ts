import { ClusterError } from '#cluster';
import { type ExitCode, exitCodes, WizardError } from '../../../errors.js';
import { canContinueRebuild, forgetObsoleteRebuild } from '../../../operations/members/rebuild.js';
import { removeDecryptedBackup } from '../../../operations/recovery/backup.js';
import { type ClusterProblem, diagnoseCluster } from '../../../operations/recovery/diagnose.js';
import { clientUrl, type Plan } from '../../../plan/plan.js';
import { verifyWrites } from '../../../store/verify-writes.js';
import { usageError } from '../../../usage.js';
import { openWorkspace } from '../../../workspace/workspace.js';
import { applyPlanFiles } from '../apply.js';
import { type Context, parseReleaseOptions } from '../command.js';
import { requireConfirmation } from '../confirm.js';
import { printNewEndpoints } from '../member/members.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { describeProblem, planRepair, type RecoveryContext } from './repairs.js';
import { type MemberReplacements, parseReplacements } from './replacements.js';

/** `quorate recover`: exit code 2 if a dry run finds a problem. */
export async function recoverCommand(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, dir, signal, progress } = context;
  const before = await readPlan(context);
  const repaired = await repairAll(context, given, before).finally(() => removeDecryptedBackup(dir));
  if (given.json === true) terminal.json({ problems: repaired, isRepaired: given.dryRun !== true });
  if (given.dryRun === true && repaired.length > 0) return exitCodes.pending;
  const plan = await readPlan(context);
  if (given.dryRun !== true) {
    await verifyWrites(plan, { dir, signal, progress }).catch(explainQuota);
    await forgetObsoleteRebuild(openWorkspace(context, plan));
  }
  terminal.say(
    `${plan.cluster.name} ${repaired.length === 0 ? 'needs no recovery' : 'is healthy, and accepts writes'}`,
  );
  const endpoints = ({ members }: Plan): string => members.map(clientUrl).sort().join();
  if (endpoints(plan) !== endpoints(before)) await printNewEndpoints(context, plan);
  if (plan.portal?.member !== before.portal?.member)
    terminal.warn(
      `the portal has moved to ${plan.portal?.member}: check portal.host in the plan, then run quorate deploy${context.flag}`,
    );
  return exitCodes.done;
}

function explainQuota(error: unknown): never {
  if (!(error instanceof ClusterError && error.code === 'no-space')) throw error;
  throw new WizardError('unhealthy', 'the current values alone fill the quota of the store', {
    hint: 'delete keys, or raise cluster.settings.quota-backend-bytes in the plan and deploy it; then run quorate recover again',
  });
}

/** The problems whose repair consumes --replace, --drop and --backup. */
const losses: readonly ClusterProblem['kind'][] = ['interrupted', 'all-lost', 'majority-lost', 'minority-lost'];

/** One problem may hide the next: without a quorum, a full store is not noticed. @returns their kinds */
async function repairAll(context: Context, given: Options, before: Plan): Promise<readonly ClusterProblem['kind'][]> {
  const { terminal } = context;
  const agreed = { ...context, confirm: async () => true };
  const options = { applyPlan: (plan: Plan) => applyPlanFiles(context, plan), release: parseReleaseOptions(given) };
  const found: ClusterProblem['kind'][] = [];
  for (;;) {
    const workspace = openWorkspace(agreed, found.length === 0 ? before : await readPlan(context));
    const { plan, runtime } = workspace;
    const control = await runtime.openControl(workspace);
    const isInterrupted = await canContinueRebuild(workspace);
    const isSettled = isInterrupted || found.some((kind) => losses.includes(kind));
    const replacements: MemberReplacements = isSettled ? new Map() : parseReplacements(plan, given);
    const usesBackup = !isSettled && given.backup !== undefined;
    if (control === undefined && (usesBackup || replacements.size > 0))
      throw usageError(
        'Quorate has not started these members, so it can only repair a full store',
        'quorate snapshot restore FILE creates their data',
      );
    const givenUp = usesBackup ? plan.members.map(({ name }) => name) : [...replacements.keys()];
    const problem: ClusterProblem | undefined = isInterrupted
      ? { kind: 'interrupted' }
      : await diagnoseCluster(workspace, { control, givenUp });
    if (problem === undefined) return found;
    const [summary, ...details] = describeProblem(problem);
    if (found.includes(problem.kind))
      throw new WizardError('unhealthy', `the repair did not help: ${summary}`, {
        hint: `quorate doctor${context.flag}`,
      });
    found.push(problem.kind);
    for (const line of [`problem: ${summary}`, ...details]) terminal.say(line);
    const recovery: RecoveryContext = { context: agreed, given, workspace, control, replacements, options };
    const { steps, loss, run } = await planRepair(problem, recovery);
    for (const [at, step] of steps.entries()) terminal.say(`${at + 1}. ${step}`);
    terminal.say(`what may be lost: ${loss}`);
    if (given.dryRun === true) return found;
    await requireConfirmation(context, given, 'Take these steps?');
    await run();
  }
}
