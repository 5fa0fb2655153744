import { rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import which from 'which';
import { testEngine } from '../../../support/engines.ts';
import { allowDoctorErrors } from '../../../support/final-checks/index.ts';
import { flawedEtcd, nameEtcd } from '../../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { appliedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';

async function votersOf(cluster: TestCluster): Promise<string[]> {
  const { stdout } = await cluster.run(['member', 'list', '--json']);
  const { members } = JSON.parse(stdout) as { members: { name: string; learner: boolean }[] };
  return members.flatMap(({ name, learner }) => (learner ? [] : [name])).sort();
}

const engine = testEngine('etcd');
const { test } = requires('etcd');

test(`a stopped cluster replaces a member, and goes on after a majority is lost: ${engine}`, async (t) => {
  const cluster = await appliedCluster(t, { engine, count: 3, keyType: 'ecdsa-p256' });
  const lose = async (...names: string[]): Promise<void> => {
    t.is((await cluster.run(['down'])).code, 0);
    for (const name of names) rmSync(cluster.at(`data/${name}`), { recursive: true });
  };
  t.is((await cluster.run(['up', '-d'])).code, 0);
  await rootClient(t, cluster).put('/kept', 'yes');

  await lose('m2');
  const replaced = await cluster.run(['member', 'replace', 'm2', '--yes']);
  t.is(replaced.code, 0, replaced.stderr);
  t.like(await cluster.run(['status']), { code: 0 });

  await lose('m2', 'm3');
  const asked = await cluster.run(['member', 'replace', 'm2', '--yes']);
  t.is(asked.code, 64);
  t.regex(
    asked.stderr,
    /these are left: m1\n {2}m1: revision \d+, log entry \d+ of term \d+\n {2}m2: .*\n {2}m3: [\s\S]*writes that had not reached m1[\s\S]*\nerror: .*\nhint: quorate member replace m2 --yes --force-new-cluster --dir \S+;/m,
  );
  const begun = await cluster.run(['member', 'replace', 'm2', '--yes', '--force-new-cluster']);
  t.is(begun.code, 0, begun.stderr);
  t.deepEqual(await votersOf(cluster), ['m1', 'm2', 'm3']);
  t.is(Buffer.from((await rootClient(t, cluster).get('/kept'))?.value ?? []).toString(), 'yes');
});

// The database of etcd 3.5.16 keeps a promoted member as a learner.
requires('etcd-3.5').serial('members that joined in one recovery count as voters in the next', async (t) => {
  const [bin, cluster] = [
    temporaryFolder(t),
    await appliedCluster(t, { engine: 'etcd', count: 2, keyType: 'ecdsa-p256' }),
  ];
  symlinkSync(await which('etcd-3.5'), join(bin, 'etcd'));
  // The final checks have to find this etcd too.
  process.env.PATH = `${bin}:${process.env.PATH}`;
  allowDoctorErrors(t, 'version-flawed');
  await nameEtcd(cluster.dir, flawedEtcd(join(bin, 'etcd')));
  await recordPlan(cluster.dir);
  const run = (...args: string[]) => cluster.run(args);
  t.like(await run('up', '-d'), { code: 0 });
  for (const [lost, survivor] of [
    ['m2', 'm1'],
    ['m2', 'm1'],
    ['m1', 'm2'],
  ]) {
    await run('down');
    rmSync(cluster.at(`data/${lost}`), { recursive: true });
    t.regex((await run('recover', '--dry-run')).stderr, new RegExp(`had not reached ${survivor}`));
    t.is((await run('recover', '--yes')).code, 0);
  }
});
