import assert from 'node:assert/strict';
import { etcdserverpb } from '../../cluster/wire/generated/messages.js';
import { kvMethods, leaseMethods, lockMethods } from '../../cluster/wire/services.ts';
import { callOptions, type Run } from './run.ts';

const { CompareResult, CompareTarget } = etcdserverpb.Compare;
const name = Buffer.from('/lock');
const counter = Buffer.from('/counter');
/** Long enough for the other clients to queue up. */
const holdMs = 400;

/** Increments a counter under a lock, and checks that no other client changed it meanwhile. */
export async function incrementUnderLock(run: Run): Promise<void> {
  const channel = run.channel();
  const { ID } = await channel.call(leaseMethods.leaseGrant, { TTL: 10 }, callOptions);
  try {
    const { key } = await channel.call(lockMethods.lock, { name, lease: ID }, callOptions);
    await increment(run, key);
    await channel.call(lockMethods.unlock, { key }, callOptions);
  } finally {
    await run.call(leaseMethods.leaseRevoke, { ID });
  }
}

async function increment(run: Run, lockKey: Uint8Array): Promise<void> {
  const read = parseCount((await run.client.get(counter))?.value);
  await run.pause(holdMs);
  const { succeeded, responses } = await run.call(kvMethods.txn, {
    // On a busy machine, the lock's lease may have expired.
    compare: [{ key: lockKey, target: CompareTarget.VERSION, result: CompareResult.GREATER, version: 0 }],
    success: [{ requestPut: { key: counter, value: Buffer.from(String(read + 1)), prevKv: true } }],
  });
  if (!succeeded) return;
  const replaced = parseCount(responses[0]?.responsePut?.prevKv?.value);
  assert(replaced === read, `the counter changed from ${read} to ${replaced} while the lock was held`);
}

const parseCount = (value: Uint8Array | null | undefined): number => Number(Buffer.from(value ?? []).toString());
