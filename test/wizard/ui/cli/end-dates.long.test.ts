// On an etcd where nothing runs at an end date, the certificate ends then, and every route refuses what it can't express.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { openCluster } from '../../../../wizard/index.ts';
import { stopBackgroundPortal } from '../../../../wizard/operations/portal/background.ts';
import { withUserFields } from '../../../../wizard/plan/edit-text.ts';
import { etcdctlFor, isAllowed, kitIn } from '../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../support/folders.ts';
import { handMadeEtcd } from '../../../support/hand-made-etcd.ts';
import { freePort } from '../../../support/ports.ts';
import { prepared } from '../../../support/prepared-cluster.ts';
import { execute } from '../../../support/programs.ts';
import { runHere } from '../../../support/quorate.ts';
import { recordPlan } from '../../../support/record.ts';
import { requires } from '../../../support/required-tools.ts';

const { serial: test } = requires('etcd', 'etcdctl', 'openssl');

const until = '2099-01-31';
/** A last day that comes before a certificate's usual expiry. */
const day = new Date(Date.now() + 40 * 86_400_000).toISOString().slice(0, 10);
const datedEntry = (name: string, more = ''): string =>
  `{ name: ${name}, roles: [root], until: { root: ${until} }${more} }`;

async function isRefused(t: ExecutionContext, words: readonly string[], reason: RegExp): Promise<void> {
  const { code, stdout, stderr } = await runHere(words);
  t.is(code, 1, `${words.join(' ')}: ${stdout}${stderr}`);
  t.regex(stdout + stderr, reason);
  t.regex(stdout + stderr, /quorate portal/);
}

const withoutEnforcer: Readonly<Record<string, string>> = {
  'systemd units without upkeep': '10.0.0.1 --files-only --set upkeep.onHosts=false',
  'static pods': '10.0.0.1 --files-only --set cluster.run=static-pod',
  'a StatefulSet': '--set cluster.run=statefulset',
};

for (const [title, options] of Object.entries(withoutEnforcer))
  test(`init for etcd with ${title} ends the certificate at the date, and refuses a password`, async (t) => {
    const dir = join(temporaryFolder(t), 'dir');
    const init = (more: string): string[] => [
      ...`init ${options} --engine etcd --yes --dir ${dir} --set`.split(' '),
      `access.users[ann]={ roles: [root], until: { root: ${day} }${more} }`,
    ];
    await isRefused(t, init(', password: true'), /a password does not expire/);
    t.like(await runHere(init('')), { code: 0 });
    const issue = ['cert', 'issue', 'client', 'ann', '--before-auth', '--dir', dir];
    const late = await runHere(issue, 50);
    t.is(late.code, 1);
    t.regex(late.stderr, /the access of ann has ended/);
    t.like(await runHere([...issue, '--days', '365']), { code: 0 });
    for (const certificate of ['users/ann/ann.crt', 'issued/client/ann.crt']) {
      const { stdout } = await execute('openssl', ['x509', '-noout', '-enddate', '-in', join(dir, certificate)]);
      t.is(Date.parse(stdout.replace('notAfter=', '')), Date.parse(`${day}T23:59:59Z`), certificate);
    }
  });

