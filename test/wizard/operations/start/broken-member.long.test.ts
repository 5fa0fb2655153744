import { renameSync, rmSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import test from 'ava';
import { testEngine } from '../../../support/engines.ts';
import { endsBroken } from '../../../support/final-checks/index.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

type EngineName = 'included' | 'etcd';

const gone = 'its data is missing, although it was a member before';

/** As after a version that remembers nothing but its logs. */
const forgetMembers = ({ at, members }: TestCluster): void => {
  for (const { name } of members) rmSync(at(`run/${name}.member`), { force: true });
};

const emptied = (engine: EngineName) => async (t: ExecutionContext) => {
  endsBroken(t, 'the data of m2 is gone');
  const cluster = await appliedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.is((await cluster.run(['down'])).code, 0);
  rmSync(cluster.at('data/m2'), { recursive: true });
  forgetMembers(cluster);
  const up = await cluster.run(['up', '-d']);
  const replace = `quorate member replace m2 --dir ${cluster.dir}`;
  const said = `demo is running with 2 of 3 members: started m1, m3\nwarning: member m2 is unavailable: ${gone}\nhint: ${replace}\n`;
  t.is(up.code, 2);
  t.true(up.stderr.includes(said), up.stderr);
  const status = await cluster.run(['status', '--json']);
  const { members } = JSON.parse(status.stdout) as { members: { name: string; reason?: string; next?: string }[] };
  t.is(status.code, 1);
  t.deepEqual(
    members.map(({ name, reason, next }) => [name, reason, next]),
    [
      ['m1', undefined, undefined],
      ['m2', gone, replace],
      ['m3', undefined, undefined],
    ],
  );
  const { found } = JSON.parse((await cluster.run(['doctor', '--json'])).stdout) as { found: { code: string }[] };
  t.like(
    found.find(({ code }) => code === 'member-broken'),
    { where: 'm2', what: gone, next: replace },
  );
  rmSync(cluster.at('data/m2'), { recursive: true, force: true });
  t.deepEqual((await cluster.run(['status'])).stderr.match(/^hint: .*/gm), [`hint: ${replace}`]);
  renameSync(cluster.at('data/m3'), cluster.at('../m3'));
  t.regex((await cluster.run(['status'])).stderr, /data\/m3: missing/);
};

requires('etcd').test(
  `up starts the others if a member has lost its data, and suggests the fix: ${testEngine()}`,
  emptied(testEngine()),
);

const alone = (engine: EngineName) => async (t: ExecutionContext) => {
  const cluster = await appliedCluster(t, { engine, keyType: 'ecdsa-p256' });
  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.is((await cluster.run(['down'])).code, 0);
  const early = await cluster.run(['up', '-d', '--new-cluster']);
  t.is(early.code, 64);
  t.regex(early.stderr, /^error: --new-cluster is for members without data, and there is data in .*\/data\nhint: /);
  rmSync(cluster.at('data'), { recursive: true });
  forgetMembers(cluster);
  const up = await cluster.run(['up', '-d']);
  t.is(up.code, 1);
  t.regex(
    up.stderr,
    /^error: the data of the only member of demo is missing\nhint: quorate snapshot restore FILE .*; quorate up --new-cluster /,
  );
  t.is((await cluster.run(['up', '-d', '--new-cluster'])).code, 0);
};

test(
  'a single member that has lost its data starts empty only with --new-cluster: the included store',
  alone('included'),
);
requires('etcd').test(
  'a single member that has lost its data starts empty only with --new-cluster: etcd',
  alone('etcd'),
);

test('a member that was restored alone from a snapshot is named, and the others run', async (t) => {
  endsBroken(t, "m2 has another cluster's data");
  const cluster = await appliedCluster(t, { count: 3, keyType: 'ecdsa-p256' });
  const snapshot = cluster.at('../alone.db');
  t.is((await cluster.run(['up', '-d'])).code, 0);
  t.is((await cluster.run(['snapshot', 'save', snapshot])).code, 0);
  t.is((await cluster.run(['down'])).code, 0);
  rmSync(cluster.at('data/m2'), { recursive: true });
  const urlOf = ({ peerPort }: { readonly peerPort: number }) => `https://127.0.0.1:${peerPort}`;
  const [, second] = cluster.members;
  const { code, stderr } = await cluster.run([
    'snapshot',
    'restore',
    '--keep-users',
    snapshot,
    '--data-dir',
    cluster.at('data/m2'),
    '--name',
    'm2',
    '--initial-cluster',
    cluster.members.map((member) => `${member.name}=${urlOf(member)}`).join(),
    '--initial-cluster-token',
    'demo',
    '--initial-advertise-peer-urls',
    second ? urlOf(second) : '',
  ]);
  t.is(code, 0, stderr);
  const up = await cluster.run(['up', '-d']);
  t.is(up.code, 2, up.stderr);
  t.regex(up.stderr, /warning: member m2 is unavailable: .*cluster/);
  t.regex(up.stderr, /hint: quorate member replace m2/);
  t.regex((await cluster.run(['status'])).stdout, /m2: its data belongs to cluster/);
});
