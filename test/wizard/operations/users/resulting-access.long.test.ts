import { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { withUser } from '../../../../wizard/plan/edit-text.ts';
import { testEngine } from '../../../support/engines.ts';
import { etcdctlAs } from '../../../support/etcdctl.ts';
import { appliedCluster, plannedCluster } from '../../../support/local-cluster.ts';
import { freePort } from '../../../support/ports.ts';
import { main, runHere } from '../../../support/quorate.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';
import { openPane } from '../../../support/tmux.ts';
import { fails, jsonOf, runOk } from '../../portal/kits.ts';

requires('etcdctl', 'tmux').test("a grant shows all of the user's access, and proposes their end date", async (t) => {
  const cluster = await appliedCluster(t);
  const run = (line: string) => runOk(t, cluster, ...line.split(' '));
  await run('up -d');
  const root = etcdctlAs(cluster, 'root');
  await root('role', 'add', 'con-writer');
  for (const attempt of ['first', 'repeated'])
    t.regex(
      await run('user add con --readwrite /pay/ --until 2099-03-31'),
      /Access +con-writer2: readwrite prefix \/pay\/; until 2099-03-31$/m,
      attempt,
    );
  t.is(await etcdctlAs(cluster, 'con')('put', '/pay/a', '1'), 'OK\n');
  t.regex(await run('access denied'), /^no request was rejected/);
  t.regex(await etcdctlAs(cluster, 'con')('lock', 'mylock', 'true'), /permission denied/);
  t.regex(await run('access denied'), /role grant ROLE --readwrite PREFIX/);
  t.regex((await cluster.run(['access', 'matrix'])).stdout, /^con \(con-writer2 until 2099-03-31\)$/m);

  t.regex(await run('user grant con writer'), /con gains readwrite prefix \/app\/ until 2099-03-31/);
  await run('user revoke con writer');
  t.regex(await run('user grant con writer --until never'), /con gains readwrite prefix \/app\/$/m);
  await run('user revoke con writer con-writer2');
  const pane = openPane(t, `${process.execPath} ${main} user grant con writer --dir ${cluster.dir}`);
  await pane.shows(/until 2099-03-31\. End this role then too\?/);
  pane.press('Enter');
  await pane.shows(/readwrite prefix \/app\/;? until 2099-03-31.*ended with 0/s);

  const [lease = ''] = /[0-9a-f]{16}/.exec(await root('lease', 'grant', '3000')) ?? [];
  await etcdctlAs(cluster, 'con')('put', '/app/leased', '1', `--lease=${lease}`);
  t.regex(await run('user grant con writer --until 2099-03-31T18:24:39Z'), /until 2099-03-31(?! \d)/);
  for (const line of ['user list', 'user show con', 'access matrix', 'access history'])
    t.regex((await cluster.run(line.split(' '))).stdout, /2099-03-31 18:24/, `scripts get the time from ${line}`);
  await run('user grant con writer --until 1d');
  const later = (line: string) => runHere([...line.split(' '), '--dir', cluster.dir], 2);
  for (const command of ['user list', 'apply --yes']) {
    await later(command);
    const refused = await later('user grant con con-writer2');
    t.is(refused.code, 1);
    t.regex(refused.stderr, /the access of con ended .*\nhint: add --until DATE, or --until never/);
  }
  t.regex((await later('user show con')).stdout, /the role writer ended \d{4}-/);
  t.like(await later('user grant con con-writer2 --until never'), { code: 0 });
  t.regex((await later('user remove con --yes')).stderr, /leases on keys .*\n.*\/app\/leased/);

  await root('user', 'add', 'alex', '--no-password');
  await root('user', 'grant-role', 'alex', 'root');
  for (const verb of [['user', 'add'], ['invite']])
    t.regex(
      await fails(t, cluster, ...verb, 'alex', '--role', 'writer'),
      /already has a user alex, with the roles root/,
    );
  const withoutAlex = readFileSync(cluster.at('quorate.yaml'), 'utf8');
  cluster.writePlan((text) => withUser(text, { name: 'alex', roles: ['writer'] }));
  t.regex(await fails(t, cluster, 'bootstrap'), /already has a user alex, with the roles root/);
  t.false(existsSync(cluster.at('users/alex')));
  cluster.writePlan(() => withoutAlex);
  t.regex(await run('user add alex --role writer root --long-lived'), / root: administrator of .*; no end date/);
  const expiryOf = (file: string) => new X509Certificate(readFileSync(cluster.at(`users/alex/${file}`))).validTo;
  t.is(expiryOf('alex.crt'), expiryOf('ca.crt'));
  t.regex(await fails(t, cluster, 'user', 'remove', 'Alex', '--yes'), /did you mean alex\?/);
  const port = await freePort();
  cluster.writePlan(
    (text) =>
      `${withUser(text, { name: 'ivy', roles: ['writer'], key: 'portal' })}portal: { host: localhost, port: ${port} }\n`,
  );
  await recordPlan(cluster.dir);
  t.regex(await fails(t, cluster, 'user', 'add', 'ivy', '--role', 'writer'), /ivy was invited/);
});

requires('etcd', 'etcdctl').test('the history tells who could access a key when, and who allowed it', async (t) => {
  const cluster = await plannedCluster(t, { engine: testEngine() });
  const run = (line: string) => runOk(t, cluster, ...line.split(' '));
  await run('apply');
  await run('up -d');
  const me = userInfo().username;
  const applyEdit = (from: string, to: string, line: string) => () => {
    cluster.writePlan((text) => text.replace(from, to));
    return run(line);
  };
  const grantDirectly = async () => {
    await etcdctlAs(cluster, 'root')('role', 'grant-permission', 'writer', 'write', '/päy/a');
    const unnoticed = new Date().toISOString();
    t.regex(await run('access history --at today'), /the history lacks changes in the store to writer; quorate upkeep/);
    await run('upkeep');
    t.regex(await run(`access history --key /päy/a --at ${unnoticed}`), /app may have had more access then/);
    t.regex(await run('access history --key /päy/a'), /^a change by "unknown" has the time at which it was detected/);
  };
  const steps: readonly (readonly [() => Promise<unknown>, ...expected: string[]])[] = [
    [() => run('role grant writer --readwrite /päy/'), `app readwrite ${me}`],
    [() => run('role revoke writer --write /päy/'), `app read ${me}`],
    [applyEdit('/päy/', '/other/', 'access apply')],
    [grantDirectly, 'app write unknown'],
    [applyEdit('/other/', '/pä', 'apply --live --yes'), `app read ${me}`],
    [() => run('user add bob --write /päy/'), `app read ${me}`, `bob write ${me}`],
    [applyEdit('name: app,', 'name: cy,', 'apply --yes'), `bob write ${me}`, `cy read ${me}`],
  ];
  const expectations = new Map<string, string[]>([[new Date().toISOString(), []]]);
  for (const [step, ...expected] of steps) {
    // Events have the time at which their command began, to the millisecond.
    await delay(2);
    await step();
    expectations.set(new Date().toISOString(), expected);
  }
  const history = async (...options: string[]): Promise<string[]> => {
    const { grants = [] } = await jsonOf(t, cluster, 'access', 'history', '--key', '/päy/a', ...options);
    return grants.flatMap(({ user, access, allowedBy }) => (user === 'root' ? [] : `${user} ${access} ${allowedBy}`));
  };
  for (const [at, expected] of expectations) t.deepEqual(await history('--at', at), expected);
  t.deepEqual(await history('--user', 'bob'), [`bob write ${me}`]);

  await run('cert revoke bob --reason key-compromise --yes');
  const { stdout } = await cluster.run(['access', 'history', '--events', '--csv']);
  t.regex(stdout, new RegExp(`,bob,certificate-revoked,,,${me},,,,key-compromise,[0-9a-f]{32},`));
  t.regex(stdout, new RegExp(`,role-changed,bob-writer,,${me},+write prefix /päy/`));
  t.regex(stdout, new RegExp(`,app,removed,,,${me},`));

  // As in the history of an earlier release.
  const file = cluster.at('history.jsonl');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^.*role-changed.*\n/gm, ''));
  await run('apply --yes');
  t.deepEqual(await history('--user', 'bob'), ['bob unknown undefined', 'bob write unknown']);
});
