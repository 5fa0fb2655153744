// A member that responds is never called unreachable, whatever is wrong with the client's credentials.

import { cpSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../../../wizard/plan/plan.ts';
import { testEngine } from '../../../support/engines.ts';
import { startEtcd } from '../../../support/etcd.ts';
import { connectionFlags, kitIn } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { copyKit, exits } from '../../../support/kit-copies.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { type Ended, runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';
import { createWrongKits, type KitFiles } from './wrong-credentials.ts';

const { serial: test } = requires('etcd', 'openssl');

const saysDown =
  /unreachable|not running|is stopped|is down|n't reach|not reach|(not|n't) (respond|answer)|no (response|connection)|no (member|endpoint) (responds|answered)|start the (cluster|members)|is a server running|up --detach/;

/** The first line that calls the member unreachable, or that shows a mistake in the test's command line. */
function findWrongClaim({ stdout, stderr }: Ended, title: string): string[] {
  const line = `${stdout}\n${stderr}`.split('\n').find((each) => saysDown.test(each) || each.startsWith('usage:'));
  return line === undefined ? [] : [`${title}: ${line}`];
}

async function startCluster(t: ExecutionContext, engine: EngineName): Promise<TestCluster> {
  const cluster = await appliedCluster(t, { engine });
  await exits(t, cluster, 0, 'up', '-d');
  return cluster;
}

const commandsForEndpoints = [
  'status',
  'status --json',
  'doctor',
  'doctor --json',
  'adopt',
  'member list',
  'access export',
  'kv get /a',
  'compact --yes',
  'defrag --yes',
  'snapshot save SNAPSHOT',
];

const commandsForPlan = [
  ...commandsForEndpoints.filter((line) => line !== 'adopt'),
  'plan --live',
  'bootstrap --yes',
  'cert verify --live',
  'access plan',
  'role list',
  'role add reader --read /a/',
  'user list',
  'user show app',
  'user grant app --read /a/ --yes',
  'user add ann --role writer',
  'user remove ann --yes',
];

let snapshots = 0;
const wordsOf = (line: string, cluster: TestCluster): string[] =>
  line.split(' ').map((word) => (word === 'SNAPSHOT' ? cluster.at(`../${snapshots++}.db`) : word));

test('with --endpoints, no command takes wrong credentials for an unreachable etcd', async (t) => {
  const cluster = await startCluster(t, 'etcd');
  const port = cluster.members[0]?.clientPort;
  const endpoints = [`https://127.0.0.1:${port}`];
  const root = kitIn(cluster.at('users/root'), 'root');
  const plain = await startEtcd(t);
  const kits = Object.entries(await createWrongKits(t, cluster));
  const mistakes = {
    ...Object.fromEntries(kits.map(([name, kit]) => [name, connectionFlags({ endpoints, ...kit })])),
    'no certificate': connectionFlags({ endpoints, ca: root.ca }),
    'no CA file': connectionFlags({ endpoints, cert: root.cert, key: root.key }),
    'a wrong password': [...connectionFlags({ endpoints, ...root }), '--user=root'],
    'a wrong host name': connectionFlags({ ...root, endpoints: [`https://[::ffff:127.0.0.1]:${port}`] }),
    'HTTP at a TLS port': [`--endpoints=http://127.0.0.1:${port}`],
    'TLS at an HTTP port': connectionFlags({ ...root, endpoints: [plain.endpoint.replace('http:', 'https:')] }),
  };
  const claims: string[] = [];
  for (const [mistake, flags] of Object.entries(mistakes))
    for (const line of commandsForEndpoints) {
      const words = [...wordsOf(line, cluster), ...flags, '--dir', temporaryFolder(t)];
      const ended = await runHere(words, 0, { QUORATE_PASSWORD: 'a wrong password' });
      claims.push(...findWrongClaim(ended, `${line} with ${mistake}`));
    }
  t.deepEqual(claims, []);
});

test('no command takes a wrong kit of root for an unreachable member', async (t) => {
  const cluster = await startCluster(t, testEngine('etcd'));
  const root = kitIn(cluster.at('users/root'), 'root');
  const valid = copyKit(cluster, 'root');
  const install = (kit: KitFiles): void => {
    for (const file of ['ca', 'cert', 'key'] as const) cpSync(kit[file], root[file]);
  };
  const claims: string[] = [];
  for (const [mistake, kit] of Object.entries(await createWrongKits(t, cluster)))
    for (const line of commandsForPlan) {
      install(kit);
      claims.push(...findWrongClaim(await cluster.run(wordsOf(line, cluster)), `${line} with ${mistake}`));
    }
  t.deepEqual(claims, []);

  install(valid);
  await exits(t, cluster, 0, 'down');
  t.regex((await cluster.run(['status', '--json'])).stdout, /"state": "unreachable"/);
  t.regex((await cluster.run(['role', 'add', 'late', '--read', '/b/'])).stderr, saysDown);
});
