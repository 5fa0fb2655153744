import * as z from 'zod';
import { withTimeout } from '#cluster';
import { clientUrl, type Member } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import { parseJson } from '../util/input.js';
import { responseTimeoutMs } from './health.js';
import { fetchPage } from './pages.js';
import { rootTls, versionSchema } from './versions.js';

/** `etcdcluster` is the version of the data. It is below the member's own during an upgrade or a prepared downgrade. */
const pageSchema = z.object({ etcdserver: versionSchema, etcdcluster: versionSchema });

/** What each running member reports at /version, by name. */
export type RunningVersions = ReadonlyMap<string, z.infer<typeof pageSchema>>;

/** Members that do not respond are left out. */
export async function readRunningVersions(
  members: readonly Member[],
  dir: string,
  signal: AbortSignal,
): Promise<RunningVersions> {
  const tls = await rootTls(dir);
  const found = await mapConcurrent(members, async (member) => {
    const url = `${clientUrl(member)}/version`;
    const page = await withTimeout(responseTimeoutMs, signal, (late) => fetchPage(url, tls, late)).catch(
      () => undefined,
    );
    const versions = parseJson(pageSchema, page?.body ?? '');
    return versions === undefined ? [] : [[member.name, versions] as const];
  });
  return new Map(found.flat());
}
