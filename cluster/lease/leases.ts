import { asBuffer, encodeUint64 } from '../bytes.ts';
import { ClusterError } from '../errors.ts';
import { formatHexId, type LeaseId, leaseId, noLease } from '../numbers.ts';
import { maxLeaseTtlSeconds } from '../operations/action.ts';
import type { Table, TableSource } from '../tables.ts';

export interface Lease {
  readonly id: LeaseId;
  /** Time to live, as granted. */
  readonly seconds: number;
  /** The remaining time at the last checkpoint; 0 when there was none since the last renewal. */
  readonly remainingSeconds: number;
}

/** An observer of changes to the leases. It belongs to a single member, and is not part of the replicated state. */
export interface LeaseObserver {
  granted(lease: Lease): void;
  revoked(id: LeaseId): void;
  /** All leases were replaced by those of a snapshot. */
  replaced(): void;
}

/**
 * The cluster's leases as replicated state, changed only by apply/. Contains neither expiry times nor the attached
 * keys.
 */
export class Leases {
  readonly #follower: LeaseObserver | undefined;
  #rows: Table;
  /** A copy of the table in memory. */
  #leases: Map<LeaseId, Lease>;

  constructor(tables: TableSource, follower?: LeaseObserver) {
    this.#follower = follower;
    this.#rows = tables('leases');
    this.#leases = readLeases(this.#rows);
  }

  has(id: LeaseId): boolean {
    return this.#leases.has(id);
  }

  get(id: LeaseId): Lease | undefined {
    return this.#leases.get(id);
  }

  /** The order can differ between members. */
  list(): Iterable<Lease> {
    return this.#leases.values();
  }

  /** @throws {@link ClusterError} `lease-exists`, `lease-ttl-too-large`, `lease-not-found` (for id 0) */
  grant(id: LeaseId, seconds: number): void {
    if (id === noLease) throw notFound(id);
    checkLeaseTtl(seconds);
    if (this.has(id)) throw new ClusterError('lease-exists', `lease ${formatHexId(id)} already exists`, { lease: id });
    const lease = { id, seconds, remainingSeconds: 0 };
    this.#put(lease);
    this.#follower?.granted(lease);
  }

  /** @throws {@link ClusterError} `lease-not-found` */
  require(id: LeaseId): Lease {
    const lease = this.get(id);
    if (lease === undefined) throw notFound(id);
    return lease;
  }

  remove(id: LeaseId): void {
    this.#rows.delete(encodeUint64(id));
    this.#leases.delete(id);
    this.#follower?.revoked(id);
  }

  /** Stores the remaining time of a lease, if it still exists. */
  checkpoint(id: LeaseId, remainingSeconds: number): void {
    const lease = this.get(id);
    if (lease !== undefined) this.#put({ ...lease, remainingSeconds });
  }

  reload(tables: TableSource): void {
    this.#rows = tables('leases');
    this.#leases = readLeases(this.#rows);
    this.#follower?.replaced();
  }

  #put(lease: Lease): void {
    const { id, seconds, remainingSeconds } = lease;
    this.#leases.set(id, lease);
    this.#rows.put(encodeUint64(id), Buffer.concat([encodeUint64(seconds), encodeUint64(remainingSeconds)]));
  }
}

/** @throws {@link ClusterError} `lease-ttl-too-large` */
export function checkLeaseTtl(seconds: number): void {
  if (seconds <= maxLeaseTtlSeconds) return;
  const message = `a TTL of ${seconds} s exceeds the limit of ${maxLeaseTtlSeconds} s`;
  throw new ClusterError('lease-ttl-too-large', message, { seconds });
}

const notFound = (id: LeaseId): ClusterError =>
  new ClusterError('lease-not-found', `lease ${formatHexId(id)} does not exist`, { lease: id });

function readLeases(rows: Table): Map<LeaseId, Lease> {
  const leases = new Map<LeaseId, Lease>();
  for (const [key, row] of rows.range()) {
    const id = leaseId(asBuffer(key).readBigInt64BE());
    const seconds = Number(asBuffer(row).readBigInt64BE(0));
    const remainingSeconds = Number(asBuffer(row).readBigInt64BE(8));
    leases.set(id, { id, seconds, remainingSeconds });
  }
  return leases;
}
