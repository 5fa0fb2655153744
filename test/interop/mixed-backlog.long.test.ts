import test from 'ava';
import { quorate } from '../support/quorate.js';
import { releasedMain } from '../support/released.js';
import { LocalCluster } from './local-cluster.js';

test('members of 0.5.0 and of this version send each other more than a window of writes', async (t) => {
  const previous = await releasedMain('0.5.0');
  const cluster = await LocalCluster.start('included', 3, previous);
  t.teardown(() => cluster.stop());
  const value = Buffer.alloc(1_000_000, 'v');
  const burst = (member: string): Promise<unknown> =>
    cluster.as('app', (client) => Promise.all(Array.from({ length: 12 }, () => client.put('/app/large', value))), [
      member,
    ]);
  const upgrade = async (): Promise<void> => void t.like(await cluster.quorate('up', '--detach'), { code: 0 });

  // An old leader, and a new follower that catches up and forwards.
  await cluster.kill(['m1'], 'SIGTERM');
  await burst('m2');
  await upgrade();
  await burst('m1');

  // A new leader, and an old follower.
  await cluster.kill(['m2'], 'SIGTERM');
  await upgrade();
  await cluster.kill(['m3'], 'SIGTERM');
  await burst('m2');
  t.like(await quorate(['up', '--detach', '--dir', cluster.dir], '', {}, previous), { code: 0 });
  await burst('m3');

  for (const member of cluster.members) {
    const { kvs } = await cluster.as('app', (client) => client.range({ key: Buffer.from('/app/large') }), [member]);
    t.is(kvs[0]?.version, 48, member);
    t.true(value.equals(kvs[0]?.value ?? Buffer.of()), member);
  }
});
