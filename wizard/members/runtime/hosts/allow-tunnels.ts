import type { DirState } from '../../../dir/dir-state.ts';
import { isFilesOnly, type Plan } from '../../../plan/plan.ts';
import { currentSshPool } from '../ssh/ssh-pool.ts';
import { isDeployed } from './deployed.ts';

/**
 * Lets this command reach the members through `kubectl port-forward` or an SSH tunnel if it can't reach them directly.
 * SSH is tried only if the cluster is known to use it.
 */
export function allowTunnels(plan: Plan, dirState: DirState): void {
  const pool = currentSshPool();
  if (pool === undefined || pool.portForwards.add(plan)) return;
  const usesSsh = async (): Promise<boolean> => pool.hasChannels || (!isFilesOnly(plan) && isDeployed(dirState));
  for (const member of plan.members)
    pool.tunnels.add(member, () => pool.connectionTo(plan, member, dirState.dir), usesSsh);
}
