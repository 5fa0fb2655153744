// Kills `apply` at random moments.

import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { parse } from 'yaml';
import { bothEngines } from '../../../support/engines.ts';
import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.ts';
import { engineFields } from '../../../support/flawed-etcd.ts';
import { plannedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { freePorts } from '../../../support/ports.ts';
import { execute } from '../../../support/programs.ts';
import { requires } from '../../../support/required-tools.ts';
import { seededRandom } from '../../../support/seeded-random.ts';
import { sized, testSeed } from '../../../support/size.ts';

const { test } = requires('etcd', 'etcdctl', 'curl');

const rounds = sized(6, 40);
const quotaOf = (round: number): number => 2 ** 30 + round * 2 ** 20;

/** Each round changes a setting, moves a role to another prefix, and replaces a user. */
const planOf = (engine: string, members: TestCluster['members'], round: number): string =>
  JSON.stringify({
    version: 1,
    cluster: { name: 'demo', ...engineFields(engine), settings: { 'quota-backend-bytes': quotaOf(round) } },
    members: members.map((member) => ({ ...member, host: '127.0.0.1' })),
    access: {
      roles: [{ name: 'writer', permissions: [{ access: 'readwrite', prefix: `/r${round}/` }] }],
      users: ['app', `u${round}`].map((name) => ({ name, roles: ['writer'] })),
    },
  });

async function quotaAt(cluster: TestCluster, port: number): Promise<number> {
  const { ca = '', cert = '', key = '' } = asUser(cluster, 'root');
  const url = `https://127.0.0.1:${port}/metrics`;
  const { stdout } = await execute('curl', ['-sS', '--cacert', ca, '--cert', cert, '--key', key, url]);
  return Number(/^etcd_server_quota_backend_bytes (\S+)/m.exec(stdout)?.[1]);
}

for (const engine of bothEngines)
  test(`${engine}: a killed apply completes when it is repeated, and records only what is in effect`, async (t) => {
    const random = seededRandom(testSeed);
    const cluster = await plannedCluster(t, { engine, count: 3 });
    const members = [...cluster.members];
    const [first] = members;
    const asRoot = etcdctlFor({
      ...asUser(cluster, 'root'),
      endpoints: members.map(({ clientPort }) => `https://127.0.0.1:${clientPort}`),
    });

    /** Checks what the record has of this round's edits, and returns those parts. */
    async function checkRecord(round: number): Promise<string[]> {
      const record = parse(readFileSync(cluster.at('applied.yaml'), 'utf8'));
      const claims = {
        setting: record.cluster.settings['quota-backend-bytes'] === quotaOf(round),
        role: record.access.roles[0].permissions[0].prefix === `/r${round}/`,
        removal: record.access.users.every(({ name }: { name: string }) => name !== `u${round - 1}`),
        addition: record.access.users.some(({ name }: { name: string }) => name === `u${round}`),
      };
      const mayWrite = (user: string, prefix: number): Promise<boolean> =>
        isAllowed(asUser(cluster, user, first?.clientPort), 'put', `/r${prefix}/a`, 'v');
      if (claims.setting)
        for (const { clientPort } of members) t.is(await quotaAt(cluster, clientPort), quotaOf(round));
      if (claims.removal) t.notRegex(await asRoot('user', 'list'), new RegExp(`^u${round - 1}$`, 'm'));
      if (claims.role) t.deepEqual([await mayWrite('app', round), await mayWrite('app', round - 1)], [true, false]);
      if (claims.addition) t.true(await mayWrite(`u${round}`, round));
      const listed = await rootClient(t, cluster).memberList();
      t.true(record.members.length <= listed.length);
      return Object.entries(claims).flatMap(([part, isClaimed]) => (isClaimed ? part : []));
    }

    cluster.writePlan(() => planOf(engine, members, 0));
    t.like(await cluster.run(['apply', '--live', '--yes']), { code: 0 });
    cluster.writePlan(() => planOf(engine, members, 1));
    const startedAt = performance.now();
    t.like(await cluster.start(['apply', '--yes']).ended, { code: 0 });
    const durationMs = performance.now() - startedAt;

    for (let round = 2; round < rounds + 2; round += 1) {
      if (round === rounds + 1) {
        const [clientPort = 0, peerPort = 0] = await freePorts(2);
        members.push({ name: 'm4', clientPort, peerPort });
      }
      const plan = planOf(engine, members, round);
      cluster.writePlan(() => plan);
      const killed = cluster.start(['apply', '--yes']);
      // Each round takes another slice of the run, so that few rounds reach every phase.
      await delay((durationMs * (round - 2 + random())) / rounds);
      killed.kill('SIGKILL');
      await killed.ended;
      t.log(`round ${round}: the record has ${(await checkRecord(round)).join(', ') || 'nothing'}`);

      const repeated = await cluster.run(['apply', '--yes']);
      t.is(repeated.code, 0, repeated.stderr);
      t.deepEqual(await checkRecord(round), ['setting', 'role', 'removal', 'addition']);
      t.like(await cluster.run(['plan']), { code: 0 });
      t.is(readFileSync(cluster.at('quorate.yaml'), 'utf8'), plan);
    }
  });
