import { draftPlan, noEdit } from '../dir/plan-draft.js';
import type { Session } from '../dir/session.js';
import type { Plan } from '../plan/plan.js';
import type { Engine } from './engine/engine.js';
import { engineFor } from './engine/engines.js';
import type { Runtime } from './runtime/runtime.js';
import { runtimeFor } from './runtime/runtimes.js';

/** One cluster, as an operation sees it: DIR with its plan, and the engine and runtime that follow from the plan. */
export interface Workspace extends Session {
  readonly plan: Plan;
  readonly engine: Engine;
  readonly runtime: Runtime;
}

/**
 * Returns a workspace with this plan: the one that a command has read, or a variant, such as one with only the members
 * that respond. Use it instead of `{ ...workspace, plan }`, which would keep the runtime of the other plan.
 */
export function openWorkspace(
  { dir, signal, now, passphrases, confirm, confirmRisk, report, edited, isUrgent }: Session,
  plan: Plan,
): Workspace {
  const session = { dir, signal, now, passphrases, confirm, confirmRisk, report, edited, isUrgent };
  return { ...session, plan, engine: engineFor(plan), runtime: runtimeFor(plan) };
}

/** With the plan that the session has now, after an operation may have edited it. */
export const reopenWorkspace = async (session: Session): Promise<Workspace> =>
  openWorkspace(session, (await draftPlan(session, noEdit)).plan);
