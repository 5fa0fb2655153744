import assert from 'node:assert/strict';
import { SignJWT } from 'jose';
import { authMethods, kvMethods, leaseMethods } from '../../../cluster/wire/services.ts';
import { sized } from '../../support/size.ts';
import { until } from '../../support/wait.ts';
import type { Client, Outcome } from '../client.ts';
import type { LimitCase } from '../limit-case.ts';
import { fill, inBatches, numberedKey, numberedKeys, times, transact } from '../loads.ts';
import type { Scene } from '../scene.ts';

const secret = 's'.repeat(32);
/** After the changes of `enableAuth`. */
const authRevision = 4;

const signToken = (username: string, serial: number): Promise<string> =>
  new SignJWT({ username, revision: authRevision, serial })
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime('1h')
    .sign(Buffer.from(secret));

async function signIn(client: Client): Promise<{ token: string }> {
  const { token } = await client.ask(authMethods.authenticate, { name: 'root', password: 'p' });
  return { token };
}

async function enableAuth({ client }: Scene): Promise<{ token: string }> {
  await client.ask(authMethods.userAdd, { name: 'root', password: 'p' });
  await client.ask(authMethods.roleAdd, { name: 'root' });
  await client.ask(authMethods.userGrantRole, { user: 'root', role: 'root' });
  await client.ask(authMethods.authEnable, {});
  return signIn(client);
}

const withAuth = {
  files: { secret },
  flags: ['--auth-token=jwt,sign-method=HS256,priv-key=secret'],
  prepare: enableAuth,
};

async function countKeys(client: Client): Promise<number> {
  const { count } = await client.ask(kvMethods.range, { ...numberedKeys, countOnly: true });
  return Number(count);
}

export const cacheCases: readonly LimitCase[] = [
  {
    subject: 'remembered counts of paginated ranges',
    limit: 10_000,
    async cross({ client }, lists) {
      const keysPerList = 10;
      await fill(client, lists + keysPerList);
      const readPages = (page: number): Promise<Outcome[]> =>
        inBatches(lists, 200, async (n) => {
          const key = page === 0 ? numberedKey(n) : Buffer.concat([numberedKey(n), Buffer.of(0)]);
          const { count } = await client.ask(kvMethods.range, {
            key,
            rangeEnd: numberedKey(n + keysPerList),
            limit: 1,
          });
          return Number(count) === keysPerList - page ? 'OK' : 'wrong count';
        });
      return [...(await readPages(0)), ...(await readPages(1))];
    },
  },
  {
    subject: 'remembered runs of deleted keys',
    limit: 4096,
    async cross({ client }, runs) {
      // One key remains, and the following 33 are deleted.
      const stride = 34;
      await fill(client, runs * stride);
      const deleteRun = (n: number) => ({
        requestDeleteRange: { key: numberedKey(n * stride + 1), rangeEnd: numberedKey((n + 1) * stride) },
      });
      await transact(client, times(runs, deleteRun), 16);
      return inBatches(3, 1, async () => {
        const { kvs } = await client.ask(kvMethods.range, numberedKeys);
        return kvs.length === runs ? 'OK' : `${kvs.length} keys`;
      });
    },
  },
  {
    subject: 'key length in a table',
    limit: 1900,
    async cross({ client }, bytes) {
      const outcomes = await inBatches(100, 10, (n) => client.put(`k/${String(n).padStart(bytes)}`));
      assert.equal(await countKeys(client), 100);
      return outcomes;
    },
  },
  {
    subject: 'leases that expire in one step',
    limit: 1000,
    async cross({ client }, count) {
      const outcomes = await inBatches(count, 1000, () => client.call(leaseMethods.leaseGrant, { TTL: 3 }));
      await until('all have expired', async () => (await client.ask(leaseMethods.leaseLeases, {})).leases.length === 0);
      return outcomes;
    },
  },
  {
    subject: 'verified JSON Web Tokens',
    limit: 4096,
    ...withAuth,
    cross: ({ client }, count) =>
      inBatches(count, 100, async (n) => client.get('k', { token: await signToken('root', n) })),
  },
  {
    subject: 'simple tokens',
    limit: 65_536,
    factors: [sized(1.125, 2)],
    flags: ['--bcrypt-cost=4', '--auth-token-ttl=3600'],
    prepare: enableAuth,
    async cross({ client }, count) {
      const tokens = await inBatches(count, 500, () => signIn(client));
      assert.equal(await client.get('k', tokens.at(-60_000)), 'OK');
      return client.get('k', tokens.at(-70_000));
    },
    refusal: /invalid auth token/,
  },
  {
    subject: 'audit records that wait for the disk',
    limit: 10_000,
    flags: ['--audit-log=/dev/full'],
    cross: ({ client }, count) => inBatches(count, 500, () => client.put('k')),
    log: /AUDIT RECORDS ARE BEING LOST/,
  },
  {
    subject: 'remembered denials',
    limit: 256,
    ...withAuth,
    cross: ({ client }, count) =>
      inBatches(count, 100, async (n) => client.get('k', { token: await signToken(`u${n}`, n) })),
    refusal: /^PERMISSION_DENIED/,
  },
  {
    subject: 'API versions in the metrics',
    limit: 100,
    cross: ({ client }, count) => inBatches(count, 100, (n) => client.get('k', { 'client-api-version': `3.${n}` })),
  },
];
