import { join } from 'node:path';
import test from 'ava';
import { readWorkspace, runAs } from '../../../../wizard/library/session.ts';
import { findPresentAccess } from '../../../../wizard/operations/restore/present-access.ts';
import { withPresentData } from '../../../../wizard/operations/restore/present-data.ts';
import { bothEngines } from '../../../support/engines.ts';
import { asUser, etcdctlFor, isAllowed } from '../../../support/etcdctl.ts';
import { rootClient } from '../../../support/local-cluster.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';
import { until } from '../../../support/wait.ts';
import { undoLine } from './undo.ts';

for (const engine of bothEngines)
  requires('etcd', 'etcdctl').test(
    `a restore takes the access of stopped data, and can be undone: ${engine}`,
    async (t) => {
      const { cluster, runOk } = await prepared(t, { engine, count: engine === 'etcd' ? 1 : 3 });
      const root = etcdctlFor(asUser(cluster, 'root'));
      const signsIn = (login: string) => isAllowed({ ...asUser(cluster, 'app'), login }, 'get', '/pay/');
      const file = join(cluster.dir, 'before.db');
      await runOk('up -d');
      await runOk('user add ann --role writer');
      for (const name of ['gone', 'tool']) {
        await root('user', 'add', `${name}:leaked`);
        await root('user', 'grant-role', name, 'root');
      }
      await root('put', '/app/a', 'saved');
      await runOk(`snapshot save ${file}`);
      await root('put', '/app/a', 'later');
      for (const name of ['gone', 'tool']) await root('user', 'delete', name);
      await root('user', 'add', 'tool:new');
      await root('user', 'grant-role', 'tool', 'root');
      await root('user', 'revoke-role', 'app', 'writer');
      await runOk('down');
      cluster.writePlan((text) => text.replace('/app/', '/app/a'));
      await runOk('apply');

      const said = await runOk(`snapshot restore ${file} --yes`);
      t.is(await root('get', '/app/a'), '/app/a\nsaved\n');
      t.deepEqual(await Promise.all(['gone:leaked', 'tool:leaked', 'tool:new'].map(signsIn)), [false, false, true]);
      t.false(await isAllowed(asUser(cluster, 'app'), 'get', '/app/a'));
      t.true(await isAllowed(asUser(cluster, 'ann'), 'get', '/app/a'));
      t.false(await isAllowed(asUser(cluster, 'ann'), 'get', '/app/b'), 'withdrawn while the cluster was stopped');

      await runOk(undoLine(said));
      t.is(await root('get', '/app/a'), '/app/a\nlater\n');
    },
  );

test('a member without a leader may have missed a withdrawal, so its access is corrected from DIR', async (t) => {
  const { cluster, runOk } = await prepared(t, { count: 2 });
  const file = cluster.at('before.db');
  await runOk('up -d');
  await runOk(`snapshot save ${file}`);
  await cluster.kill('m2');
  cluster.writePlan((text) => text.replace('roles: [writer]', 'roles: []'));
  await recordPlan(cluster.dir);
  const [{ clientPort } = { clientPort: 0 }] = cluster.members;
  const client = rootClient(t, cluster);
  await until('m1 has no leader', async () => (await client.status(`https://127.0.0.1:${clientPort}`)).leader === 0n);

  const { replacement } = await runAs('status', { dir: cluster.dir }, {}, async (session) => {
    const workspace = await readWorkspace(session);
    const sources = { serving: workspace.plan.members, findDisks: async () => [] };
    return withPresentData(workspace, sources, (present) => {
      t.truthy(present);
      return findPresentAccess(workspace, file, present, { origin: 'own', keepsUsers: false, isKubernetes: false });
    });
  });
  t.deepEqual(replacement.users.find(({ name }) => name === 'app')?.roles, []);
  await runOk('down');
});
