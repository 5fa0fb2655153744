import { computeDrift, isDrifted, type LiveAccess, readLiveAccess } from '../../access/drift.js';
import { updatePasswords } from '../../access/passwords.js';
import type { ApplyStep } from '../../apply/apply.js';
import { artifactTitle, handlerOf } from '../../artifacts/kinds.js';
import { requireCa } from '../../artifacts/missing-ca.js';
import { type ExitCode, exitCodes } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import type { FileOptions } from '../../operations/apply/files.js';
import { applyPlanFiles } from '../../operations/apply/files.js';
import { formatNames, reconcileUsersAndReport } from '../../operations/users/reconcile-report.js';
import type { Plan } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { withRootClient } from '../../store/client.js';
import { pluralize } from '../../text/shown.js';
import type { Context, GlobalOptions } from './command.js';
import { confirmMissingUsers } from './confirm.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';

/** Like `applyPlanFiles`, and revokes the users who are missing from the plan. @throws WizardError `cancelled` */
export const applyWholePlan = async (
  context: Context,
  plan: Plan,
  given: GlobalOptions,
  options: FileOptions = {},
): Promise<readonly ApplyStep[]> =>
  applyPlanFiles(context, plan, { ...options, revoke: await confirmMissingUsers(context, plan, given) });

export async function applyCommand(context: Context, given: Options<'apply'>): Promise<ExitCode> {
  const { terminal, dir, signal } = context;
  const plan = await readPlan(context);
  await requireCa(plan, dir);
  const steps = await applyWholePlan(context, plan, given);
  if (given.json === true) terminal.json({ dir, steps: steps.map(stepJson) });
  terminal.done(`${dir} is up to date${steps.length === 0 ? '' : ` (${pluralize(steps.length, 'change')})`}`);
  const runtime = runtimeFor(plan);
  const install = runtime.texts.deliver(dir);
  if (steps.length > 0 && install !== undefined && !(await runtime.driver.isManaged(dir)))
    terminal.sayOnce(`to install the changed files: ${install}`);
  const users = await reconcileUsersAndReport(context, plan, { updatesPortal: true });
  if (users.unknownBlocked.length > 0)
    terminal.warn(
      `portal.signIn.blocked: nobody has signed in as ${formatNames(users.unknownBlocked)}; compare with ${command('user list')}`,
    );
  const live = await readLiveAccess(plan, dir, signal, plan.access.users);
  for (const line of await setPasswords(plan, dir, live, signal)) terminal.say(line);
  const drift = computeDrift('unknown' in live ? live : { ...live, passwords: [] });
  if (isDrifted(drift))
    terminal.say(`users or roles of the running cluster differ from the plan: ${command('access apply')}`);
  // Changes that wait for a deployment are only a warning, so that `apply && deploy` continues.
  const isPending = users.upload === 'failed' && (users.signInOutdated || users.groupRoles.length > 0);
  return isPending ? exitCodes.pending : exitCodes.done;
}

/** Sets passwords in the cluster, if it runs. Leaves roles to `access apply`, which shows the changes first. @returns what was done */
async function setPasswords(
  plan: Plan,
  dir: string,
  live: LiveAccess,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if ('unknown' in live || live.passwords.length === 0) return [];
  return withRootClient(plan, dir, ({ auth }) => updatePasswords(auth, live.passwords, dir, signal));
}

/** A step for --json. */
export const stepJson = ({ action, artifact, because, diff }: ApplyStep): object => ({
  action,
  path: artifact.path,
  what: artifactTitle(artifact),
  because,
  diff,
});

/** `create  users/app/app.crt  certificate of app` */
export function formatApplySteps(steps: readonly ApplyStep[]): string[] {
  const width = steps.reduce((widest, { artifact }) => Math.max(widest, artifact.path.length), 0);
  return steps.map(({ action, artifact, because }) => {
    const reason = because === '' ? '' : ` (${because})`;
    return `${action.padEnd(8)} ${artifact.path.padEnd(width)}  ${artifactTitle(artifact)}${reason}`;
  });
}

export const formatChangeCount = (steps: readonly ApplyStep[]): string => pluralize(steps.length, 'change');

/** `41 changes: 1 CA, 20 folders, 8 certificates, 12 files` */
export function stepSummary(steps: readonly ApplyStep[]): string {
  const counts = new Map<string, number>();
  for (const { artifact } of steps) {
    const { called } = handlerOf(artifact);
    counts.set(called, (counts.get(called) ?? 0) + 1);
  }
  const parts = [...counts].map(([called, count]) => pluralize(count, called));
  return `${formatChangeCount(steps)}: ${parts.join(', ')}`;
}
