import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { withUser, withUserFields } from '../../../../wizard/plan/edit-text.ts';
import { startStore, storeIn } from '../../../interop/application-stores.ts';
import { startHandMade } from '../../../lifecycle/adopted/hand-made.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { runHere } from '../../../support/quorate.ts';
import { requires } from '../../../support/required-tools.ts';

const { serial } = requires('etcd', 'etcdctl', 'openssl');

const settingsPath = (dir: string, user: string): string => join(dir, 'users', user, 'patroni-etcd.yml');
const namespaceOf = (dir: string, user: string): unknown =>
  parse(readFileSync(settingsPath(dir, user), 'utf8')).namespace;

function editPlan(dir: string, edit: (text: string) => string): void {
  const path = join(dir, 'quorate.yaml');
  writeFileSync(path, edit(readFileSync(path, 'utf8')));
}

serial("only an edit of its field changes an application's prefix", async (t) => {
  const { dir, run } = await startStore(t, 'included');
  const setPrefix = (prefix?: string): void => editPlan(dir, (text) => withUserFields(text, 'pg', { prefix }));
  const added = await run('user add pg --for patroni --readwrite /db/');
  await run('user grant pg --readwrite /db/shop/');
  t.notRegex(await run('user revoke pg --readwrite /db/'), /its prefix/);
  t.is(namespaceOf(dir, 'pg'), '/db/');
  t.regex(added, /sets Patroni's namespace to \/db\/;/);
  rmSync(settingsPath(dir, 'pg'));
  t.regex(await run('user add pg --for patroni'), /verified/);
  t.is(namespaceOf(dir, 'pg'), '/db/');

  // As in an older revision of the plan.
  setPrefix();
  await run('user grant pg root');
  await run('apply --yes');
  t.is(namespaceOf(dir, 'pg'), '/db/');
  await run('user revoke pg root');
  rmSync(settingsPath(dir, 'pg'));
  t.regex(await run('apply --yes', 1), /can't determine the prefix.*prefix: VALUE/s);
  setPrefix('/db');
  await run('apply --yes');

  setPrefix('/other/');
  await run('user passwd pg');
  await run('user grant pg --readwrite /other/');
  t.regex(
    await run('user revoke pg --readwrite /db/shop/'),
    /warning: Patroni has to read and write its prefix \/db\//,
  );
  t.is(namespaceOf(dir, 'pg'), '/db/');
  t.regex(await run('doctor'), /user pg.*its prefix \/db\/.*user grant pg --readwrite \/db\//s);
  t.regex(await run('plan --offline', 2), /changes from \/db\/ to \/other\//);
  t.regex(await run('apply --yes'), /changes from \/db\/ to \/other\/.*replace the copies/s);
  t.is(namespaceOf(dir, 'pg'), '/other/');
  t.notRegex(await run('doctor'), /its prefix/);
});

serial("an adopted user's prefix comes from its keys, or from the administrator", async (t) => {
  const etcd = await startHandMade(t, { auth: 'certificate' });
  for (const name of ['shop', 'empty'])
    for (const line of [
      `role add ${name}`,
      `role grant-permission ${name} --prefix readwrite /db/${name}/`,
      `user add ${name}:old-password`,
      `user grant-role ${name} ${name}`,
    ])
      await etcd.etcdctl(line.split(' '));
  for (const key of ['/db/shop/initialize', '/db/citus/0/initialize']) await etcd.etcdctl(['put', key, '1']);
  const { dir, run } = storeIn(t, join(temporaryFolder(t), 'quorate'));
  const { args, environment } = etcd.adoption();
  await runHere([...args, '--dir', dir], 0, environment);

  t.regex(await run('user add shop --for patroni --password'), /sets Patroni's namespace to \/db\/;/);
  await run('user add successor --for patroni --readwrite /db/shop/');

  const addEmpty = 'user add empty --for patroni --password';
  t.regex(await run(addEmpty, 1), /add "prefix: VALUE" to the user empty/);
  editPlan(dir, (text) => withUserFields(text, 'empty', { prefix: '/db/' }));
  await run('apply --yes');
  await run(addEmpty);

  const addCitus = 'user add citus --for patroni --readwrite /db/citus/';
  const [entry = ''] = /\{.*\}/.exec(await run(addCitus, 1)) ?? [];
  editPlan(dir, (text) => withUser(text, { roles: [], ...parse(entry.replace('VALUE', '/db/')) }));
  await run('apply --yes');
  await run(`${addCitus} --password`);
  for (const name of ['shop', 'successor', 'empty', 'citus']) t.is(namespaceOf(dir, name), '/db/', name);
});

const keysElsewhere = [
  { application: 'patroni', key: '/db/shop/initialize', option: '--readwrite /db/', usual: '--readwrite /service/' },
  { application: 'coredns', key: '/dns/org/example/www', option: '--read /dns/', usual: '--read /skydns/' },
  { application: 'traefik', key: 'edge/http/routers/web/rule', option: '--read edge', usual: '--read traefik' },
  {
    application: 'kubernetes',
    key: '/k8s/apiregistration.k8s.io/apiservices/v1.',
    option: '--readwrite /k8s/',
    usual: '--readwrite /registry/',
  },
];

serial('an adopted etcd gives no application an empty prefix while its keys are elsewhere', async (t) => {
  const etcd = await startHandMade(t, { auth: 'certificate' });
  const { dir, run } = storeIn(t, join(temporaryFolder(t), 'quorate'));
  const { args, environment } = etcd.adoption();
  await runHere([...args, '--dir', dir], 0, environment);
  for (const key of ['/app/config', '/flat']) await etcd.etcdctl(['put', key, '{"size":1}']);

  for (const { application, key, option, usual } of keysElsewhere) {
    await run(`user add ${application}-first --for ${application}`);
    await etcd.etcdctl(['put', key, application === 'coredns' ? '{"ttl":60,"host":"192.0.2.1"}' : '1']);
    const refusal = await run(`user add ${application}-second --for ${application}`, 1);
    t.true(refusal.includes(`give the user ${option}; for a new installation, ${usual}`), refusal);
    await run(`user add ${application}-second --for ${application} ${option}`);
    await run(`user add ${application}-new --for ${application} ${usual}`);
  }
  t.is(namespaceOf(dir, 'patroni-second'), '/db/');
  t.is(namespaceOf(dir, 'patroni-new'), undefined, "Patroni's default");
  t.regex(await run('user add admin --for patroni --role root', 1), /can't determine the prefix/);

  await etcd.etcdctl(['put', '/service/other/initialize', '1']);
  await run('user add other --for patroni');
  t.is(namespaceOf(dir, 'other'), undefined);
});
