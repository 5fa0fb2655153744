import assert from 'node:assert/strict';
import { int64ToNumber } from '../../cluster/wire/fields.ts';
import type { etcdserverpb } from '../../cluster/wire/generated/messages.js';
import { kvMethods, leaseMethods } from '../../cluster/wire/services.ts';
import { callOptions, type Run } from './run.ts';

const ttlMs = 5000;
const stepMs = 1500;
const renewals = 8;
/** Elections and a blocked leader extend leases. */
const maxOverdueMs = 60_000;

interface Lease {
  readonly ID: etcdserverpb.LeaseGrantResponse['ID'];
  readonly key: Buffer;
  /** The earliest time at which it may expire, counted from before the request was sent. */
  validUntil: number;
}

/** Keeps a lease for longer than its TTL, and then revokes it. */
export async function renewAndRevoke(run: Run): Promise<void> {
  const lease = await grant(run);
  for (let n = 0; n < renewals; n++) {
    await run.pause(stepMs);
    await run.attempt('renewal', () => renew(run, lease));
  }
  await checkKey(run, lease);
  await run.call(leaseMethods.leaseRevoke, { ID: lease.ID });
  assert((await run.client.get(lease.key)) === undefined, `${lease.key} exists after its lease was revoked`);
}

export async function awaitExpiry(run: Run): Promise<void> {
  const lease = await grant(run);
  while (!run.isOver && (await checkKey(run, lease)) === 'present') {
    assert(performance.now() < lease.validUntil + maxOverdueMs, `${lease.key} does not expire`);
    await run.pause(stepMs);
  }
}

async function grant(run: Run): Promise<Lease> {
  const validUntil = performance.now() + ttlMs;
  const { ID } = await run.call(leaseMethods.leaseGrant, { TTL: ttlMs / 1000 });
  const key = Buffer.from(`/leased/${ID}`);
  await run.call(kvMethods.put, { key, lease: ID });
  return { ID, key, validUntil };
}

/** Cancels the stream after the response, like `KeepAliveOnce` of etcd's Go client. */
async function renew(run: Run, lease: Lease): Promise<void> {
  const sent = performance.now();
  for await (const { TTL } of run.channel().stream(leaseMethods.leaseKeepAlive, { ID: lease.ID }, callOptions)) {
    if (int64ToNumber(TTL) > 0) lease.validUntil = sent + ttlMs;
    else assertDue(lease);
    return;
  }
}

async function checkKey(run: Run, lease: Lease): Promise<'present' | 'expired'> {
  if ((await run.client.get(lease.key)) !== undefined) return 'present';
  assertDue(lease);
  return 'expired';
}

function assertDue({ key, validUntil }: Lease): void {
  const earlyMs = Math.floor(validUntil - performance.now());
  assert(earlyMs <= 0, `${key} expired at least ${earlyMs} ms early`);
}
