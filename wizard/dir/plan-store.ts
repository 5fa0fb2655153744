import { join } from 'node:path';
import { pathExists, readTextIfPresent } from '#pki';
import { parsePlanText } from '../plan/parse.js';
import type { Plan } from '../plan/plan.js';
import type { UsablePlan } from '../plan/skip-mistakes.js';
import { isAdopted } from './adoption.js';
import { readDirKeyType } from './key-type.js';
import { membersFolder, planFile } from './layout.js';
import type { Session } from './session.js';

/**
 * Returns the changed text of a plan, which is then checked.
 * @throws {@link WizardError} `answer-refused`
 */
export type PlanEdit = (text: string, plan: Plan) => string;

/** Optionally replaces a changed plan's validation error with a clearer one. */
export type Explain = (error: unknown) => unknown;

export const noEdit: PlanEdit = (text) => text;

export type PlanReader = Pick<Session, 'dir' | 'planView'>;

/** An edit that is checked, but not written. */
export interface PlanDraft {
  readonly before: Plan;
  readonly plan: Plan;
  /** Undefined if the edit changes nothing. */
  readonly text: string | undefined;
}

/**
 * Parses DIR's plan. A command that does not apply the plan may skip some mistakes, depending on its `planView`.
 * @throws {@link WizardError} `plan-refused`
 */
export async function parseDirPlan({ dir, planView }: PlanReader, text: string): Promise<UsablePlan> {
  const path = join(dir, planFile);
  const keyType = await readDirKeyType(dir);
  try {
    return parsePlanText(text, path, keyType);
  } catch (error) {
    // Skip no mistake in a plan that was never applied: any command that writes files would then write the members'
    // settings too.
    const isApplied = (await pathExists(join(dir, membersFolder))) || (await isAdopted(dir));
    if (planView === 'edited' || !isApplied) throw error;
    const { skipMistakes } = await import('../plan/skip-mistakes.js');
    return skipMistakes(error, { text, file: path, keyType, isTolerant: planView === 'tolerant' });
  }
}

/**
 * Applies an edit to the text of DIR's plan, and checks the result. Writes nothing.
 * @throws {@link WizardError} `answer-refused`, `plan-refused`
 * @throws {@link PkiError} for file system errors
 */
export async function draftPlan(reader: PlanReader, edit: PlanEdit, explain?: Explain): Promise<PlanDraft> {
  const original = (await readTextIfPresent(join(reader.dir, planFile))) ?? '';
  const { plan: before, skipped } = await parseDirPlan(reader, original);
  // The edit can't see a user or role that was skipped as a mistake, so that entry would keep what the edit revokes.
  if (edit !== noEdit && skipped?.sections.includes('access')) throw skipped.error;
  const text = edit(original, before);
  if (text === original) return { before, plan: before, text: undefined };
  try {
    // If the plan had no mistake before the edit, tolerate none after it.
    const planView = skipped ? reader.planView : 'edited';
    return { before, text, plan: (await parseDirPlan({ dir: reader.dir, planView }, text)).plan };
  } catch (error) {
    throw explain === undefined ? error : explain(error);
  }
}

/**
 * The plan file as `edit` would change it.
 * @throws The errors of `draftPlan`
 */
export const previewPlanEdit = async (dir: string, edit: PlanEdit): Promise<Plan> =>
  (await draftPlan({ dir, planView: 'edited' }, edit)).plan;
