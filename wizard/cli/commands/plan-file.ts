import { dirname, join } from 'node:path';
import { modeOf, pathExists, readTextIfPresent } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { parsePlanText } from '../../plan/parse.js';
import { type Plan, standalonePlan } from '../../plan/plan.js';
import { currentSshPool } from '../../runtime/ssh/ssh-pool.js';
import { kitsFolder, membersFolder, pkiFolder, planFile } from '../../workspace/layout.js';
import { printPlanFinding } from '../report.js';
import type { Context } from './command.js';

/** Reads the plan in DIR and prints its warnings; returns undefined if there is none. @throws WizardError `plan-refused` */
export async function findPlan({ dir, terminal }: Context): Promise<Plan | undefined> {
  const path = join(dir, planFile);
  const text = await readTextIfPresent(path);
  if (text === undefined) return undefined;
  const { plan, warnings } = parsePlanText(text, path);
  for (const warning of warnings) printPlanFinding(terminal, warning);
  currentSshPool()?.allowTunnels(plan, dir);
  return plan;
}

/** Reads the plan in DIR. @throws WizardError `plan-missing`, `plan-refused` */
export async function readPlan(context: Context): Promise<Plan> {
  const plan = await findPlan(context);
  if (plan === undefined) throw await missing(context);
  return plan;
}

/**
 * For commands that also work in a DIR without a cluster.
 * @param needsCa false if the command creates it
 * @throws like `readPlan`, also if DIR has lost the plan of its members
 */
export async function readPlanOrStandalone(context: Context, needsCa = true): Promise<Plan> {
  const plan = await findPlan(context);
  if (plan !== undefined) return plan;
  const has = (folder: string): Promise<boolean> => pathExists(join(context.dir, folder));
  if ((await has(membersFolder)) || (await has(kitsFolder)) || (needsCa && !(await has(pkiFolder))))
    throw await missing(context);
  return standalonePlan;
}

/** Checks that DIR has a plan, without reading it. @throws WizardError `plan-missing` */
export async function requirePlanFile(context: Context): Promise<void> {
  if ((await modeOf(join(context.dir, planFile))) === undefined) throw await missing(context);
}

async function missing({ dir }: Context): Promise<WizardError> {
  const path = join(dir, planFile);
  const around = dirname(dir);
  // Most often the command was run inside DIR.
  const hint = (await pathExists(join(around, planFile)))
    ? `add --dir ${quoteShellIfNeeded(around)}, which has a plan`
    : `${command('init')} creates one; --dir or QUORATE_DIR selects another folder; ${command('pull')} fetches that of a shared cluster`;
  return new WizardError('plan-missing', `there is no plan at ${path}`, { hint });
}
