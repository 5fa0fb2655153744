import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { bothEngines } from '../../../support/engines.ts';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { discardData, succeed } from '../../../support/filled-clusters.ts';
import { appliedCluster, type TestCluster } from '../../../support/local-cluster.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

const withTools = requires('etcd', 'etcdctl');

function memberFlags({ members: [member] }: TestCluster, dataDir: string): readonly string[] {
  const url = `https://127.0.0.1:${member?.peerPort}`;
  return [
    `--data-dir=${dataDir}`,
    '--name=m1',
    `--initial-cluster=m1=${url}`,
    '--initial-cluster-token=demo',
    `--initial-advertise-peer-urls=${url}`,
  ];
}

for (const engine of bothEngines) {
  withTools.test(`--data-dir restores for the engine of the plan: ${engine}`, async (t) => {
    const cluster = await appliedCluster(t, { engine });
    const run = (...words: string[]) => succeed(t, cluster.run(words));
    const app = etcdctlAs(cluster, 'app');
    const snapshot = cluster.at('../saved.db');
    await run('up', '-d');
    await app('put', '/app/a', '1');
    await run('snapshot', 'save', snapshot);
    await discardData(t, cluster);
    const restore = ['snapshot', 'restore', snapshot, '--keep-users', ...memberFlags(cluster, cluster.at('data/m1'))];

    await run(...restore, '--engine', engine === 'etcd' ? 'included' : 'etcd');
    const refused = await cluster.run(['up', '-d']);
    t.is(refused.code, 1);
    t.regex(refused.stderr, /its data was written by the other engine/);
    await discardData(t, cluster);

    const withoutConsent = await cluster.run(restore.filter((word) => word !== '--keep-users'));
    t.regex(withoutConsent.stderr, /would bring back the users/);
    t.regex(await run(...restore), /raised the revision/);
    await run('up', '-d');
    t.is(await app('get', '/app/a'), '/app/a\n1\n');
  });

  withTools.test(
    `the revision of Kubernetes data is raised and compacted, also a second time: ${engine}`,
    async (t) => {
      const cluster = await appliedCluster(t, { engine });
      const run = (...words: string[]) => succeed(t, cluster.run(words));
      const root = etcdctlAs(cluster, 'root');
      const put = async (key: string): Promise<number> =>
        JSON.parse(await root('put', key, 'x', '--write-out=json')).header.revision;
      const restore = async (file: string, ...flags: string[]): Promise<string> => {
        await discardData(t, cluster);
        const output = await run('snapshot', 'restore', cluster.at(file), ...flags);
        await run('up', '-d');
        return output;
      };
      await run('up', '-d');
      const saved = await put('/registry/secrets/before');
      await run('snapshot', 'save', cluster.at('../first.db'));
      let seen = await put('/registry/secrets/after');
      // The same snapshot twice, then a snapshot of the restored cluster.
      for (const file of ['../first.db', '../first.db', '../last.db']) {
        t.regex(await restore(file), /raised the revision to \d{10} /);
        t.regex(await root('watch', '--prefix', '/registry/', `--rev=${seen}`), /required revision has been compacted/);
        t.is(await root('get', '--prefix', '', '--keys-only'), '/registry/secrets/before\n\n');
        await run('snapshot', 'save', cluster.at('../last.db'), '--force');
        const next = await put('/registry/secrets/after');
        t.true(next > seen + 1_000_000, `${next} after ${seen}`);
        seen = next;
      }
      t.regex(await restore('../first.db', '--keep-revision'), /warning: .*restart every API server/);
      t.is(await put('/a'), saved + 1);
      await restore('../first.db', '--bump-revision', '500', '--mark-compacted');
      t.is(await put('/a'), saved + 501);
    },
  );
}

withTools.test(
  'without a plan the output names the engine, and etcd does not start on data of the other',
  async (t) => {
    const cluster = await appliedCluster(t);
    const snapshot = cluster.at('../saved.db');
    await succeed(t, cluster.run(['up', '-d']));
    await succeed(t, cluster.run(['snapshot', 'save', snapshot]));
    await succeed(t, cluster.run(['down']));
    const restore = (folder: string, ...flags: string[]) =>
      runHere([
        'snapshot',
        'restore',
        snapshot,
        '--keep-users',
        ...memberFlags(cluster, cluster.at(folder)),
        ...flags,
        '--dir',
        cluster.at('none'),
      ]);

    t.regex(await succeed(t, restore('../a')), /this data is for the included store/);
    const listen = ['--listen-peer-urls', '--listen-client-urls', '--advertise-client-urls'].map(
      (flag) => `${flag}=http://127.0.0.1:${cluster.members[0]?.[flag.includes('peer') ? 'peerPort' : 'clientPort']}`,
    );
    const etcd = spawnSync('etcd', [...memberFlags(cluster, cluster.at('../a')), ...listen], { timeout: 20_000 });
    t.is(etcd.status, 1);
    t.regex(String(etcd.stderr), /member\/snap/);

    t.regex(await succeed(t, restore('../b', '--engine=etcd', `--wal-dir=${cluster.at('../wal')}`)), /is for etcd/);
    t.true(existsSync(cluster.at('../b/member/snap/db')));
    t.regex(readdirSync(cluster.at('../wal')).join(), /\.wal/);
    t.regex((await restore('../b', '--engine=etcd')).stderr, /it is not empty/);
    t.is((await restore('../c', '--engine=other')).code, 64);
    t.is((await cluster.run(['snapshot', 'restore', snapshot, '--engine=etcd'])).code, 64);
  },
);
