import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, readdir, readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { etcdctlFor } from '../../../../support/etcdctl.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { OpensslCa } from '../../../../support/openssl-ca.ts';
import { freePorts } from '../../../../support/ports.ts';
import { execute } from '../../../../support/programs.ts';
import { main, runHere, runHint } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';
import { inKit, shell } from '../../../../support/shell.ts';
import { answer, choose, openPane } from '../../../../support/tmux.ts';

const { serial: test } = requires('etcd', 'etcdctl', 'openssl', 'tmux', 'curl');

/** One member that advertises 0.0.0.0 and the default peer URL. Its client patroni has three days left. */
async function startTutorialEtcd(t: ExecutionContext) {
  const home = temporaryFolder(t);
  const ca = new OpensslCa(join(home, 'certs'));
  ca.issue('server', { names: 'IP:127.0.0.1' });
  ca.issue('patroni', { days: 3 });
  const [port, peerPort] = await freePorts(2);
  const endpoint = `https://127.0.0.1:${port}`;
  const flags = `--listen-client-urls ${endpoint} --advertise-client-urls https://0.0.0.0:${port}
    --listen-peer-urls http://127.0.0.1:${peerPort} --initial-advertise-peer-urls http://localhost:${peerPort}
    --initial-cluster default=http://localhost:${peerPort}
    --cert-file server.crt --key-file server.key --trusted-ca-file ca.crt --client-cert-auth`;
  const etcd = spawn('etcd', flags.split(/\s+/), { cwd: ca.folder, stdio: 'ignore' });
  const ended = once(etcd, 'exit');
  t.teardown(async () => {
    etcd.kill('SIGKILL');
    await ended;
  });
  const put = (name: string) =>
    etcdctlFor({ endpoints: [endpoint], flags: ca.options(name), timeoutSeconds: 60 })('put', '/a', 'b');
  await put('patroni');
  return { home, ca, endpoint, put, dir: join(home, 'dir') };
}

