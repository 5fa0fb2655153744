import * as z from 'zod';
import { withTimeout } from '#cluster';
import { clientUrl, type Member } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { parseJson } from '../../util/input.ts';
import { responseTimeoutMs } from './health.ts';
import { fetchPage } from './pages.ts';
import { rootTls, versionSchema } from './versions.ts';

/**
 * `etcdcluster` is the version of the data. It is below the member's own during an upgrade or a prepared downgrade.
 * Since 3.6, `storage` is the format of the member's database, which follows it.
 */
const pageSchema = z.object({ etcdserver: versionSchema, etcdcluster: versionSchema, storage: z.string().optional() });

export type MemberVersions = z.infer<typeof pageSchema>;

/** What each running member reports at /version, by name. */
export type RunningVersions = ReadonlyMap<string, MemberVersions>;

async function fetchFrom(member: Member, path: string, dir: string, signal: AbortSignal) {
  const tls = await rootTls(dir);
  const fetch = (late: AbortSignal) => fetchPage(`${clientUrl(member)}${path}`, tls, late);
  return withTimeout(responseTimeoutMs, signal, fetch).catch(() => undefined);
}

/** Whether the member runs with `enable-v2`. */
export const servesV2Api = async (member: Member, dir: string, signal: AbortSignal): Promise<boolean> =>
  (await fetchFrom(member, '/v2/stats/self', dir, signal))?.status === 200;

/** Members that do not respond are left out. */
export async function readRunningVersions(
  members: readonly Member[],
  dir: string,
  signal: AbortSignal,
): Promise<RunningVersions> {
  const found = await mapConcurrent(members, async (member) => {
    const page = await fetchFrom(member, '/version', dir, signal);
    const versions = parseJson(pageSchema, page?.body ?? '');
    return versions === undefined ? [] : [[member.name, versions] as const];
  });
  return new Map(found.flat());
}
