import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { testEngine } from '../../../support/engines.ts';
import { isAllowed } from '../../../support/etcdctl.ts';
import { plannedCluster, rootClient, type TestCluster } from '../../../support/local-cluster.ts';
import { requires } from '../../../support/required-tools.ts';
import { inKit } from '../../../support/shell.ts';
import { eventually } from '../../../support/wait.ts';
import { fails, jsonOf, runOk, snapshotOf } from '../../portal/kits.ts';

const engine = testEngine();

const allows = ({ at }: TestCluster, user: string, command: string): Promise<boolean> =>
  isAllowed({ kit: { folder: at(`users/${user}`), name: user } }, ...command.split(' '));

const { test } = requires('etcdctl', ...(engine === 'etcd' ? ['etcd'] : []));

test(`${engine}: roles are changed in plan and store together, and nothing else is`, async (t) => {
  const cluster = await plannedCluster(t, { engine });
  await runOk(t, cluster, 'apply');
  await runOk(t, cluster, 'up', '--detach');
  const { auth } = rootClient(t, cluster);
  await runOk(t, cluster, 'role', 'add', 'shop', '--readwrite', '/shop/', '--read', '/config/');
  await runOk(t, cluster, 'user', 'grant', 'app', 'shop');
  t.true(await allows(cluster, 'app', 'put /shop/a 1'));
  t.false(await allows(cluster, 'app', 'put /config/a 1'));
  t.is((await cluster.run(['plan'])).code, 0);

  // As in an incident. Commands about another role leave it so.
  await auth.userRevokeRole('app', 'writer');
  await runOk(t, cluster, 'role', 'grant', 'shop', '--write', '/config/');
  await runOk(t, cluster, 'role', 'revoke', 'shop', '--write', '/shop/');
  await runOk(t, cluster, 'user', 'grant', 'app', 'shop');
  t.deepEqual(await auth.userGet('app'), ['shop']);
  t.true(await allows(cluster, 'app', 'put /config/a 1'));
  t.true(await allows(cluster, 'app', 'get /shop/a'));
  t.false(await allows(cluster, 'app', 'put /shop/a 1'));
  t.like((await jsonOf(t, cluster, 'role', 'list')).roles?.at(-1), {
    permissions: ['readwrite prefix /config/', 'read prefix /shop/'],
    users: ['app'],
    store: 'up to date',
  });

  const plan = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  const mistakes = {
    'role revoke shop --read /shop/secret/': /would still have read prefix \/shop\//,
    'role revoke shop --read /shop':
      /would still have read prefix \/shop\/.*\nhint: a permission is revoked only by its exact prefix/,
    'user add dba --role read-only': /quorate role add read-only --preset read-only/,
    'role add shop --read /other/': /already has the role shop/,
    'role add root --read /a/': /root is built in/,
    'role add all --read /app/*': /no wildcards\nhint: .*--read \/app\/\n/,
    'role add dns --preset cordns': /did you mean coredns/,
    'role remove shop': /1 user has the role shop: app; nothing was changed\nhint: .*quorate user revoke NAME shop/,
    'user grant app shpo': /did you mean shop/,
    'user grant ap shop': /did you mean app/,
    'user grant app shop --until 2020-01-01': /in the past/,
    'user grant app shop --until 2099-02-30': /not a date/,
    'user revoke root root': /root always has all permissions/,
  };
  for (const [line, message] of Object.entries(mistakes)) t.regex(await fails(t, cluster, ...line.split(' ')), message);
  t.is(readFileSync(cluster.at('quorate.yaml'), 'utf8'), plan);

  await runOk(t, cluster, 'role', 'grant', 'shop', '--readwrite', '/config/eu/');
  t.regex(
    await runOk(t, cluster, 'role', 'revoke', 'shop', '--readwrite', '/config/'),
    /keeps what was granted separately: readwrite prefix \/config\/eu\//,
  );
  t.true(await allows(cluster, 'app', 'put /config/eu/a 1'));
  t.false(await allows(cluster, 'app', 'get /config/a'));
  // As after an interruption: only the store has the wider permission.
  t.true(await allows(cluster, 'root', 'role grant-permission shop readwrite /config/ --prefix'));
  await runOk(t, cluster, 'role', 'revoke', 'shop', '--readwrite', '/config/');
  t.false(await allows(cluster, 'app', 'get /config/a'));

  await runOk(t, cluster, 'user', 'revoke', 'app', 'shop');
  await runOk(t, cluster, 'role', 'remove', 'shop');
  t.false((await auth.roleList()).includes('shop'));
  await runOk(t, cluster, 'down');
  t.regex(
    await fails(t, cluster, 'role', 'add', 'all', '--preset', 'read-only'),
    /does not respond.*nothing was changed/,
  );
  await runOk(t, cluster, 'up', '--detach');
  await runOk(t, cluster, 'role', 'add', 'all', '--preset', 'read-only');
  await runOk(t, cluster, 'user', 'grant', 'app', 'all');
  t.regex((await cluster.run(['access', 'matrix'])).stdout, /^ {2}read every key\n {2}write prefix \/app\/$/m);
});

