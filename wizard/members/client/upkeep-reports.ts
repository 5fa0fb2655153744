// The latest upkeep result of each host. It is kept in the store, so that administrators can read it without SSH.

import * as z from 'zod';
import { type EtcdClient, keysWithPrefix } from '#cluster';
import { parseJson } from '../../util/input.ts';
import { responseTimeoutMs } from './health.ts';
import { versionSchema } from './versions.ts';

export const upkeepPrefix = '/quorate/upkeep/';

/** The prefix also identifies the cluster that a snapshot belongs to. */
export const clusterUpkeepPrefix = (cluster: string): string => `${upkeepPrefix}${cluster}/`;

const reportSchema = z.object({
  member: z.string(),
  /** Hexadecimal. */
  memberId: z.string(),
  /** When it saved its last backup as the leader that was verified and, if the plan says so, copied off the host. */
  backupAt: z.iso.datetime().exactOptional(),
  /** When the newest backup that is on its disk was saved. */
  newestAt: z.iso.datetime().exactOptional(),
  /** The version of Node.js. */
  node: versionSchema,
  errors: z.array(z.string()),
});

export type UpkeepReport = z.infer<typeof reportSchema>;

/**
 * Works without a leader.
 * @throws {@link ClusterError}
 */
export async function readUpkeepReports(
  client: EtcdClient,
  cluster: string,
  signal: AbortSignal,
): Promise<UpkeepReport[]> {
  const range = { ...keysWithPrefix(clusterUpkeepPrefix(cluster)), serializable: true, limit: 100 };
  const { kvs } = await client.range(range, { signal, timeoutMs: responseTimeoutMs });
  return kvs.flatMap(({ value }) => parseJson(reportSchema, Buffer.from(value).toString()) ?? []);
}

/** @throws {@link ClusterError} */
export async function writeUpkeepReport(
  client: EtcdClient,
  cluster: string,
  report: UpkeepReport,
  signal: AbortSignal,
): Promise<void> {
  await client.put(`${clusterUpkeepPrefix(cluster)}${report.member}`, JSON.stringify(report), { signal });
}

/** @throws {@link ClusterError} */
export async function deleteUpkeepReport(
  client: EtcdClient,
  cluster: string,
  member: string,
  signal: AbortSignal,
): Promise<void> {
  const key = Buffer.from(`${clusterUpkeepPrefix(cluster)}${member}`);
  await client.delete(key, { signal, timeoutMs: responseTimeoutMs });
}

/** In ms since 1970; undefined if no host has saved a backup. */
export function lastBackupTime(reports: readonly UpkeepReport[]): number | undefined {
  const times = reports.flatMap(({ backupAt }) => (backupAt === undefined ? [] : [Date.parse(backupAt)]));
  return times.length === 0 ? undefined : Math.max(...times);
}
