import { join } from 'node:path';
import * as z from 'zod';
import { withTimeout } from '#cluster';
import { readTextIfPresent } from '#pki';
import { adminFiles } from '../../dir/admin-files.ts';
import { clientUrl, type Plan } from '../../plan/plan.ts';
import { parseJson } from '../../util/input.ts';
import { responseTimeoutMs } from './health.ts';
import { fetchPage, type TlsCredentials } from './pages.ts';

export const versionSchema = z.string().regex(/^[\w.+-]{1,40}$/);

const versionPageSchema = z.object({ quorate: versionSchema, node: versionSchema });

export type MemberVersions = z.infer<typeof versionPageSchema>;

/** Root's certificate and the CA, for HTTP requests to members. */
export async function rootTls(dir: string): Promise<TlsCredentials> {
  const files = await adminFiles(dir);
  const read = async (path = ''): Promise<string> => (path && (await readTextIfPresent(join(dir, path)))) ?? '';
  return { ca: await read(files.ca), cert: await read(files.certificate), key: await read(files.key) };
}

/**
 * The versions of Quorate and Node.js that members run, by name. Members that run etcd or do not respond are left out.
 */
export async function quorateVersions(
  plan: Plan,
  dir: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, MemberVersions>> {
  const tls = await rootTls(dir);
  const found = plan.members.map(async (member) => {
    const url = `${clientUrl(member)}/version`;
    const page = await withTimeout(responseTimeoutMs, signal, (timeout) => fetchPage(url, tls, timeout)).catch(
      () => undefined,
    );
    const versions = parseJson(versionPageSchema, page?.body ?? '');
    return versions === undefined ? [] : [[member.name, versions] as const];
  });
  return new Map((await Promise.all(found)).flat());
}