/** Adopts a running etcd with the role app, and returns functions that run commands on it. */
async function adoptedEtcd(t: ExecutionContext) {
  const etcd = await handMadeEtcd(t, { asks: true });
  const { folder, endpoints, asRoot, etcdctl } = etcd;
  for (const line of [
    'role add app',
    'role grant-permission app --prefix readwrite /app/',
    'user add root --no-password',
    'user grant-role root root',
    'auth enable',
  ])
    await etcdctl(...line.split(' '));
  const dir = join(folder, 'dir');
  const onDir = (line: string, ...more: string[]): string[] => [...line.split(' '), ...more, '--dir', dir];
  const runOk = async (line: string, ...more: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runHere(onDir(line, ...more));
    t.is(code, 0, `${line}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  const writes = (name: string) =>
    isAllowed({ endpoints, ...kitIn(join(dir, 'users', name), name) }, 'put', '/app/k', 'v');
  const adopt = async (...options: string[]): Promise<void> => {
    await runOk('adopt --endpoints', endpoints[0] ?? '', ...asRoot, ...options);
    await runOk('cert ca-import', join(folder, 'ca.crt'), join(folder, 'ca.key'));
  };
  return { ...etcd, dir, onDir, runOk, writes, adopt };
}

test('on an external etcd, access ends with the certificate, and what that cannot end is refused', async (t) => {
  const { folder, endpoints, asRoot, etcdctl, dir, onDir, runOk, writes, adopt } = await adoptedEtcd(t);
  await adopt('--external');
  await runOk('apply --yes');
  await runOk('user add old --role app');
  await runOk('user add ann --role app --until 30d');

  const [password, mixed, issued] = [/password does not expire/, /roles lasts longer/, /valid for longer/];
  for (const [line, reason] of [
    ['user add bob --role app --until 1d --password', password],
    ['user passwd ann', password],
    ['user grant old root --until 1d', mixed],
    ['user grant ann root --until never', mixed],
    ['user grant old app --until 1d', issued],
    ['user grant ann app --until 1d', issued],
  ] as const)
    await isRefused(t, onDir(line), reason);
  const library = await openCluster({ dir });
  await t.throwsAsync(library.grant('old', { read: ['/x/'], until: '1d' }), { message: mixed });
  const plan = join(dir, 'quorate.yaml');
  const applied = readFileSync(plan, 'utf8');
  writeFileSync(plan, applied.replace(/^( +)users:\n/m, `$&$1  - ${datedEntry('bob', ', password: true')}\n`));
  for (const line of ['plan', 'apply --yes', 'access apply', 'bootstrap']) await isRefused(t, onDir(line), password);
  writeFileSync(plan, applied);
  const file = join(folder, 'access.yaml');
  writeFileSync(file, `access: { users: [${datedEntry('bob')}] }`);
  await isRefused(t, onDir('access apply --file', file), /can't be enforced/);
  await isRefused(
    t,
    ['access', 'apply', '--file', file, '--endpoints', endpoints.join(), ...asRoot],
    /can't be enforced/,
  );
  t.is(await etcdctl('user', 'list'), 'ann\nold\nroot\n');

  await runOk('user add kim --role app --until 20s');
  const endsAt = Date.now() + 20_000;
  t.true(await writes('kim'));
  await runOk('cert renew kim');
  await delay(endsAt - Date.now());
  t.false(await writes('kim'));
  await runOk('user add next --role app');
  t.notRegex(await etcdctl('user', 'get', 'kim'), /app/);
  await runOk('upkeep');
  for (const line of ['apply --yes', 'plan', 'status', 'cert renew --check'])
    t.notRegex(await runOk(line), /^(warning|hint).*kim/m, line);
  t.notRegex((await runHere(onDir('doctor --json'))).stdout, /kim/);
  t.false(await writes('kim'));
  for (const end of ['1h', 'never']) {
    t.regex(await runOk(`user grant kim app --until ${end}`), /kim has a new certificate/);
    t.true(await writes('kim'));
  }
  await runOk('plan');

  // As an earlier release has left it.
  writeFileSync(plan, withUserFields(readFileSync(plan, 'utf8'), 'old', { until: { app: day } }));
  await recordPlan(dir);
  await runOk('apply --yes');
  await runOk('user add eve --role app');
  await isRefused(t, onDir('user grant old app --until 1d'), issued);
  t.regex(await runOk('status'), /the end date of old can't be enforced/);
});

test('status fails before a date while the portal that enforces it is down, and its hint starts it', async (t) => {
  const { dir, onDir, runOk, adopt } = await adoptedEtcd(t);
  await adopt('--external');
  await runOk(`apply --yes --set portal.host=127.0.0.1 --set portal.port=${await freePort()}`);
  t.teardown(() => stopBackgroundPortal(dir));
  await stopBackgroundPortal(dir);
  await runOk('status');
  await runOk('portal --detach');
  await runOk('user add kim --role app --until 1h');
  await stopBackgroundPortal(dir);
  const { code, stderr } = await runHere(onDir('status'));
  t.is(code, 1);
  t.regex(stderr, /does not respond, so the access of kim may not end\n.*quorate portal --detach/s);
  t.regex((await runHere(onDir('status'), 1)).stderr, /the end date of kim has passed/);
  await runOk('portal --detach');
  await runOk('status');
});

test('an end date is refused for local members that Quorate has not taken over', async (t) => {
  const { onDir, adopt } = await adoptedEtcd(t);
  await adopt();
  await runHere(onDir('apply --yes'));
  await isRefused(t, onDir('user add kim --role app --until 1d'), /Quorate does not run the members/);
});

test('the included store enforces the end dates of a file that is applied without DIR', async (t) => {
  const { cluster, runOk } = await prepared(t, {});
  await runOk('up -d');
  const file = cluster.at('../access.yaml');
  const { ca, cert, key } = kitIn(cluster.at('users/root'), 'root');
  const endpoints = [`https://127.0.0.1:${cluster.members[0]?.clientPort}`];
  const flags = ['--file', file, '--endpoints', endpoints.join(), '--cacert', ca, '--cert', cert, '--key', key];
  writeFileSync(file, 'access: { users: [{ name: ida, roles: [root] }] }');
  t.like(await runHere(['access', 'apply', ...flags]), { code: 0 });
  writeFileSync(file, `access: { users: [${datedEntry('ida')}] }`);
  for (const [verb, code] of [
    ['plan', 2],
    ['apply', 0],
    ['plan', 0],
  ] as const)
    t.like(await runHere(['access', verb, ...flags]), { code }, verb);
  await runOk('upkeep');
  t.regex(await etcdctlFor({ endpoints, ca, cert, key })('role', 'list'), /^quorate-until\/2099-02-01T.*\/ida\/root$/m);
});