test('expiry and revocation cover the certificates that an adopted CA has issued', async (t) => {
  const { home, ca, endpoint, dir } = await startTutorialEtcd(t);
  const run = async (code: number, ...words: readonly string[]): Promise<string> => {
    const { stdout, stderr, ...ended } = await runHere([...words, '--dir', dir]);
    t.is(ended.code, code, `${words.join(' ')}: ${stdout}${stderr}`);
    return stdout + stderr;
  };
  const serials = [ca.issue('former'), ca.issue('by-name')];
  ca.revoke('former', 'crl.pem');
  const connection = ['--endpoints', endpoint, ...ca.options('patroni')];
  t.regex(await run(1, 'doctor', ...connection), /next: enabling auth locks out every client without a user/);
  const withoutScheme = connection.map((word) => word.replace('https://', ''));
  t.notRegex(await run(2, 'adopt', ...withoutScheme), /without TLS|metrics are not available/);
  const imported = await run(0, 'cert', 'ca-import', ca.path('ca.crt'), ca.path('ca.key'));
  t.regex(imported, /recorded 4 existing certificates.*\n +imported 1 revocation from .*crl\.pem/);
  t.regex(await run(1, 'apply', '--yes'), /the revoked certificate of former still works/);
  await run(0, 'user', 'add', 'patroni', '--role', 'root');

  const diagnosis = await run(1, 'doctor');
  t.regex(diagnosis, /certificate of patroni \(.*certs\/patroni\.crt\) expires/);
  t.notRegex(diagnosis, /peer|http:\/\/localhost|cert revoke by-name/);
  t.regex(await run(2, 'cert', 'renew', '--check'), /patroni/);
  t.regex(await run(0, 'status'), /certificate of patroni .* expires/);
  t.regex(await run(1, 'upkeep'), /certificate of patroni .* expires/);
  ca.issue('patroni');
  await run(0, 'cert', 'renew', '--check');

  const bySerial = ca.issue('by-serial');
  serials.push(bySerial, ca.issue('by-file'));
  await rename(ca.path('by-file.crt'), join(home, 'sent.crt'));
  const revocation = await run(1, 'cert', 'revoke', 'by-name', bySerial, join(home, 'sent.crt'), '--yes');
  t.is(revocation.match(/^error: the revoked certificate of .* still works at default$/gm)?.length, 3);
  const other = new OpensslCa(join(home, 'other'));
  other.issue('stranger');
  t.regex(await run(1, 'cert', 'revoke', other.path('stranger.crt'), '--yes'), /was not signed by the CA/);
  t.regex(await run(1, 'cert', 'revoke', ca.path('ca.crt'), '--yes'), /can't revoke itself/);
  t.regex(await run(1, 'cert', 'revoke', 'db', '--yes'), /has no certificate "db"/);
  const list = join(dir, 'members/default/etc/quorate-crl/ca.crl.der');
  const { stdout } = await execute('openssl', ['crl', '-inform', 'DER', '-in', list, '-noout', '-text']);
  t.deepEqual([...(stdout.match(/(?<=Serial Number: )\w+/g) ?? [])].sort(), serials.sort());
});

test('the hint for an adopted CA near its end extends it, and existing certificates stay valid', async (t) => {
  const { ca, endpoint, dir } = await startTutorialEtcd(t);
  const shorten = 'x509 -in ca.crt -signkey ca.key -days 20 -out ca.crt';
  await execute('openssl', shorten.split(' '), { cwd: ca.folder });
  const adopt = ['adopt', '--endpoints', endpoint, '--cacert', ca.path('ca.crt'), '--ca-key', ca.path('ca.key')];
  await runHere([...adopt, '--dir', dir]);
  const { stdout } = await runHere(['doctor', '--dir', dir], 15);
  t.notRegex(stdout, /rotate-ca/);
  const [, line = 'false'] = /next: extend it with the same key.*?: (.*)/.exec(stdout) ?? [];
  // At a terminal, the last command asks. It leaves enabling auth to the user.
  const followed = await runHint(`${line} --yes`);
  t.regex(followed.stderr, /wrote the files.*left to you: auth/s);
  const inHalfAYear = String(Math.round(Date.now() / 1000) + 180 * 86_400);
  const trust = ['-attime', inHalfAYear, '-CAfile', join(dir, 'ca-extended.crt')];
  await execute('openssl', ['verify', ...trust, ca.path('server.crt')]);
  t.notRegex((await runHere(['doctor', '--dir', dir], 15)).stdout, /extend it|rotate-ca/);
});

test("the wizard leads from ca.crt and ca.key to a new user's kit, and an existing client keeps access", async (t) => {
  const { home, ca, endpoint, put, dir } = await startTutorialEtcd(t);
  ca.issue('app');
  ca.issue('old', { days: -1 });
  ca.issue('peer', { names: 'DNS:etcd0' });
  const pane = openPane(t, `cd ${ca.folder}; HOME=${home} ${process.execPath} ${main} --dir ${dir}`, {
    rows: 150,
    columns: 220,
  });
  const reply = async (question: string, text = ''): Promise<void> => {
    await pane.shows(new RegExp(`^\\? ${question}`, 'm'));
    if (text === '') pane.press('Enter');
    else answer(pane, text);
  };
  await choose(pane, 'Where', 'something else');
  await choose(pane, 'Which of these', 'it exists already');
  await reply('Endpoint', endpoint.replace('https://', ''));
  await reply('CA certificate', '~/certs/ca.crt');
  await reply('Key of the CA', 'ca.key');
  await reply('Run it');
  await reply('.*[Pp]assphrase');
  await pane.shows(/to take over the members, set your SSH login/);
  await reply('Roles have no effect');
  await reply('app .*, until 20.* would be locked out');
  await reply('Does app use the HTTP API');
  await reply('patroni .* would be locked out');
  await reply('Does patroni use the HTTP API');
  await choose(pane, 'peer .* would be locked out', 'no user');
  await reply('server .* belongs to a member');
  await pane.shows(/keeps access over gRPC: app.*, as app-writer\nexpired, and skipped: old /);
  t.notRegex(await readFile(join(dir, 'quorate.yaml'), 'utf8'), /patroni|app-writer/);
  await reply('Enable auth', 'y');
  await pane.shows(/up to date \(verified at default\)/);
  await reply('Give a new user access');
  await reply('Names of the users', 'ann');
  await choose(pane, 'What may ann do', 'read and write');
  await reply('Key prefixes', '/shop/');
  await choose(pane, 'Another permission', 'no');
  await reply('End date');
  await reply('Run it');
  await pane.shows(/ended with 0/);

  await cp(join(dir, 'users/ann'), join(home, 'ann'), { recursive: true });
  t.is((await inKit(join(home, 'ann'), 'ann', 'etcdctl put /shop/a b')).stdout, 'OK\n');
  t.regex((await inKit(join(home, 'ann'), 'ann', 'etcdctl put /a b')).stderr, /permission denied/);
  t.is(await put('app'), 'OK\n');
  for (const name of ['server', 'peer']) await t.throwsAsync(put(name), { message: /permission denied/ });
  const asApp = ['--endpoints', endpoint, ...ca.options('app')];
  await t.throwsAsync(etcdctlFor({ flags: asApp })('user', 'list'), { message: /permission denied/ });
  t.deepEqual((await readdir(join(dir, 'users'))).sort(), ['ann', 'patroni', 'root']);

  const gateway = join(dir, 'issued/proxy-client/patroni-gateway');
  const curl = `curl --silent --cacert ${ca.path('ca.crt')} --cert ${gateway}.crt --key ${gateway}.key ${endpoint}/v3`;
  const password = (await readFile(join(dir, 'users/patroni/patroni.password'), 'utf8')).trim();
  const signIn = await shell(`${curl}/auth/authenticate -d '${JSON.stringify({ name: 'patroni', password })}'`);
  const { token } = JSON.parse(signIn.stdout);
  t.regex((await shell(`${curl}/kv/put -H 'Authorization: ${token}' -d '{"key":"L2E="}'`)).stdout, /"revision"/);

  // The existing client gets a kit only when it is asked for.
  t.is((await runHere(['user', 'add', 'app', '--role', 'app-writer', '--dir', dir])).code, 0);
  t.is((await inKit(join(dir, 'users/app'), 'app', 'etcdctl put /b c')).stdout, 'OK\n');
});
