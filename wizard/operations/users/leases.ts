import { coversIntervals, type EtcdClient, formatHexId, keyToLatin1, type LeaseInfo } from '#cluster';
import { formatKey } from '../../access/format-keys.ts';
import type { EffectivePermissions } from '../../members/client/permissions.ts';
import { mapConcurrent } from '../../util/concurrent.ts';

/** The most leases to check, since each takes a request. */
const maxLeases = 1_000;

/** Matching leases, and the number of leases that were not checked. */
export interface LeaseSearchResult {
  readonly leases: readonly LeaseInfo[];
  readonly unseen: number;
}

/** Reads the cluster's leases with their keys. */
export async function readLeases(client: EtcdClient, signal: AbortSignal): Promise<LeaseSearchResult> {
  const ids = await client.leases({ signal });
  const looked = await mapConcurrent(ids.slice(0, maxLeases), (id) => client.lease(id, { signal }));
  return { leases: looked.filter((lease) => lease !== undefined), unseen: Math.max(0, ids.length - maxLeases) };
}

/**
 * Selects the leases with keys that a user with these permissions can write. The store does not record who created a
 * lease.
 */
export const selectWritableLeases = (
  leases: readonly LeaseInfo[],
  { write }: EffectivePermissions,
): readonly LeaseInfo[] => leases.filter(({ keys }) => keys.some((key) => isWithin(key, write)));

function isWithin(key: Uint8Array, write: EffectivePermissions['write']): boolean {
  const from = keyToLatin1(key);
  return coversIntervals(write, [{ from, to: `${from}\0` }]);
}

/** The id in etcdctl's format. */
export const formatLeaseId = (id: LeaseInfo['id']): string => formatHexId(id).padStart(16, '0');

const keysShown = 3;

/** Formats a lease as in `7587a1b2c3d4e5f6: 42 s, /app/one, /app/two and 3 more`. */
export function describeLease({ id, ttlSeconds, keys }: LeaseInfo): string {
  const more = keys.length > keysShown ? ` and ${keys.length - keysShown} more` : '';
  return `${formatLeaseId(id)}: ${ttlSeconds} s, ${keys
    .slice(0, keysShown)
    .map((key) => formatKey(keyToLatin1(key)))
    .join(', ')}${more}`;
}
