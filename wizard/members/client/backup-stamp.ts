// A key that a host writes before each backup. The write needs a quorum, so the snapshot itself shows which
// cluster it came from, and when its member was last up to date.

import * as z from 'zod';
import type { EtcdClient } from '#cluster';
import { parseJson } from '../../util/input.ts';
import { responseTimeoutMs } from './health.ts';
import { clusterUpkeepPrefix } from './upkeep-reports.ts';

/** Times are in ms since 1970. */
const stampSchema = z.object({
  /** Hexadecimal. */
  clusterId: z.string().regex(/^[0-9a-f]{1,16}$/),
  /** When the first stamp with this cluster ID was written. */
  since: z.int(),
  at: z.int(),
  /** The key ID of the CA that issued the member's certificate. Not every snapshot's stamp has it. */
  authority: z.string().exactOptional(),
});

export type BackupStamp = z.infer<typeof stampSchema>;

/** Member names have no slash, so this is never the key of a report. */
export const backupStampKey = (cluster: string): string => `${clusterUpkeepPrefix(cluster)}backup/stamp`;

export const parseBackupStamp = (text: string | undefined): BackupStamp | undefined => parseJson(stampSchema, text);

/** @param previous - after a restore, the stamp that came with the snapshot */
export function nextBackupStamp(previous: BackupStamp | undefined, clusterId: string, now: Date): BackupStamp {
  const at = now.getTime();
  if (previous?.clusterId === clusterId) return { clusterId, since: previous.since, at };
  // A restored cluster follows its source, even if the clock is behind.
  return { clusterId, since: Math.max(at, (previous?.since ?? 0) + 1), at };
}

/**
 * Works without a leader.
 * @throws {@link ClusterError}
 */
export async function readBackupStamp(
  client: EtcdClient,
  cluster: string,
  signal: AbortSignal,
): Promise<BackupStamp | undefined> {
  const range = { key: Buffer.from(backupStampKey(cluster)), serializable: true };
  const [found] = (await client.range(range, { signal, timeoutMs: responseTimeoutMs })).kvs;
  return found && parseBackupStamp(Buffer.from(found.value).toString());
}

/** @throws {@link ClusterError} */
export async function writeBackupStamp(
  client: EtcdClient,
  cluster: string,
  stamp: BackupStamp,
  signal: AbortSignal,
): Promise<void> {
  await client.put(backupStampKey(cluster), JSON.stringify(stamp), { signal });
}
