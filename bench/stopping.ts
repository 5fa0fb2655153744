// How long a client that does not cooperate delays the stop of a member.
import { setTimeout as sleep } from 'node:timers/promises';
import { startAgain } from '../test/interop/faults.ts';
import type { LocalCluster } from '../test/interop/local-cluster.ts';
import {
  connectStubbornly,
  largeValue,
  type StubbornClient,
  stubbornClients,
} from '../test/support/stubborn-clients.ts';
import { type Store, withCluster } from './application.ts';
import { table } from './figures.ts';
import { secondsOf } from './processes.ts';
import type { Section } from './section.ts';

/** For the member to read what the client has sent. */
const settleMs = 500;
/** After this time, the client leaves after all. */
const patienceMs = 20_000;

async function stopFollower(cluster: LocalCluster, store: Store, client: StubbornClient | undefined): Promise<number> {
  const leader = await cluster.leader();
  const follower = cluster.members.findIndex((name) => name !== leader);
  const member = cluster.members[follower] ?? '';
  const socket = client && (await connectStubbornly(cluster.endpoints[follower] ?? '', client, cluster.tls('app')));
  await sleep(settleMs);
  // Otherwise a member that waits for the client without a limit would never stop.
  const leaving = setTimeout(() => socket?.destroy(), patienceMs);
  try {
    return await secondsOf(() => cluster.kill([member], 'SIGTERM'));
  } finally {
    clearTimeout(leaving);
    socket?.destroy();
    await startAgain(cluster, member, store.program);
  }
}

export async function measureStopping(stores: readonly Store[]): Promise<Section> {
  const clients = Object.entries({ 'no client': undefined, ...stubbornClients });
  const rows: (string | number)[][] = clients.map(([name]) => [name]);
  for (const store of stores) {
    await withCluster(store, async (cluster) => {
      await cluster.as('app', (client) => client.put(largeValue.key, largeValue.value));
      for (const [at, [, client]] of clients.entries()) rows[at]?.push(await stopFollower(cluster, store, client));
    });
  }
  return { table: table(['', ...stores.map(({ name }) => `${name}, s`)], rows), data: rows };
}
