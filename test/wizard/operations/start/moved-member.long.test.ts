import type { ExecutionContext } from 'ava';
import test from 'ava';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { requires } from '../../../support/required-tools.ts';

async function urlsOf(cluster: TestCluster): Promise<Map<string, readonly string[]>> {
  const { stdout } = await cluster.run(['member', 'list', '--json']);
  const { members } = JSON.parse(stdout) as { members: { name: string; peerUrls: string[]; clientUrls: string[] }[] };
  return new Map(members.map(({ name, peerUrls, clientUrls }) => [name, [...clientUrls, ...peerUrls]]));
}

/**
 * Gives members other ports in the plan.
 * @returns what the cluster is to say of them
 */
async function move(cluster: TestCluster, names: readonly string[]): Promise<Map<string, readonly string[]>> {
  const expected = new Map<string, readonly string[]>();
  for (const name of names) {
    const [clientPort, peerPort] = [await freePort(), await freePort()];
    const line = new RegExp(`(name: ${name}, .*clientPort: )\\d+(, peerPort: )\\d+`);
    cluster.writePlan((text) => text.replace(line, `$1${clientPort}$2${peerPort}`));
    expected.set(name, [`https://127.0.0.1:${clientPort}`, `https://127.0.0.1:${peerPort}`]);
  }
  return expected;
}

const moves = (engine: 'included' | 'etcd') => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
  const follow = async (names: readonly string[], title: string, ...options: string[]): Promise<void> => {
    const expected = await move(cluster, names);
    t.is((await cluster.run(['apply', ...options])).code, 0, title);
    const up = await cluster.run(['up', '-d']);
    t.is(up.code, 0, `${title}: ${up.stderr}`);
    t.notRegex(up.stderr, /is unavailable/, title);
    const found = await urlsOf(cluster);
    for (const [name, urls] of expected) t.deepEqual(found.get(name), urls, title);
    t.is((await cluster.run(['status'])).code, 0, title);
  };
  t.is((await cluster.run(['up', '-d'])).code, 0);
  await follow(['m2'], 'one that runs', '--yes');
  t.is((await cluster.run(['down'])).code, 0);
  await follow(['m3'], 'one that is stopped');
  t.is((await cluster.run(['down'])).code, 0);
  await follow(['m1', 'm2', 'm3'], 'all, stopped');
};

test('members whose ports were changed in the plan move there: the included store', moves('included'));
requires('etcd').test('members whose ports were changed in the plan move there: etcd', moves('etcd'));
