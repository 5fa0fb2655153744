import { join } from 'node:path';
import { SnapshotReader } from '../../maintenance/index.ts';

/**
 * Reads the cluster version of a stopped etcd, such as `3.6.0`. Undefined if the cluster has not decided one, as after a
 * restore.
 * @throws {@link ClusterError} `snapshot-refused`, `snapshot-damaged`
 */
export function readEtcdClusterVersion(dataDir: string): string | undefined {
  using database = SnapshotReader.open(join(dataDir, 'member', 'snap', 'db'));
  for (const [key, value] of database.file.rows('cluster'))
    if (Buffer.from(key).toString() === 'clusterVersion') return Buffer.from(value).toString();
  return undefined;
}
