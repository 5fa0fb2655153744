// Finds out whether a snapshot is of DIR's cluster.

import { dirname, join, sep } from 'node:path';
import { readSnapshotMembers, readSnapshotRange } from '#cluster/snapshots';
import type { SnapshotOrigin } from '../../access/desired/restored.js';
import { readAbandonedHosts } from '../../dir/abandoned-hosts.js';
import { isSavedSnapshot } from '../../dir/saved-snapshots.js';
import { backupFolder } from '../../members/client/backup-files.js';
import { backupStampKey, parseBackupStamp } from '../../members/client/backup-stamp.js';
import { snapshotTime } from '../../members/client/snapshot-save.js';
import { upkeepPrefix } from '../../members/client/upkeep-reports.js';
import type { Workspace } from '../../members/workspace.js';
import { isLoopback } from '../../plan/address.js';
import { peerUrl } from '../../plan/plan.js';
import { describeForeignBackup, isForeignStamp, isOfOtherCluster, plainName } from './backup-contents.js';
import { backupName } from './backup-locations.js';

export interface OriginFinding {
  readonly origin: SnapshotOrigin;
  /** For a foreign snapshot, a sentence that says so. */
  readonly warning?: string;
}

/** Whether Quorate has saved the file from this cluster: with `snapshot save`, by upkeep, or before a repair. */
async function wasSavedHere({ plan, dir }: Workspace, file: string, path: string): Promise<boolean> {
  const isInPlace = dirname(path) === backupFolder(plan, dir) || path.startsWith(join(dir, 'retired') + sep);
  return (isInPlace && snapshotTime(plan.cluster.name, plainName(path)) !== undefined) || isSavedSnapshot(dir, file);
}

/**
 * Goes by the best evidence: the CA in a host's backup, who saved the file, its members, and the cluster's name.
 * @param file - The plain snapshot.
 * @param path - Where the user keeps it, which differs for a backup that is encrypted or on a host.
 * @throws {@link ClusterError} if the snapshot is damaged.
 */
export async function findOrigin(workspace: Workspace, file: string, path: string): Promise<OriginFinding> {
  const { plan, dir, now, signal } = workspace;
  const { name } = plan.cluster;
  const fileName = backupName(plan, path);
  const foreign = (why: string): OriginFinding => ({
    origin: 'foreign',
    warning: `${fileName} is a snapshot of another cluster: ${why}`,
  });
  const { values } = await readSnapshotRange(file, upkeepPrefix, { signal });
  const stamp = parseBackupStamp(values.get(backupStampKey(name)));
  if (await isForeignStamp(dir, stamp)) return { origin: 'foreign', warning: describeForeignBackup(name, fileName) };
  if (stamp?.authority !== undefined || (await wasSavedHere(workspace, file, path))) return { origin: 'own' };
  const stored = readSnapshotMembers(file).flatMap(({ peerUrls }) => peerUrls);
  const known = [...plan.members, ...(await readAbandonedHosts(plan, dir, now()))];
  const shared = known.filter((member) => stored.includes(peerUrl(member)));
  if (shared.length === 0 && stored.length > 0) return foreign(`its members are at ${stored.join(', ')}`);
  const hasOwnHosts = shared.some(({ host }) => !isLoopback(host));
  if (!isOfOtherCluster(name, fileName, values)) return { origin: hasOwnHosts ? 'own' : 'unknown' };
  // The user's own backup job may name its files differently.
  return hasOwnHosts ? { origin: 'unknown' } : foreign(`its name is not ${name}`);
}
