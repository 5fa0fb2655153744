// Completes the stage that DIR records with what the members and their hosts show.

import { requireLocalPids } from '../../dir/pid-files.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import { openRollout } from '../../members/runtime/runtimes.ts';
import { isEarly, type ObservedStage, readStage } from '../../members/runtime/stage.ts';
import { openWorkspace, type Workspace } from '../../members/workspace.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { isAnyReachable, type LiveMembers, observeLiveMembers } from './live.ts';

interface StageOptions {
  /** The members' responses, if the caller has them. */
  readonly live?: LiveMembers;
  /** Whether to log in to the hosts of silent members. Without that, they never count as stopped. */
  readonly inspectsHosts?: boolean;
}

/** A host that does not respond may have a running member. */
async function inspectHosts(workspace: Workspace): Promise<'stopped' | 'unreachable'> {
  try {
    const driver = await openRollout(workspace, { members: workspace.plan.members, scopes: new Set() });
    return (await driver.inspect()).every(({ host }) => host?.isRunning === false) ? 'stopped' : 'unreachable';
  } catch (error) {
    if (error instanceof WizardError && error.code === 'host-failed') return 'unreachable';
    throw error;
  }
}

/**
 * Observes the cluster of the applied plan, since a pending edit does not change where the members run.
 * @throws {@link WizardError} `busy` if local members were started on another machine.
 */
export async function observeStage(
  given: Workspace,
  { live, inspectsHosts = false }: StageOptions = {},
): Promise<ObservedStage> {
  const { dir, dirState } = given;
  const applied = given.edited && (await readAppliedPlan(dirState));
  const workspace = applied ? openWorkspace(given, applied) : given;
  const { driver } = workspace.runtime;
  const stage = await readStage(workspace);
  if (stage === 'unwritten') return stage;
  if (driver.kind === 'local' && stage !== 'adopted') {
    const names = workspace.plan.members.map(({ name }) => name);
    if ((await requireLocalPids(dir, names)).size > 0) return 'running';
    // Restored data already has a member list, although no member has started on it.
    return isEarly(stage) && !(await driver.data.hasData(dir)) ? stage : 'stopped';
  }
  if (isAnyReachable(live ?? (await observeLiveMembers(given)))) return 'running';
  if (isEarly(stage)) return stage;
  // Nothing can hide an adopted member on this machine.
  if (driver.kind === 'local') return 'stopped';
  return inspectsHosts && (await driver.manager(dirState)) === 'ssh' ? inspectHosts(workspace) : 'unreachable';
}
