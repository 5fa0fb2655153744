import { kvMethods, leaseMethods } from '../../../cluster/wire/services.ts';
import { until } from '../../support/wait.ts';
import { type Client, encode, type Outcome, onResponses, outcomeOf } from '../client.ts';
import type { LimitCase } from '../limit-case.ts';
import { atOnce, inBatches, mebibyte, spread, times } from '../loads.ts';
import { type Member, whileSuspended } from '../members.ts';
import type { Scene } from '../scene.ts';

const key = Buffer.from('k');
const overloaded = /too many requests|request timed out|leader changed|no leader/;

/** The leader keeps its role, and requests keep waiting, for a while after its followers are suspended. */
const patientCluster = { members: 3, flags: ['--election-timeout=15000'] };

/** Sends all renewals on one stream, without waiting for responses. */
async function renew(client: Client, count: number): Promise<Outcome> {
  const stream = client.open(leaseMethods.leaseKeepAlive);
  let missing = count;
  onResponses(stream, leaseMethods.leaseKeepAlive, () => missing--);
  stream.end(Buffer.concat(times(count, () => encode(leaseMethods.leaseKeepAlive, { ID: 1 }))));
  const outcome = await outcomeOf(stream);
  return outcome === 'OK' && missing !== 0 ? `${missing} responses are missing` : outcome;
}

/** Lets calls accumulate at the leader: its followers are suspended until the first one ends. */
async function pileUp(scene: Scene, calls: number, call: (client: Client) => Promise<Outcome>): Promise<Outcome[]> {
  const clients = await atOnce(calls / 4000, () => scene.connect());
  const outcomes = await whileSuspended(scene.followers, async () => {
    const pending = times(calls, (n) => call(clients[n % clients.length] as Client));
    await Promise.race(pending);
    return pending;
  });
  return Promise.all(outcomes);
}

/** Writes while one follower is suspended, and waits until it has caught up. */
async function outrunFollower({ followers, connect }: Scene, write: () => Promise<Outcome[]>): Promise<Outcome[]> {
  const follower = followers[0] as Member;
  const outcomes = await whileSuspended([follower], write);
  const client = await connect(follower);
  await until('the follower has caught up', async () => (await client.call(kvMethods.range, { key })) === 'OK');
  return outcomes;
}

export const consensusCases: readonly LimitCase[] = [
  {
    subject: 'size of a write, with more than one member',
    limit: 63 * mebibyte,
    members: 3,
    flags: [`--max-request-bytes=${127 * mebibyte}`],
    cross: ({ client }, bytes) => client.put('k', bytes),
    refusal: /request is too large|larger than max/,
  },
  {
    subject: 'time for consensus',
    limit: 7000,
    members: 3,
    cross: ({ client, followers }, ms) =>
      whileSuspended(followers, () => client.call(kvMethods.put, { key }, { 'grpc-timeout': `${ms}m` })),
    refusal: /request timed out/,
  },
  {
    subject: 'pending writes, linearizable reads, renewals',
    variant: 'writes',
    limit: 50_000,
    ...patientCluster,
    cross: (scene, count) => pileUp(scene, count, (client) => client.put('k')),
    refusal: /too many requests/,
    tolerated: overloaded,
  },
  {
    subject: 'pending writes, linearizable reads, renewals',
    variant: 'reads',
    limit: 50_000,
    ...patientCluster,
    cross: (scene, count) => pileUp(scene, count, (client) => client.call(kvMethods.range, { key })),
    refusal: /too many requests/,
    tolerated: overloaded,
  },
  {
    subject: 'pending writes, linearizable reads, renewals',
    variant: 'renewals',
    limit: 50_000,
    ...patientCluster,
    async cross(scene, count) {
      await scene.client.ask(leaseMethods.leaseGrant, { ID: 1, TTL: 600 });
      return pileUp(scene, count / 250, (client) => renew(client, 250));
    },
    refusal: /too many requests/,
    tolerated: overloaded,
  },
  {
    subject: 'unanswered renewals per stream',
    limit: 256,
    async cross({ client }, count) {
      await client.ask(leaseMethods.leaseGrant, { ID: 1, TTL: 600 });
      return renew(client, count);
    },
  },
  {
    subject: 'uncommitted writes at the leader',
    limit: 64,
    ...patientCluster,
    cross: (scene, calls) => spread(scene, { calls, perConnection: 32 }, (client) => client.put('k', mebibyte)),
    tolerated: /too many requests|unfinished requests/,
  },
  {
    subject: 'unacknowledged appends to one follower',
    variant: 'entries for a suspended follower',
    limit: 4096,
    members: 3,
    flags: ['--snapshot-count=1000'],
    cross: (scene, count) => outrunFollower(scene, () => inBatches(count, 64, () => scene.client.put('k'))),
  },
  {
    subject: 'unacknowledged appends to one follower',
    variant: 'bytes for a suspended follower',
    limit: 16,
    members: 3,
    cross: (scene, count) => outrunFollower(scene, () => inBatches(count, 2, () => scene.client.put('k', mebibyte))),
  },
  {
    subject: 'writes that a follower has forwarded',
    limit: 16,
    members: 3,
    cross: (scene, calls) =>
      spread(scene, { calls, perConnection: 4, member: scene.followers[0] }, (client) => client.put('k', mebibyte)),
    tolerated: /too many requests|unfinished requests/,
  },
  {
    subject: 'size of pending writes',
    variant: 'at the leader',
    limit: 128,
    ...patientCluster,
    // Requests of several frames count as unfinished until they are answered, and would meet that limit first.
    cross: (scene, size) => pileUp(scene, (size * mebibyte) / 8192, (client) => client.put('k', 8192)),
    refusal: /too many requests/,
  },
  {
    subject: 'size of pending writes',
    variant: 'at a follower',
    limit: 128,
    ...patientCluster,
    cross: (scene, calls) =>
      spread(scene, { calls, perConnection: 32, member: scene.followers[0] }, (client) => client.put('k', mebibyte)),
    tolerated: /too many requests|unfinished requests/,
  },
  {
    subject: 'unanswered requests to a peer',
    limit: 1024,
    members: 3,
    async cross(scene, calls) {
      await scene.client.ask(leaseMethods.leaseGrant, { ID: 1, TTL: 600 });
      return spread(scene, { calls, perConnection: 1000, member: scene.followers[0] }, (client) =>
        client.call(leaseMethods.leaseTimeToLive, { ID: 1 }),
      );
    },
  },
];
