import { execFileSync, spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { authority, ec, workshop } from '../../pki/workshop.ts';
import { atPort, etcdctlFor } from '../../support/etcdctl.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { freePort } from '../../support/ports.ts';
import { execute } from '../../support/programs.ts';
import { runHere, runHint } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { until } from '../../support/wait.ts';

const openssl = (...args: string[]): Buffer => execFileSync('openssl', args, { stdio: 'pipe' });

function emptyDir(t: ExecutionContext) {
  const dir = join(temporaryFolder(t), 'quorate');
  const run = (...args: string[]) => runHere([...args, '--dir', dir]);
  const runOk = async (...args: string[]) => {
    const result = await run(...args);
    t.is(result.code, 0, result.stderr + result.stdout);
    return result;
  };
  return { dir, run, runOk, json: async (...args: string[]) => JSON.parse((await runOk(...args, '--json')).stdout) };
}

requires('etcd', 'etcdctl', 'curl').test(
  'one command leads from an empty folder to a certificate that curl and etcdctl accept',
  async (t) => {
    const { dir, json } = emptyDir(t);
    const { certificate, key, ca } = await json('cert', 'issue', 'server', 'localhost', '127.0.0.1');
    const [port, peer] = [await freePort(), await freePort()];
    const urls = [
      `--listen-client-urls=https://127.0.0.1:${port}`,
      `--advertise-client-urls=https://localhost:${port}`,
    ];
    const etcd = spawn(
      'etcd',
      [
        `--data-dir=${dir}/data`,
        ...urls,
        `--listen-peer-urls=http://127.0.0.1:${peer}`,
        `--cert-file=${certificate}`,
        `--key-file=${key}`,
      ],
      { stdio: 'ignore' },
    );
    t.teardown(() => void etcd.kill('SIGKILL'));
    const curl = () => execute('curl', ['-sf', '--noproxy', '*', '--cacert', ca, `https://localhost:${port}/health`]);
    await until('curl gets a response', () =>
      curl().then(
        () => true,
        () => false,
      ),
    );
    t.is(await etcdctlFor(atPort(port, { ca }))('put', 'a', 'b'), 'OK\n');
  },
);

const typed: readonly (readonly [words: readonly string[], names: string])[] = [
  [['db.example.org', '--san', '10.0.0.6'], 'DNS:db.example.org, IP Address:10.0.0.6'],
  [['localhost', '--san', 'localhost'], 'DNS:localhost'],
  [['10.0.0.7'], 'IP Address:10.0.0.7'],
  [['a', '--san', 'a.example.org,10.0.0.9'], 'DNS:a, DNS:a.example.org, IP Address:10.0.0.9'],
  [['b', 'DNS:B.example.org, IP Address:10.0.0.9'], 'DNS:b, DNS:b.example.org, IP Address:10.0.0.9'],
  [['https://c.example.org:2379/', '[::1]:2379'], 'DNS:c.example.org, IP Address:0:0:0:0:0:0:0:1'],
  [['*.example.org'], 'DNS:*.example.org'],
  [[`${'d'.repeat(60)}.example.org`], `DNS:${'d'.repeat(60)}.example.org`],
];

test('names are accepted as people type them', async (t) => {
  const { json, run } = emptyDir(t);
  for (const [words, names] of typed) {
    const { certificate } = await json('cert', 'issue', 'server', ...words);
    t.is(new X509Certificate(readFileSync(certificate)).subjectAltName, names);
  }
  t.regex((await run('cert', 'issue', 'server', '../up')).stderr, /"\.\.\/up" is not a host name or IP address/);
  t.regex((await run('cert', 'issue', 'server')).stderr, /the name is missing/);
});

test('the name of a certificate works in every command, and a cluster can later use its CA', async (t) => {
  const { dir, runOk, json } = emptyDir(t);
  const first = await json('cert', 'issue', 'server', 'c');
  t.is((await json('cert', 'show', 'c')).certificates[0].serial, first.serial);
  t.is((await json('cert', 'show', 'ca')).files[0].kind, 'authority');
  t.not((await json('cert', 'renew', 'c')).renewed[0].serial, first.serial);
  t.deepEqual((await json('cert', 'renew')).renewed, []);
  await runOk('cert', 'export', 'c', '--format', 'combined', '--out', join(dir, '../c.pem'));
  await runOk('cert', 'verify', 'c', '--strict');
  await runOk('cert', 'verify', '--strict');
  await runOk('cert', 'revoke', first.serial, '--yes');
  const ca = readFileSync(first.ca, 'utf8');
  writeFileSync(
    join(dir, 'quorate.yaml'),
    'version: 1\ncluster: { name: a, run: systemd }\nmembers: [{ name: m1, host: 10.0.0.1 }]\n',
  );
  await runOk('apply');
  t.is(readFileSync(join(dir, 'users/root/ca.crt'), 'utf8'), ca);
});

test('a DIR that has lost its plan or its CA gets no new CA', async (t) => {
  for (const left of ['members', 'issued']) {
    const { dir, run } = emptyDir(t);
    mkdirSync(join(dir, left), { recursive: true });
    t.is((await run('cert', 'issue', 'server', 'a')).code, 1);
    t.throws(() => readFileSync(join(dir, 'pki/ca.key')));
  }
});

requires('openssl').test('further names of a request are only granted by the line in the hint', async (t) => {
  const { dir, run } = emptyDir(t);
  const csr = join(dir, '../db.csr');
  const names = 'subjectAltName=DNS:db1.example.org,DNS:db.example.org,IP:10.0.0.1';
  openssl(
    'req',
    '-new',
    '-newkey',
    ...ec,
    '-nodes',
    '-keyout',
    `${csr}.key`,
    '-subj',
    '/CN=db1.example.org',
    '-addext',
    names,
    '-out',
    csr,
  );
  const { code, stderr } = await run('cert', 'issue', 'server', '--csr', csr, '--yes');
  t.is(code, 1);
  const [, line = ''] = /to grant them: (.*)/.exec(stderr) ?? [];
  t.deepEqual(JSON.parse((await runHint(`${line} --json`)).stdout).names, [
    'db1.example.org',
    'db.example.org',
    '10.0.0.1',
  ]);
});

requires('openssl').test(
  'show, verify and lint pair files by content, whatever their names and folders are',
  async (t) => {
    const { make } = await workshop(t);
    const { dir, runOk, run, json } = emptyDir(t);
    const folder = join(dir, '../pki');
    const at = (name: string): string => join(folder, name);
    mkdirSync(at('etcd/private'), { recursive: true, mode: 0o700 });
    const [ca, other] = [make('ca', { extensions: authority }), make('other', { extensions: authority })];
    const [server, client] = [make('server', { issuer: ca }), make('client', { issuer: ca })];
    const copies = {
      'ca.crt': other.certificate,
      'client.pem': client.certificate,
      'client-key.pem': client.key,
      'etcd/trusted': ca.certificate,
      'etcd/tls.crt': server.certificate,
      'etcd/private/1.pem': server.key,
    };
    for (const [name, from] of Object.entries(copies)) copyFileSync(from, at(name));
    writeFileSync(at('notes.txt'), 'no certificate');
    const { files } = await json('cert', 'show', folder);
    const pairs = files.filter(({ kind }: { kind: string }) => kind === 'certificate');
    t.like(pairs, [
      { path: at('client.pem'), key: at('client-key.pem'), ca: at('etcd/trusted') },
      { path: at('etcd/tls.crt'), key: at('etcd/private/1.pem'), ca: at('etcd/trusted') },
    ]);
    t.regex((await runOk('cert', 'verify', folder)).stderr, /^4 checked: 0 errors/);
    t.regex((await run('cert', 'lint', folder)).stderr, /^4 checked/);

    const secret = `kind: Secret\ndata:\n  tls.crt: ${readFileSync(server.certificate, 'base64')}\n  tls.key: ${readFileSync(server.key, 'base64')}\n`;
    const containers = {
      der: openssl('x509', '-in', server.certificate, '-outform', 'DER'),
      p7b: openssl('crl2pkcs7', '-nocrl', '-certfile', server.certificate, '-outform', 'DER'),
      base64: openssl('base64', '-in', server.certificate),
      secret,
    };
    for (const [name, content] of Object.entries(containers)) {
      writeFileSync(at(name), content);
      t.is((await json('cert', 'show', at(name))).files[0].certificates[0].commonName, 'server', name);
      t.is(
        JSON.parse((await run('cert', 'lint', at(name), '--json')).stdout).files[0].linted[0].kind,
        'certificate',
        name,
      );
    }
    writeFileSync(
      at('a.p12'),
      openssl('pkcs12', '-export', '-in', server.certificate, '-inkey', server.key, '-passout', 'pass:a'),
    );
    for (const command of ['show', 'verify', 'lint']) {
      const { stdout, stderr } = await run('cert', command, at('a.p12'));
      t.regex(stdout + stderr, /is PKCS#12/, command);
    }
  },
);

requires('openssl').test('a mail address in the request of a user is left out, with a note', async (t) => {
  const { dir, runOk } = emptyDir(t);
  const csr = join(dir, '../ann.csr');
  openssl(
    'req',
    '-new',
    '-newkey',
    ...ec,
    '-nodes',
    '-keyout',
    `${csr}.key`,
    '-subj',
    '/CN=ann',
    '-addext',
    'subjectAltName=email:ann@example.org',
    '-out',
    csr,
  );
  const { stdout, stderr } = await runOk('cert', 'issue', 'client', 'ann', '--csr', csr);
  t.regex(stderr, /the request asks for the name "ann@example.org", which is ignored/);
  t.is(new X509Certificate(readFileSync(stdout.trim())).subjectAltName, undefined);
});
