import { WizardError } from '../../errors/errors.js';
import { upCommandLine } from '../../runtime/hints.js';
import { isStopped, runtimeFor } from '../../runtime/runtimes.js';
import type { Options } from '../catalogue/options.js';
import type { ConnectionOptions, Context, GlobalOptions } from '../command.js';
import { findPlan } from './plan-file.js';

/** Adds a hint to a connection error: the command that starts local members, or moves them to an address that this machine has. */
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
