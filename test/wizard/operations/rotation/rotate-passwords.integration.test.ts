import { readFileSync } from 'node:fs';
import { canWrite, copyKit, exits } from '../../../support/kit-copies.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';

requires('etcdctl').test('--new-keys replaces leaked passwords at --finish, once Patroni is paused', async (t) => {
  const cluster = await appliedCluster(t);
  const run = async (code: number, line: string) => (await exits(t, cluster, code, ...line.split(' '))).stderr;
  const login = (user: string) =>
    `${user}:${readFileSync(cluster.at(`users/${user}/${user}.password`), 'utf8').trim()}`;
  const signsIn = (given: string) => canWrite(cluster, copyKit(cluster, 'app'), given);
  await run(0, 'up -d');
  await run(0, 'user add ann bob --role writer --password');
  await run(0, 'user add pg --for patroni --readwrite /db/shop/');
  const [ann, bob] = [login('ann'), login('bob')];
  await run(0, 'cert rotate-ca --new-keys');
  t.true(await signsIn(ann));
  await run(0, 'user passwd bob');
  const bobSent = login('bob');

  const put = (key: string, value: string) => run(0, `kv put --as root /db/${key} ${value}`);
  // Another user's cluster, and one of pg's.
  for (const scope of ['other', 'shop'])
    for (const key of ['initialize', 'leader']) await put(`${scope}/${key}`, 'one');
  for (const key of ['config', 'members/one']) {
    t.regex(await run(1, 'cert rotate-ca --finish --yes'), /not paused in \/db\/shop\/, so .*nothing was changed/);
    await put(`shop/${key}`, '{"pause":true}');
  }
  t.regex(await run(0, 'cert rotate-ca --finish --yes'), /patronictl resume/);
  t.deepEqual(await Promise.all([ann, bob, login('ann'), bobSent].map(signsIn)), [false, false, true, true]);
  t.true(readFileSync(cluster.at('users/pg/patroni-etcd.yml'), 'utf8').includes(login('pg').slice('pg:'.length)));
});
