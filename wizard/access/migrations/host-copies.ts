// Releases up to 0.9.0 stored the end dates in keys: one encrypted copy for each host. The first upgraded host converts
// its copy, and deletes all of them. No new copy is created.

import { createPrivateKey, hkdfSync } from 'node:crypto';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { type EtcdClient, endDateRole, keysWithPrefix, parseEndDateRole } from '#cluster';
import { readTextIfPresent } from '#pki';
import { memberFolder, upkeepFiles } from '../../dir/layout.ts';
import type { Workspace } from '../../members/workspace.ts';
import { hasHostUpkeep } from '../../plan/plan.ts';
import { endOf } from '../../plan/until.ts';
import { eventSchema } from '../history/events.ts';
import type { HistorySummary } from '../history/log.ts';
import { takeSteps } from '../reconcile.ts';
import { EncryptedStore, storeCallOptions } from '../records/sealed.ts';

const prefix = '/quorate/access/end-dates/';
/** The hosts' encryption keys. Without them, a portal of such a release writes no copies. */
const hostKeysRecord = '/quorate/portal/host-keys';

/** @param privateKey - The private key of upkeep on the host, in PEM. */
async function readCopy(client: EtcdClient, privateKey: string) {
  const secret = createPrivateKey(privateKey).export({ type: 'pkcs8', format: 'der' });
  const store = new EncryptedStore(client, Buffer.from(hkdfSync('sha256', secret, '', 'end dates', 32)));
  const key = prefix + store.sealId;
  return { store, key, grants: (await store.get(key, z.array(eventSchema)))?.value };
}

/**
 * Runs on a host, and stores the end dates of its copy as roles. A date that the store has already takes precedence.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function importHostCopy(client: EtcdClient, privateKey: string, signal: AbortSignal): Promise<void> {
  const { auth } = client;
  const { grants } = await readCopy(client, privateKey);
  if (grants === undefined) return;
  const stored = (await auth.roleList(storeCallOptions)).flatMap((name) => parseEndDateRole(name) ?? []);
  const dated = new Set(stored.map(({ user, role }) => JSON.stringify([user, role])));
  const phase = grants.flatMap(({ user, role = '', until }) =>
    until === undefined || dated.has(JSON.stringify([user, role]))
      ? []
      : [[{ does: 'add-role', role: endDateRole({ user, role, endsAt: endOf(until).epochMilliseconds }) } as const]],
  );
  await takeSteps({ auth, phases: [phase], passwordOf: async () => undefined, progress: () => {}, signal });
  await client.delete(hostKeysRecord, storeCallOptions);
  await client.delete(keysWithPrefix(prefix), storeCallOptions);
}

/**
 * Corrects the copies that still exist, so that a host can't end a role whose date was postponed or removed.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function updateHostCopies(
  client: EtcdClient,
  { plan, dir }: Workspace,
  log: HistorySummary,
): Promise<void> {
  if (!hasHostUpkeep(plan)) return;
  for (const { name } of plan.members) {
    const privateKey = await readTextIfPresent(join(dir, memberFolder(name), upkeepFiles.key));
    const copy = privateKey === undefined ? undefined : await readCopy(client, privateKey);
    if (copy?.grants === undefined) continue;
    const grants = copy.grants.flatMap((event) => {
      const until = log.users.get(event.user)?.open.find(({ role }) => role === event.role)?.until;
      return until === undefined ? [] : { ...event, until };
    });
    if (!isDeepStrictEqual(grants, copy.grants)) await copy.store.put(copy.key, grants);
  }
}
