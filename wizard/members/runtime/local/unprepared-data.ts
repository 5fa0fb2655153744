import type { Member, Plan } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { limitsReplay, minorOf, panicsAt } from '../../engine/etcd-upgrades.ts';
import type { Remedy } from '../start-preflight.ts';
import { localDataFolder } from './launch.ts';

/**
 * Returns why this version of etcd would panic at the log of a stopped member. Only the previous version can make the
 * member save the Raft snapshot that prevents it.
 */
export async function findUnpreparedData(
  plan: Plan,
  dir: string,
  member: Member,
  version: string | undefined,
): Promise<Remedy | undefined> {
  if (plan.cluster.engine !== 'etcd' || version === undefined || !limitsReplay(version)) return undefined;
  const { readReplayedV2Requests } = await import('#cluster/snapshots');
  // The member itself reports a log that it can't read.
  const requests = await readReplayedV2Requests(localDataFolder(plan, member, dir)).catch(() => []);
  if (!panicsAt(requests, version)) return undefined;
  const previous = `3.${(minorOf(version) ?? 0) - 1}`;
  return {
    what: `its log has entries that etcd ${version} can't replay, and preparing it needs etcd ${previous}`,
    hint: `install the etcd that it last ran, and run ${command('up --detach')}; then install the next minor version, and run ${command('restart')}`,
  };
}
