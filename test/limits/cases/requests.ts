import { etcdserverpb } from '../../../cluster/wire/generated/messages.js';
import {
  authMethods,
  kvMethods,
  leaseMethods,
  lockMethods,
  maintenanceMethods,
} from '../../../cluster/wire/services.ts';
import { type Client, encode, type Outcome, outcomeOf } from '../client.ts';
import type { LimitCase } from '../limit-case.ts';
import { atOnce, fill, inBatches, kibibyte, mebibyte, numberedKey, numberedKeys, spread, times } from '../loads.ts';
import type { Scene } from '../scene.ts';

const { DEACTIVATE } = etcdserverpb.AlarmRequest.AlarmAction;

async function freeSpace(client: Client): Promise<void> {
  const { header } = await client.ask(kvMethods.deleteRange, numberedKeys);
  await client.ask(kvMethods.compact, { revision: header?.revision ?? 0, physical: true });
  await client.ask(maintenanceMethods.defragment, {});
  const { alarms } = await client.ask(maintenanceMethods.alarm, {});
  for (const alarm of alarms) await client.ask(maintenanceMethods.alarm, { ...alarm, action: DEACTIVATE });
}

/** Sends requests of 1 MiB, and holds back the last byte of each until the rest of all is sent. */
async function uploadSlowly({ connect }: Scene, count: number): Promise<Outcome[]> {
  const request = encode(kvMethods.range, { key: Buffer.alloc(mebibyte), serializable: true });
  const uploads = await inBatches(count, 16, async () => {
    const stream = (await connect()).open(kvMethods.range).resume();
    const outcome = outcomeOf(stream);
    await Promise.race([outcome, new Promise((resolve) => stream.write(request.subarray(0, -1), resolve))]);
    return { stream, outcome };
  });
  for (const { stream } of uploads) stream.end(request.subarray(-1));
  return Promise.all(uploads.map(({ outcome }) => outcome));
}

export const requestCases: readonly LimitCase[] = [
  {
    subject: 'request size',
    limit: 1.5 * mebibyte,
    cross: ({ client }, bytes) => client.put('k', bytes),
    refusal: /^RESOURCE_EXHAUSTED .*larger than max/,
  },
  {
    subject: 'request size',
    variant: 'repeatedly on one connection',
    limit: 512 * kibibyte,
    flags: ['--max-request-bytes=1024'],
    cross: ({ client }, bytes) => inBatches(100, 1, () => client.put('k', bytes)),
    refusal: /^RESOURCE_EXHAUSTED .*larger than max/,
  },
  {
    subject: 'incomplete requests of all connections',
    limit: 128,
    cross: uploadSlowly,
    refusal: /^RESOURCE_EXHAUSTED too many bytes of unfinished requests/,
  },
  {
    subject: 'operations in a transaction',
    limit: 128,
    cross: ({ client }, count) =>
      client.call(kvMethods.txn, { success: times(count, (n) => ({ requestPut: { key: numberedKey(n) } })) }),
    refusal: /too many operations in txn request/,
  },
  {
    subject: 'nesting of a gateway request',
    limit: 100,
    async cross({ leader }, depth) {
      const body = `${'{"success":[{"request_txn":'.repeat(depth)}{}${'}]}'.repeat(depth)}`;
      const response = await fetch(`${leader.url}/v3/kv/txn`, { method: 'POST', body });
      return `HTTP ${response.status} ${(await response.text()).slice(-60)}`;
    },
    refusal: /^HTTP 400 .*nested/,
  },
  {
    subject: 'data file',
    limit: 16,
    flags: [`--quota-backend-bytes=${16 * mebibyte}`],
    async cross({ client }, count) {
      const outcomes = await inBatches(count, 1, (n) => client.put(`k/${n}`, mebibyte));
      await freeSpace(client);
      return outcomes;
    },
    refusal: /database space exceeded/,
    log: /raised the NOSPACE alarm/,
  },
  {
    subject: 'lease TTL',
    limit: 9_000_000_000,
    cross: ({ client }, TTL) => client.call(leaseMethods.leaseGrant, { TTL }),
    refusal: /too large lease TTL/,
  },
  {
    subject: 'concurrent password checks',
    limit: 2,
    cross: ({ client }, count) =>
      atOnce(count, (n) => client.call(authMethods.userAdd, { name: `u${n}`, password: 'p' })),
  },
  {
    subject: 'pending password checks',
    limit: 10_000,
    flags: ['--bcrypt-cost=14'],
    cross: (scene, calls) =>
      spread(scene, { calls, perConnection: 2000 }, (client, n) =>
        client.call(authMethods.userAdd, { name: `u${n}`, password: 'p' }, { 'grpc-timeout': '15S' }),
      ),
    refusal: /too many requests/,
    tolerated: /^DEADLINE_EXCEEDED|request timed out/,
  },
  {
    subject: 'password length',
    limit: 72,
    cross: ({ client }, bytes) => client.call(authMethods.userAdd, { name: 'u', password: 'p'.repeat(bytes) }),
    refusal: /^INVALID_ARGUMENT .*the limit is 72/,
  },
  {
    subject: 'name of a lock or election',
    limit: 256 * kibibyte,
    flags: [`--max-request-bytes=${10 * mebibyte}`],
    cross: ({ client }, bytes) => client.call(lockMethods.lock, { name: Buffer.alloc(bytes) }),
    refusal: /request is too large/,
  },
  {
    subject: 'snapshots being written for clients',
    limit: 4,
    async cross({ client }, count) {
      await fill(client, 10_000);
      return atOnce(count, () => client.call(maintenanceMethods.snapshot, {}));
    },
    refusal: /too many requests/,
  },
];
