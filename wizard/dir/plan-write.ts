// Commands write the plan with `changePlan`. An import rule lists the other modules that may use this one.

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
 * Changes the plan file under DIR's lock, and returns the new plan. Adds no mistake to it.
 * @throws {@link WizardError} `busy`, and like `draftPlan`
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
