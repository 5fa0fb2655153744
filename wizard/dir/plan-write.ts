// The one function that writes the plan file. Commands call it through `changePlan`, and an import rule lists the few
// other modules that may use it.

import { realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { modeOf, publicMode, replaceFile } from '#pki';
import { beginWork } from '../errors/work.js';
import type { Plan } from '../plan/plan.js';
import { planFile } from './layout.js';
import { withLock } from './lock.js';
import { draftPlan, type PlanEdit } from './plan-store.js';
import type { PlanView } from './session.js';

/**
 * Changes the plan file under DIR's lock, and returns the new plan. An edit that would make a valid plan invalid is
 * refused.
 * @throws {@link WizardError} `busy`, or an error of `draftPlan`.
 */
export function editPlan(dir: string, edit: PlanEdit, planView?: PlanView): Promise<Plan> {
  return withLock(dir, {}, async () => {
    const { text, plan } = await draftPlan({ dir, planView }, edit);
    if (text === undefined) return plan;
    const path = join(dir, planFile);
    beginWork();
    await replaceFile(await realpath(path), text, (await modeOf(path)) ?? publicMode);
    return plan;
  });
}