test(`${engine}: a grant ends at its date and stays ended, and the history survives a restore`, async (t) => {
  const cluster = await plannedCluster(t, { engine });
  await runOk(t, cluster, 'apply');
  await runOk(t, cluster, 'up', '--detach');
  const rolesOf = (user: string) => rootClient(t, cluster).auth.userGet(user);
  await runOk(t, cluster, 'user', 'add', 'ann', '--role', 'writer');
  await runOk(t, cluster, 'user', 'grant', 'ann', 'root', '--until', '1h');
  const restore = await snapshotOf(t, cluster);
  const { until } = await jsonOf<{ until: string }>(t, cluster, 'user', 'grant', 'ann', 'root', '--until', '8s');
  await rootClient(t, cluster).auth.userGrantRole('app', 'root');
  await eventually('the grant is over', () => Date.now() > Date.parse(until) || undefined);
  t.regex((await cluster.run(['upkeep'])).stdout, /revoked role root from user ann: its end date has passed/);
  t.deepEqual(await rolesOf('ann'), ['writer']);
  await restore();
  t.deepEqual(await rolesOf('ann'), ['writer']);
  await runOk(t, cluster, 'user', 'remove', 'ann', '--yes');

  const { grants = [] } = await jsonOf(t, cluster, 'access', 'history');
  const me = grants[0]?.grantedBy;
  t.not(me, 'unknown');
  t.deepEqual(
    grants.map(({ user, role, source, grantedBy, endedBy }) => [user, role, source, grantedBy, endedBy]).sort(),
    [
      ['ann', 'root', 'plan', me, me],
      ['ann', 'root', 'plan', me, 'end date'],
      ['ann', 'writer', 'plan', me, me],
      ['app', 'root', 'store', 'unknown', me],
      ['app', 'writer', 'plan', me, undefined],
      ['root', 'root', 'plan', me, undefined],
    ].sort(),
  );
  const at = (time: string) => jsonOf(t, cluster, 'access', 'history', '--user', 'ann', '--at', time);
  t.is((await at(new Date(Date.parse(until) - 1).toISOString())).grants?.length, 2);
  t.deepEqual((await at('2020-01-01')).grants, []);
  t.regex(
    (await cluster.run(['access', 'history', '--csv'])).stdout,
    /^user,role,from,to,until,grantedBy,endedBy,source,reason\r\n/,
  );

  appendFileSync(cluster.at('history.jsonl'), '{"id":\n');
  t.regex(await fails(t, cluster, 'access', 'history'), /history\.jsonl is damaged in line \d+/);
  // As in a DIR of the previous release.
  rmSync(cluster.at('history.jsonl'));
  await runOk(t, cluster, 'apply');
  t.like((await jsonOf(t, cluster, 'access', 'history', '--user', 'app')).grants, [
    { role: 'writer', grantedBy: 'unknown' },
  ]);
});

requires('etcdctl', 'curl').test('members report rejected requests with user and keys, to root only', async (t) => {
  const cluster = await plannedCluster(t);
  await runOk(t, cluster, 'apply');
  await runOk(t, cluster, 'up', '--detach');
  for (const command of ['get --prefix traefik', 'get --prefix traefik', 'put /other secret', 'watch /one'])
    t.false(await allows(cluster, 'app', command));
  t.true(await allows(cluster, 'app', 'put /app/a 1'));
  t.like((await jsonOf(t, cluster, 'access', 'denied', '--user', 'app')).requests, [
    { method: '/etcdserverpb.KV/Range', keys: ['prefix traefik'], count: 2 },
    { method: '/etcdserverpb.KV/Put', keys: ['key /other'], count: 1 },
    { method: '/etcdserverpb.Watch/Watch', keys: ['key /one'] },
  ]);
  t.regex((await cluster.run(['access', 'denied'])).stdout, / 2 +app +Range +prefix traefik +permission denied\n/);
  const page = (user: string) =>
    inKit(
      cluster.at(`users/${user}`),
      user,
      `curl -s --cacert ca.crt --cert ${user}.crt --key ${user}.key $ETCDCTL_ENDPOINTS/quorate/denied`,
    );
  t.regex((await page('app')).stdout, /^this needs a certificate with the role root/);
  t.notRegex((await page('root')).stdout, /secret/);
});
