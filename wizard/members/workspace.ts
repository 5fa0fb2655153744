import { draftPlan, noEdit } from '../dir/plan-draft.ts';
import type { Session } from '../dir/session.ts';
import type { Plan } from '../plan/plan.ts';
import type { Engine } from './engine/engine.ts';
import { engineFor } from './engine/engines.ts';
import type { Runtime } from './runtime/runtime.ts';
import { runtimeFor } from './runtime/runtimes.ts';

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
  {
    dir,
    dirState,
    signal,
    now,
    passphrases,
    confirm,
    confirmRisk,
    upload,
    downloads,
    report,
    edited,
    isUrgent,
  }: Session,
  plan: Plan,
): Workspace {
  const session = {
    dir,
    dirState,
    signal,
    now,
    passphrases,
    confirm,
    confirmRisk,
    upload,
    downloads,
    report,
    edited,
    isUrgent,
  };
  return { ...session, plan, engine: engineFor(plan), runtime: runtimeFor(plan) };
}

/** With the plan that the session has now, after an operation may have edited it. */
export const reopenWorkspace = async (session: Session): Promise<Workspace> =>
  openWorkspace(session, (await draftPlan(session, noEdit)).plan);
