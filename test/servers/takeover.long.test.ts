import { appendFile, cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { quoteShell } from '#templates';
import { findInPath } from '../../wizard/util/find-in-path.ts';
import { binaryOf, withVersions } from '../support/etcd-releases.ts';
import { showsNoAccess } from '../support/etcdctl.ts';
import { allowDoctorErrors } from '../support/final-checks/index.ts';
import { temporaryFolder } from '../support/folders.ts';
import { OpensslCa } from '../support/openssl-ca.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { etcdPath } from '../support/required-tools.ts';
import { openPane } from '../support/tmux.ts';
import { readPlan } from '../wizard/decisions/fixtures.ts';
import { eventually } from './node.ts';
import { adminIn, withCommandHost } from './quorate.ts';
import type { Server } from './servers.ts';
import { bootServers, onServersWith } from './servers.ts';
import { refused, stateOf } from './site.ts';
import type { TakeoverCase } from './takeover-cases.ts';
import { clients, quickStart, quickStartUnit, secondAddress, takeoverCases, unitPath } from './takeover-cases.ts';

const { serial } = withVersions(['3.4'], onServersWith('etcdctl', 'openssl', 'curl', 'tmux'));

/** Starts the cluster, adopts it, and imports its CA. The CRL is only on the hosts. */
async function adoptOnServers(
  t: ExecutionContext,
  { count, etcd, files }: Pick<TakeoverCase, 'count' | 'etcd' | 'files'>,
) {
  allowDoctorErrors(t, 'auth-off');
  const booted = count === 1 ? await bootServers(t, 1) : await bootServers(t, 3);
  const { servers } = booted;
  const [first] = servers;
  const folder = temporaryFolder(t);
  const [ca, other] = [new OpensslCa(join(folder, 'ca')), new OpensslCa(join(folder, 'other'), 'other-ca')];
  const names = servers.map(({ name, address }) => `DNS:${name},IP:${address}`).join(',');
  ca.issue('server', { names: `${names},IP:${secondAddress},IP:127.0.0.1` });
  for (const name of ['admin', 'app', 'revoked']) ca.issue(name);
  other.issue('stranger');
  ca.revoke('revoked', other.path('revoked.pem'));
  await execute('openssl', 'crl -in revoked.pem -outform DER -out revoked.crl'.split(' '), { cwd: other.folder });
  await writeFile(other.path('both.crt'), await Promise.all([ca, other].map((each) => readFile(each.path('ca.crt')))));
  await first.run(`ip address add ${secondAddress}/16 dev host0`);
  const cluster = servers.map(({ name, address }) => `${name}=https://${address}:2380`).join(',');
  for (const server of servers) {
    for (const each of [other, ca]) await cp(each.folder, join(server.disk, 'etc/etcd'), { recursive: true });
    await cp(etcd === undefined ? etcdPath : binaryOf(etcd), join(server.disk, 'usr/local/bin/etcd'));
    for (const [path, text] of Object.entries(files(server, cluster))) {
      await mkdir(dirname(join(server.disk, path)), { recursive: true });
      await writeFile(join(server.disk, path), text);
    }
    await server.run('systemctl daemon-reload; systemctl start etcd');
  }
  await cp((await findInPath('etcdctl')) ?? '', join(first.disk, 'etc/etcd/etcdctl'));
  await eventually(() => first.run(`cd /etc/etcd; ${clients.app.replace('/app/a b', '/kept yes')}`), 60);
  const admin = await adminIn(t, withCommandHost(t, booted));
  const adopted = await admin.quorate('adopt', '--endpoints', `https://${first.address}:2379`, ...ca.options('admin'));
  t.is(adopted.code, 2, adopted.stderr);
  await admin.runOk('cert', 'ca-import', ca.path('ca.crt'), ca.path('ca.key'));
  return { admin, booted, first, readPlan: () => readFile(join(admin.dir, 'quorate.yaml'), 'utf8') };
}

const curlTimedOut = 28;

/** @throws after a timeout, which shows neither that the client works nor that it is refused */
async function works(server: Server, line: string): Promise<boolean> {
  const log = await server.run(`cd /etc/etcd; ETCDCTL_DEBUG=true ${line} 2>&1 >/dev/null || echo "exit $?"`);
  const [, code] = /^exit (\d+)$/m.exec(log) ?? [];
  if (code === undefined) return true;
  if (line.startsWith('curl') ? Number(code) !== curlTimedOut : showsNoAccess(log)) return false;
  throw new Error(`${line} is neither allowed nor refused: ${log}`);
}

async function workingClients(server: Server): Promise<string[]> {
  const attempts = Object.entries(clients).map(async ([name, line]) => ((await works(server, line)) ? [name] : []));
  return (await Promise.all(attempts)).flat().sort();
}

/** Adopts the cluster and takes it over. Every client has to keep working or be named, and none may gain access. */
async function takeOver(t: ExecutionContext, each: TakeoverCase) {
  const { kept, lost = {}, variables = [], warnings = [] } = each;
  const { admin, booted, first, readPlan } = await adoptOnServers(t, each);
  t.deepEqual(await workingClients(first), [...kept, ...Object.keys(lost)].sort());

  const plan = await readPlan();
  const { stderr } = await admin.quorate('deploy');
  t.regex(stderr, /no terminal to ask on, so nothing was changed/);
  const expected = [...Object.values(lost), ...warnings];
  for (const warning of expected) t.regex(stderr, warning);
  const unexpected = (stderr.match(/(h1|default) (loses|will) .*/g) ?? []).filter(
    (line) => !expected.some((warning) => warning.test(line)),
  );
  t.deepEqual(unexpected, []);
  t.notRegex(stderr, /top-secret/);
  const hasRetention = variables.some((variable) => variable.startsWith('ETCD_AUTO_COMPACTION'));
  t.is(stderr.includes('members delete the history'), !hasRetention);
  t.is(await readPlan(), plan);

  t.like(await admin.quorate('apply', '--yes'), { code: 2 });
  await admin.runOk('cert', 'renew', '--check');
  await admin.runOk('deploy', '--yes');
  t.deepEqual(await workingClients(first), kept.toSorted());
  const environment = (await first.run('cat /proc/$(pidof etcd)/environ')).split('\0');
  for (const variable of ['ETCD_INITIAL_CLUSTER_TOKEN=etcd', ...variables])
    t.true(environment.includes(variable), variable);
  t.is((await admin.quorate('kv', 'get', '/kept')).stdout, '/kept\nyes\n');
  t.regex(await admin.runOk('deploy'), /: up to date\n/);
  return { admin, booted, first };
}

for (const each of takeoverCases)
  serial(`every client keeps working or is named, and none gains access: ${each.title}`, async (t) => {
    await takeOver(t, each);
  });

serial('an unreadable unit or CRL, or a restriction that would be lost, stops the takeover', async (t) => {
  const { admin, first, readPlan } = await adoptOnServers(t, {
    count: 1,
    files: () => ({ [unitPath]: quickStartUnit('--client-crl-file /etc/etcd/revoked.crl') }),
  });
  const plan = await readPlan();
  const crl = '/etc/etcd/revoked.crl';
  const restrict = `sed -i 's/--data-dir/--client-cert-allowed-hostname h1 &/' ${unitPath}`;
  for (const [path, damage, message] of [
    [crl, `echo damaged >${crl}`, /--client-crl-file \/etc\/etcd\/revoked\.crl can't be read/],
    [crl, `rm ${crl}`, /revoked\.crl can't be read.*no such file/],
    [unitPath, `rm ${unitPath}`, /the unit etcd\.service can't be read/],
    [unitPath, `echo damaged >${unitPath}`, /etcd\.service is missing, or has no \[Service\]/],
    [
      unitPath,
      `${restrict}; systemctl daemon-reload; systemctl restart etcd; until ls -l /proc/$(pidof etcd)/fd | grep -q snap/db; do sleep 0.1; done`,
      /would admit the clients that --client-cert-allowed-hostname rejects/,
    ],
  ] as const) {
    await first.run(`cp ${path} /root/saved; ${damage}`);
    const before = await stateOf(first);
    t.regex(await refused(t, admin, 'deploy', '--yes'), message);
    t.deepEqual([await stateOf(first), await readPlan()], [before, plan]);
    await first.run(`cp /root/saved ${path}`);
  }
});

serial(
  `adopted clients outlast a takeover, can be revoked, and a rotation names them: ${quickStart.title}`,
  async (t) => {
    const { admin, booted, first } = await takeOver(t, quickStart);
    await admin.runOk('user', 'add', 'revoked', '--role', 'root', '--yes');
    const revoke = booted.admin(process.execPath, main, 'cert', 'revoke', 'revoked', '--dir', admin.dir);
    const pane = openPane(t, revoke.flat().map(quoteShell).join(' '));
    for (const question of [/Revoke these 2 certificates\?/, /Update the hosts/]) {
      await pane.shows(question);
      pane.press('y', 'Enter');
    }
    await pane.shows(/Restart the members to close them/);
    t.deepEqual(await workingClients(first), ['app', 'secondAddress']);
    pane.press('n', 'Enter');
    await pane.shows(/ended with 2/);

    t.regex(await admin.runOk('cert', 'rotate-ca', '--yes'), /adopted certificates needs a kit: .*app/);
    const { lockedOut } = JSON.parse((await admin.quorate('cert', 'rotate-ca', '--status', '--json')).stdout);
    t.deepEqual(lockedOut.map(({ name }: { name: string }) => name).sort(), ['admin', 'app', 'server']);
    const cancelled = await admin.quorate('cert', 'rotate-ca', '--cancel', '--yes');
    t.is(cancelled.code, 0, cancelled.stderr);
    t.deepEqual(await workingClients(first), ['app', 'secondAddress']);
    t.regex(await admin.runOk('deploy'), /: up to date\n/);
  },
);

serial('an invitation works without a takeover, through a portal that runs with DIR', async (t) => {
  const { admin, first } = await adoptOnServers(t, quickStart);
  await admin.runOk('user', 'add', 'app', '--readwrite', '/app/');
  await admin.runOk('bootstrap', '--yes', '--lock-out', 'admin');
  const invited = await admin.quorate('invite', 'kim', '--read', '/kept', '--yes', '--json');
  t.regex(invited.stderr, /links do not work yet.*quorate portal --detach/);
  const { terminal, code } = JSON.parse(invited.stdout).invitations[0];
  await admin.runOk('portal', '--detach');
  t.teardown(async () => void (await admin.quorate('down')));
  await first.run(`cd /root; export QUORATE_CODE=${code}; ${terminal}`);
  t.is(await first.run('cd /root/kim; . ./kim.env; /etc/etcd/etcdctl get /kept'), '/kept\nyes\n');
});

serial('a takeover installs the portal for an invitation that was created before it', async (t) => {
  const { admin, first } = await adoptOnServers(t, quickStart);
  await admin.runOk('user', 'add', 'app', '--readwrite', '/app/');
  await admin.runOk('bootstrap', '--yes', '--lock-out', 'admin');
  await appendFile(
    join(admin.dir, 'quorate.yaml'),
    `portal: { host: ${first.address}, member: ${readPlan(admin.dir).members[0]?.name} }\n`,
  );
  t.like(await admin.quorate('apply', '--yes'), { code: 2 });
  const invited = await admin.quorate('invite', 'kim', '--read', '/kept', '--yes', '--json');
  t.is(invited.code, 0, invited.stderr);
  const { terminal, code } = JSON.parse(invited.stdout).invitations[0];

  await admin.runOk('deploy', '--yes');
  t.is(await first.run('systemctl show --value --property=NRestarts quorate-portal'), '0\n');
  await first.run(`cd /root; export QUORATE_CODE=${code}; ${terminal}`);
  t.is(await first.run('cd /root/kim; . ./kim.env; /etc/etcd/etcdctl get /kept'), '/kept\nyes\n');
  t.regex(await admin.runOk('deploy'), /: up to date\n/);
});
