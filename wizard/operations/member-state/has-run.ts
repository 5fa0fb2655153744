import { isRunRecorded } from '../../dir/has-run.ts';
import { findWrittenInstallers } from '../../members/runtime/written-installers.ts';
import type { Workspace } from '../../members/workspace.ts';
import { isAnyReachable, type LiveMembers } from './live.ts';

/** Whether DIR records that the cluster has run, in which case a lack of responses means an outage. */
export const hasRun = async ({ dir, runtime }: Workspace): Promise<boolean> =>
  (await runtime.driver.startedMembers(dir)).length > 0 || isRunRecorded(dir);

/** Installers may have been run on hosts that this machine has never reached. */
export const mayHaveRun = async (workspace: Workspace): Promise<boolean> =>
  (await hasRun(workspace)) ||
  (await workspace.runtime.driver.foreignMembers(workspace.dir)).length > 0 ||
  (await findWrittenInstallers(workspace.dir)).length > 0;

/**
 * Whether the members belong on hosts, and nothing shows that they were installed there. They may run nonetheless, on
 * hosts that this machine has never reached.
 */
export async function awaitsInstallation(workspace: Workspace, live: LiveMembers): Promise<boolean> {
  const { plan, dir, runtime } = workspace;
  if (isAnyReachable(live) || !['systemd', 'static-pod'].includes(plan.cluster.run)) return false;
  return (await runtime.driver.foreignMembers(dir)).length === 0 && !(await hasRun(workspace));
}
