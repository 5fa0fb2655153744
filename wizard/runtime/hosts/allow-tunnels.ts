import { isFilesOnly, type Plan } from '../../plan/plan.js';
import { currentSshPool } from '../ssh/ssh-pool.js';
import { isDeployed } from './deployed.js';

/** Lets this command's requests to the members go through kubectl, or SSH if that is known to be in use, when no other way is open. */
export function allowTunnels(plan: Plan, dir: string): void {
  const pool = currentSshPool();
  if (pool === undefined || pool.portForwards.add(plan)) return;
  const usesSsh = async (): Promise<boolean> => pool.hasChannels || (!isFilesOnly(plan) && isDeployed(dir));
  for (const member of plan.members) pool.tunnels.add(member, () => pool.connectionTo(plan, member, dir), usesSsh);
}
