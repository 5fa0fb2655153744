import type { Call } from '../../../operations/steps/context.ts';
import { runSteps } from '../../../operations/steps/steps.ts';
import type { ExitCode } from '../../../util/errors/errors.ts';
import type { Context } from '../command.ts';

/**
 * Runs a part of a command inside the steps of a change that the catalogue can't declare.
 * @param work - Has to use the context that it gets. The steps do not see what is written through another one.
 */
export const withSteps = (
  context: Context,
  call: Call,
  work: (inner: Context) => Promise<ExitCode>,
): Promise<ExitCode> =>
  runSteps({ session: context, call }, ({ session }) => work({ ...context, dirState: session.dirState }));
