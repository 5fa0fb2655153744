// table.long.test.ts has all commands and credentials.

import { readFileSync, writeFileSync } from 'node:fs';
import { withGrants } from '../../../../wizard/plan/edit-text.ts';
import { appliedCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { runOk } from '../../portal/kits.ts';
import { TestClients } from './clients.ts';

requires('etcd', 'etcdctl').test('on etcd, a revocation succeeds only once its open watch has ended', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  const run = (line: string) => cluster.run(line.split(' '));
  const clients = new TestClients(t, cluster);
  await runOk(t, cluster, 'up', '--detach');
  await runOk(t, cluster, 'user', 'add', 'ann', 'bob', 'eve', '--role', 'writer');
  const pid = cluster.pid('m1');
  await runOk(t, cluster, 'user', 'revoke', 'eve', 'writer');
  t.is(cluster.pid('m1'), pid, 'without any watch, nothing restarts');

  const receives = await clients.watch({ name: 'ann', folder: cluster.at('users/ann') });
  t.like(await run('plan'), { code: 0 }, 'the member had no watch when eve lost her role');
  const unconfirmed = await run('user revoke ann writer');
  t.is(unconfirmed.code, 2);
  t.regex(unconfirmed.stderr, /ann.* etcd keeps serving watches .*not confirmed\nhint: .*quorate restart/);
  await runOk(t, cluster, 'user', 'revoke', 'bob', 'writer', '--no-restart');
  t.true(await receives());
  t.like(await run('plan'), { code: 2 });
  t.like(await run('plan --no-restart'), { code: 0 });
  t.like(await run('apply'), { code: 2 });
  t.regex(
    (await run('apply --yes --no-restart --set max-txn-ops=200')).stderr,
    /--no-restart is for changes of access/,
  );
  t.is(cluster.pid('m1'), pid);

  t.regex(
    await runOk(t, cluster, 'apply', '--yes'),
    /restarted the members, which closed the connections of ann, bob\n/,
  );
  t.false(await receives());
  const restarted = cluster.pid('m1');
  await runOk(t, cluster, 'apply', '--yes');
  t.is(cluster.pid('m1'), restarted);
});

requires('etcd', 'etcdctl').test('on etcd, no other way to end access succeeds with an open watch', async (t) => {
  const cluster = await appliedCluster(t, { engine: 'etcd', keyType: 'ecdsa-p256' });
  const run = (line: string) => cluster.run(line.split(' '));
  const clients = new TestClients(t, cluster);
  await runOk(t, cluster, 'up', '--detach');
  await runOk(t, cluster, 'user', 'add', 'ann', '--role', 'writer');
  const receives = await clients.watch({ name: 'ann', folder: cluster.at('users/ann') });

  const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  cluster.writePlan((text) => withGrants(text, { name: 'ann', roles: [] }));
  const restart = /watches of ann\W+need a restart of the members/;
  t.regex((await run('plan')).stdout, restart);
  t.regex((await run(`plan --base ${cluster.at('applied.yaml')}`)).stdout, restart);
  cluster.writePlan(() => plan);

  const file = cluster.at('../access.yaml');
  writeFileSync(file, withGrants((await run('access export')).stdout, { name: 'ann', roles: [] }));
  const root = cluster.at('users/root');
  const tls = `--cacert ${root}/ca.crt --cert ${root}/root.crt --key ${root}/root.key`;
  const applyFile = `access apply --file ${file} --endpoints localhost:${cluster.members[0]?.clientPort} ${tls}`;
  for (const time of ['first', 'again']) {
    const foreign = await run(applyFile);
    t.is(foreign.code, 2, `${time}: ${foreign.stderr}`);
    t.regex(foreign.stderr, /ann lost .* etcd keeps serving watches .*; restart m1 /);
  }
  t.like(await run(`${applyFile} --no-restart`), { code: 0 });
  t.true(await receives());

  const own = await run('cert revoke m1 --reason key-compromise --yes');
  t.is(own.code, 2, own.stderr);
  t.regex(own.stderr, /a certificate of m1 was revoked.*: quorate cert renew --new-key m1/);
  await runOk(t, cluster, 'cert', 'renew', '--new-key', 'm1', '--yes');
  t.regex(await runOk(t, cluster, 'apply', '--yes'), /closed the connections of .*m1/);
  await runOk(t, cluster, 'plan');
});
