// The wizard's steps from an adopted cluster to a new user's kit.

import { needsCaImport } from '../../../artifacts/missing-ca.js';
import type { ExitCode } from '../../../errors/errors.js';
import { withRootClient } from '../../../store/client.js';
import { confirm } from '../../questions/ask.js';
import { firstUserTask } from '../../questions/other-setups.js';
import { backAnswer } from '../../questions/question.js';
import type { Context } from '../command.js';
import { readPlan } from '../plan-file.js';
import { attempt, runUntilDone } from './run-task.js';

/** @param adopted the exit code of `adopt` */
export async function continueAfterAdoption(context: Context, adopted: ExitCode): Promise<ExitCode> {
  const { dir, signal } = context;
  const plan = await readPlan(context);
  if (await needsCaImport(plan, dir)) return adopted;
  const { enabled } = await withRootClient(plan, dir, (client) => client.auth.status({ signal }));
  if (!enabled && (await confirm('Roles have no effect until auth is enabled. Review the existing clients for that?')))
    await attempt(context, () => context.run(['bootstrap']));
  if (!(await confirm('Give a new user access?'))) return adopted;
  const code = await runUntilDone(context, firstUserTask(await readPlan(context)));
  return code === backAnswer ? adopted : code;
}
