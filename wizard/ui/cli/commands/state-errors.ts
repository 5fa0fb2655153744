import { connectionFailureOf } from '#cluster';
import { missingCaError, needsCaImport } from '../../../artifacts/missing-ca.ts';
import type { DirState } from '../../../dir/dir-state.ts';
import { upCommandLine } from '../../../members/runtime/hints.ts';
import { isStopped, runtimeFor } from '../../../members/runtime/runtimes.ts';
import type { Plan } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import type { Options } from '../catalogue/options.ts';
import type { ConnectionOptions, Context, GlobalOptions } from '../command.ts';
import { findPlan } from './plan-file.ts';

/** Says why a member can't be reached, with the command that starts or moves it. */
async function explainConnectionError(error: Error, plan: Plan, dirState: DirState): Promise<Error> {
  const notRunning = (what: string, hint: string): WizardError =>
    new WizardError('not-running', what, { cause: error, hint });
  const { driver } = runtimeFor(plan);
  const [fault] = driver.kind === 'local' ? await driver.diagnose(dirState, plan.members) : [];
  if (fault?.command !== undefined) return notRunning(fault.why, fault.next);
  if (await isStopped(plan, dirState))
    return notRunning(`${plan.cluster.name} is not running on this machine`, upCommandLine());
  const failure = connectionFailureOf(error);
  if (failure !== 'refused' && failure !== 'no-route') return error;
  return notRunning(error.message, `${command('status')} says why, and how to start the members`);
}

/**
 * Replaces an error that follows from the cluster's state with one whose hint works in that state. Other errors are
 * returned unchanged.
 */
export async function explainByState(
  error: unknown,
  context: Context,
  given: GlobalOptions & ConnectionOptions & Pick<Options<'cert verify'>, 'endpoint'>,
): Promise<unknown> {
  if (!(error instanceof Error && 'code' in error)) return error;
  const namesEndpoint = [given.endpoints, given.endpoint].some((named) => named !== undefined);
  const isRefused = error.code === 'connection-failed' && !namesEndpoint;
  const plan = isRefused || error.code === 'authority-absent' ? await findPlan(context) : undefined;
  if (plan === undefined) return error;
  if (isRefused) return explainConnectionError(error, plan, context.dirState);
  return (await needsCaImport(plan, context.dirState)) ? missingCaError() : error;
}
