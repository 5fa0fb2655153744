// Finds out whether a snapshot is of DIR's cluster.

import { dirname, join, sep } from 'node:path';
import { hasHadKeys, readSnapshotMembers, readSnapshotRange } from '#cluster/snapshots';
import type { SnapshotOrigin } from '../../access/desired/restored.ts';
import { readAbandonedHosts } from '../../dir/abandoned-hosts.ts';
import { backupFolder } from '../../members/client/backup-files.ts';
import { backupStampKey, parseBackupStamp } from '../../members/client/backup-stamp.ts';
import { snapshotTime } from '../../members/client/snapshot-save.ts';
import { upkeepPrefix } from '../../members/client/upkeep-reports.ts';
import { isEarly, readStage } from '../../members/runtime/stage.ts';
import type { Workspace } from '../../members/workspace.ts';
import { isLoopback } from '../../plan/address.ts';
import { peerUrl } from '../../plan/plan.ts';
import { withPresentData } from '../restore/present-data.ts';
import {
  describeForeignBackup,
  identifyOrigin,
  isForeignStamp,
  isOfOtherCluster,
  plainName,
} from './backup-contents.ts';
import { backupName } from './backup-locations.ts';
import { findMemberDisks } from './member-disks.ts';
import { inspectMembers } from './observer.ts';

export interface OriginFinding {
  readonly origin: SnapshotOrigin;
  /** For a foreign snapshot, a sentence that says so. */
  readonly warning?: string;
}

/** Whether Quorate has saved the file from this cluster: by upkeep, or before a repair. */
function wasSavedHere({ plan, dir }: Workspace, path: string): boolean {
  const isInPlace = dirname(path) === backupFolder(plan, dir) || path.startsWith(join(dir, 'retired') + sep);
  return isInPlace && snapshotTime(plan.cluster.name, plainName(path)) !== undefined;
}

/**
 * Goes by the cluster's identity. Without one in the snapshot or in DIR, it goes by the best other evidence: the CA in a
 * host's backup, the file's place, its members, and the cluster's name.
 * @param file - The plain snapshot.
 * @param path - Where the user keeps it, which differs for a backup that is encrypted or on a host.
 * @throws {@link ClusterError} if the snapshot is damaged.
 */
export async function findOrigin(workspace: Workspace, file: string, path: string): Promise<OriginFinding> {
  const { plan, dirState, now, signal } = workspace;
  const { name } = plan.cluster;
  const fileName = backupName(plan, path);
  const foreign = (why: string): OriginFinding => ({
    origin: 'foreign',
    warning: `${fileName} is a snapshot of another cluster: ${why}`,
  });
  const { values } = await readSnapshotRange(file, upkeepPrefix, { signal });
  const stamp = parseBackupStamp(values.get(backupStampKey(name)));
  const identified = await identifyOrigin(dirState, file, stamp);
  if (identified === 'foreign')
    return (await isForeignStamp(dirState, stamp))
      ? { origin: 'foreign', warning: describeForeignBackup(name, fileName) }
      : foreign('it has another identity');
  if (identified === 'own' || stamp?.authority !== undefined || wasSavedHere(workspace, path)) return { origin: 'own' };
  const stored = readSnapshotMembers(file).flatMap(({ peerUrls }) => peerUrls);
  const known = [...plan.members, ...(await readAbandonedHosts(plan, dirState, now()))];
  const shared = known.filter((member) => stored.includes(peerUrl(member)));
  if (shared.length === 0 && stored.length > 0) return foreign(`its members are at ${stored.join(', ')}`);
  const hasOwnHosts = shared.some(({ host }) => !isLoopback(host));
  if (!isOfOtherCluster(name, fileName, values)) return { origin: hasOwnHosts ? 'own' : 'unknown' };
  // The user's own backup job may name its files differently.
  return hasOwnHosts ? { origin: 'unknown' } : foreign(`its name is not ${name}`);
}

const ownPrefixes = ['/quorate/', 'quorate/'];

/** False if the cluster has never had a key besides Quorate's own, or if its data is known to be lost. */
export function mayHaveKeys(workspace: Workspace): Promise<boolean> {
  const { plan, dirState, runtime, signal } = workspace;
  const sources = { serving: plan.members, findDisks: () => findMemberDisks(workspace) };
  return withPresentData(workspace, sources, async (present) => {
    if (present !== undefined) return present.source === 'lagging' || hasHadKeys(present.file, ownPrefixes, signal);
    // Quorate can't see the disks of members that another tool starts.
    if ((await runtime.driver.manager(dirState)) === 'user') return !isEarly(await readStage(workspace));
    return (await inspectMembers(workspace, plan.members)).members.some(({ state }) => state === 'unreachable');
  });
}
