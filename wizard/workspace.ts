import { draftPlan, noEdit, type PlanReader } from './dir/plan-store.js';
import type { Session } from './dir/session.js';
import { ignoresEdits } from './dir/session.js';
import type { Engine } from './engine/engine.js';
import { engineFor } from './engine/engines.js';
import type { Plan } from './plan/plan.js';
import { withSettings } from './plan/plan-settings.js';
import { planInEffect } from './runtime/in-effect.js';
import type { Runtime } from './runtime/runtime.js';
import { runtimeFor } from './runtime/runtimes.js';

/** One cluster, as an operation sees it: DIR with its plan, and the engine and runtime that follow from the plan. */
export interface Workspace extends Session {
  readonly plan: Plan;
  readonly engine: Engine;
  readonly runtime: Runtime;
}

/**
 * Opens a workspace with the plan that a command has read. Settings that the session leaves pending are replaced with
 * those in effect. Open it again after the plan has changed.
 */
export function openWorkspace(session: Session, plan: Plan): Workspace {
  const { keptSettings } = session;
  return withPlan(session, keptSettings === undefined ? plan : withSettings(plan, keptSettings.settings));
}

/**
 * Returns a workspace with exactly this plan, such as one with only the members that respond. Use it instead of
 * `{ ...workspace, plan }`, which would keep the runtime of the other plan.
 */
export function withPlan(
  { dir, signal, now, passphrases, confirm, report, planView, keptSettings }: Session,
  plan: Plan,
): Workspace {
  return {
    dir,
    signal,
    now,
    passphrases,
    confirm,
    report,
    planView,
    keptSettings,
    plan,
    engine: engineFor(plan),
    runtime: runtimeFor(plan),
  };
}

/** A plan file's content as this command sees it. */
export const viewPlan = async (reader: PlanReader, plan: Plan): Promise<Plan> =>
  ignoresEdits(reader) ? planInEffect(plan, reader.dir) : plan;

/** With the plan that DIR has now, after an operation may have edited it. */
export const reopenWorkspace = async (session: Session): Promise<Workspace> =>
  openWorkspace(session, await viewPlan(session, (await draftPlan(session, noEdit)).plan));
