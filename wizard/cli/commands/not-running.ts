import { WizardError } from '../../errors/errors.js';
import { upCommandLine } from '../../runtime/hints.js';
import { isStopped, runtimeFor } from '../../runtime/runtimes.js';
import type { Options } from '../catalogue/options.js';
import type { ConnectionOptions, Context, GlobalOptions } from '../command.js';
import { findPlan } from './plan-file.js';

/**
 * Replaces a connection error with a more helpful one if local members are stopped, or this machine no longer has their
 * address. Its hint is the command that starts or moves them. Other errors are returned unchanged.
 */
export async function addMemberStateToError(
  error: unknown,
  context: Context,
  given: GlobalOptions & ConnectionOptions & Pick<Options<'cert verify'>, 'endpoint'>,
): Promise<unknown> {
  const isRefused = error instanceof Error && 'code' in error && error.code === 'connection-failed';
  if (!isRefused || [given.endpoints, given.endpoint].some((named) => named !== undefined)) return error;
  const plan = await findPlan(context);
  if (plan === undefined) return error;
  const [fault] = await runtimeFor(plan).driver.diagnose(context.dir, plan.members);
  if (fault?.command !== undefined)
    return new WizardError('not-running', fault.why, { cause: error, hint: fault.next });
  if (!(await isStopped(plan, context.dir))) return error;
  const options = { cause: error, hint: upCommandLine() };
  return new WizardError('not-running', `${plan.cluster.name} is not running on this machine`, { ...options });
}
