import { covers, type EtcdClient, idText, keyText, type LeaseInfo } from '#cluster';
import type { Rights } from '../../access/rights.js';
import { keyWords } from '../../access/words.js';
import { mapConcurrent } from '../../concurrent.js';

/** Limits the number of requests. */
const leasesMax = 1_000;

/** Matching leases, and the number of leases that were not checked. */
export interface FoundLeases {
  readonly leases: readonly LeaseInfo[];
  readonly unseen: number;
}

/** Finds leases with keys that a user with these permissions can write. The store does not record who created a lease. */
export async function leasesWithin(client: EtcdClient, { write }: Rights, signal: AbortSignal): Promise<FoundLeases> {
  const ids = await client.leases({ signal });
  const looked = await mapConcurrent(ids.slice(0, leasesMax), (id) => client.lease(id, { signal }));
  const leases = looked
    .filter((lease) => lease !== undefined)
    .filter(({ keys }) => keys.some((key) => isWithin(key, write)));
  return { leases, unseen: Math.max(0, ids.length - leasesMax) };
}

function isWithin(key: Uint8Array, write: Rights['write']): boolean {
  const from = keyText(key);
  return covers(write, [{ from, to: `${from}\0` }]);
}

/** The id in etcdctl's format. */
export const leaseText = (id: LeaseInfo['id']): string => idText(id).padStart(16, '0');

const keysShown = 3;

/** `7587a1b2c3d4e5f6: 42 s, /app/one, /app/two and 3 more` */
export function leaseWords({ id, ttlSeconds, keys }: LeaseInfo): string {
  const more = keys.length > keysShown ? ` and ${keys.length - keysShown} more` : '';
  return `${leaseText(id)}: ${ttlSeconds} s, ${keys
    .slice(0, keysShown)
    .map((key) => keyWords(keyText(key)))
    .join(', ')}${more}`;
}
