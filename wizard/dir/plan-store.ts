import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { modeOf, publicMode, readTextIfPresent, replaceFile } from '#pki';
import { parsePlanText } from '../plan/parse.js';
import type { Plan } from '../plan/plan.js';
import { readDirKeyType } from './key-type.js';
import { planFile } from './layout.js';
import { withLock } from './lock.js';

/** Returns the changed text of a plan, which is then checked. @throws WizardError `answer-refused` */
export type PlanEdit = (text: string, plan: Plan) => string;

/** Optionally replaces a changed plan's validation error with a clearer one. */
type Explain = (error: unknown) => unknown;

interface Edited {
  readonly before: string;
  readonly text: string;
  readonly plan: Plan;
}

async function edited(dir: string, edit: PlanEdit, explain?: Explain): Promise<Edited> {
  const path = join(dir, planFile);
  const before = (await readTextIfPresent(path)) ?? '';
  const keyType = await readDirKeyType(dir);
  const { plan } = parsePlanText(before, path, keyType);
  const text = edit(before, plan);
  if (text === before) return { before, text, plan };
  try {
    return { before, text, plan: parsePlanText(text, path, keyType).plan };
  } catch (error) {
    throw explain === undefined ? error : explain(error);
  }
}

/**
 * Returns the plan as `edit` would change it, without writing it. Use it to check a change before a step that can't be undone.
 * @throws WizardError `answer-refused`, `plan-refused` · PkiError for file system errors
 */
export const previewPlanEdit = async (dir: string, edit: PlanEdit, explain?: Explain): Promise<Plan> =>
  (await edited(dir, edit, explain)).plan;

/**
 * Changes the plan file under DIR's lock, and returns the new plan. Never writes an invalid one.
 * @throws WizardError `busy`, `answer-refused`, `plan-refused` · PkiError for file system errors
 */
export async function editPlan(dir: string, edit: PlanEdit, explain?: Explain): Promise<Plan> {
  return withLock(dir, {}, async () => {
    const { before, text, plan } = await edited(dir, edit, explain);
    const path = join(dir, planFile);
    if (text !== before) await replaceFile(await realpath(path), text, (await modeOf(path)) ?? publicMode);
    return plan;
  });
}
