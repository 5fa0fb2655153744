import { testEngine } from '../../../support/engines.ts';
import { asUser, etcdctlFor } from '../../../support/etcdctl.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

const engine = testEngine('etcd');

requires('etcd', 'etcdctl').test(`${engine}: one command adds several members, or none after a mistake`, async (t) => {
  const { cluster, run, runOk } = await prepared(t, { engine, keyType: 'ecdsa-p256' });
  const voters = async (): Promise<number> =>
    (await etcdctlFor(asUser(cluster, 'root'))('member', 'list')).match(/, started, .*false$/gm)?.length ?? 0;
  await runOk('up -d');
  t.not((await run('member add m2 m3=not/an/address m4')).code, 0);
  t.is(await voters(), 1);
  const { members } = JSON.parse((await run('member add m2 m3 --json')).stdout);
  t.deepEqual(members, [
    { name: 'm2', state: 'voter' },
    { name: 'm3', state: 'voter' },
  ]);
  t.is(await voters(), 3);
});
