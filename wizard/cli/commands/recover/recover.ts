import { ClusterError } from '#cluster';
import { type ExitCode, exitCodes, WizardError } from '../../../errors.js';
import { unfinishedRebuild } from '../../../operations/members/rebuild.js';
import { removeDecrypted } from '../../../operations/recovery/backup.js';
import { diagnose, type Problem } from '../../../operations/recovery/diagnose.js';
import { clientUrl, type Plan } from '../../../plan/plan.js';
import { verifyWrites } from '../../../store/verify-writes.js';
import { usage } from '../../../usage.js';
import { openWorkspace } from '../../../workspace/workspace.js';
import { applyPlanFiles } from '../apply.js';
import { type Context, releaseOf } from '../command.js';
import { confirmed } from '../confirm.js';
import { sayNewEndpoints } from '../member/members.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';
import { describeProblem, type Recovery, repairFor } from './repairs.js';
import { parseReplacements, type Replacements } from './replacements.js';

/** `quorate recover`: exit code 2 if a dry run finds a problem. */
export async function recover(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, dir, signal, progress } = context;
  const before = await readPlan(context);
  const repaired = await repairAll(context, given, before).finally(() => removeDecrypted(dir));
  if (given.json === true) terminal.json({ problems: repaired, isRepaired: given.dryRun !== true });
  if (given.dryRun === true && repaired.length > 0) return exitCodes.pending;
  const plan = await readPlan(context);
  if (given.dryRun !== true) await verifyWrites(plan, { dir, signal, progress }).catch(explainQuota);
  terminal.say(
    `${plan.cluster.name} ${repaired.length === 0 ? 'needs no recovery' : 'is healthy, and accepts writes'}`,
  );
  const endpoints = ({ members }: Plan): string => members.map(clientUrl).sort().join();
  if (endpoints(plan) !== endpoints(before)) await sayNewEndpoints(context, plan);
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

/** The problems whose repair uses up --replace, --drop and --backup. */
const losses: readonly Problem['kind'][] = ['interrupted', 'all-lost', 'majority-lost', 'minority-lost'];

/** One problem may hide the next: without a quorum, a full store is not noticed. @returns their kinds */
async function repairAll(context: Context, given: Options, before: Plan): Promise<readonly Problem['kind'][]> {
  const { terminal } = context;
  const agreed = { ...context, confirm: async () => true };
  const options = { applyPlan: (plan: Plan) => applyPlanFiles(context, plan), release: releaseOf(given) };
  const found: Problem['kind'][] = [];
  for (;;) {
    const workspace = openWorkspace(agreed, found.length === 0 ? before : await readPlan(context));
    const { plan, runtime, dir } = workspace;
    const control = await runtime.openControl(workspace);
    const isSettled = found.some((kind) => losses.includes(kind)) || (await unfinishedRebuild.read(dir)) !== undefined;
    const replacements: Replacements = isSettled ? new Map() : parseReplacements(plan, given);
    const usesBackup = !isSettled && given.backup !== undefined;
    if (control === undefined && (usesBackup || replacements.size > 0))
      throw usage(
        'Quorate has not started these members, so it can only repair a full store',
        'quorate snapshot restore FILE creates their data',
      );
    const givenUp = usesBackup ? plan.members.map(({ name }) => name) : [...replacements.keys()];
    const problem = await diagnose(workspace, { control, givenUp });
    if (problem === undefined) return found;
    const [summary, ...details] = describeProblem(problem);
    if (found.includes(problem.kind))
      throw new WizardError('unhealthy', `the repair did not help: ${summary}`, {
        hint: `quorate doctor${context.flag}`,
      });
    found.push(problem.kind);
    for (const line of [`problem: ${summary}`, ...details]) terminal.say(line);
    const recovery: Recovery = { context: agreed, given, workspace, control, replacements, options };
    const { steps, loss, run } = await repairFor(problem, recovery);
    for (const [at, step] of steps.entries()) terminal.say(`${at + 1}. ${step}`);
    terminal.say(`what may be lost: ${loss}`);
    if (given.dryRun === true) return found;
    await confirmed(context, given, 'Take these steps?');
    await run();
  }
}
