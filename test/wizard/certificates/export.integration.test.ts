import { execFileSync, spawnSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type ExecutionContext } from 'ava';
import { parse } from 'yaml';
import { readSecret, type SecretInput } from '../../../wizard/ui/cli/secret-input.ts';
import { Terminal } from '../../../wizard/ui/cli/terminal.ts';
import { filesBelow, temporaryFolder } from '../../support/folders.ts';
import { type Ended, main, quorate, runHere } from '../../support/quorate.ts';
import { requires } from '../../support/required-tools.ts';
import { openPane } from '../../support/tmux.ts';

const openssl = requires('openssl');
const tmux = requires('tmux', 'openssl');

const plan = `version: 1
cluster: { name: demo, engine: etcd, run: systemd }
members: [{ name: m1, host: 10.0.0.1 }]
access: { users: [{ name: ops, roles: [root] }] }
`;

interface Setting {
  readonly dir: string;
  /** Where exports go. */
  readonly out: string;
  readonly run: (...args: readonly string[]) => Promise<Ended>;
}

let dir = '';

/** One cluster for all: exports change nothing of it. */
test.before(async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-test-'));
  dir = join(folder, 'quorate');
  mkdirSync(dir);
  writeFileSync(join(dir, 'quorate.yaml'), plan);
  const made = await runHere(['apply', '--dir', dir]);
  t.is(made.code, 0, made.stderr);
});

test.after.always(() => rmSync(join(dir, '..'), { recursive: true, force: true }));

const setting = (t: ExecutionContext): Setting => ({
  dir,
  out: join(temporaryFolder(t), 'out'),
  run: (...args) => runHere(['cert', ...args, '--dir', dir]),
});

const text = (...path: readonly string[]): string => readFileSync(join(...path), 'utf8');
const mode = (...path: readonly string[]): number => statSync(join(...path)).mode & 0o777;
const isPair = (folder: string, name: string): boolean =>
  new X509Certificate(text(folder, `${name}.crt`)).checkPrivateKey(createPrivateKey(text(folder, `${name}.key`)));

test('the default format, pem, writes the certificate, the CA and the key, which only its owner can read', async (t) => {
  const { dir, out, run } = setting(t);
  const { code, stdout, stderr } = await run('export', 'm1/peer', '--out', out);
  const paths = ['m1-peer.key', 'm1-peer.crt', 'ca.crt'].map((name) => join(out, name));
  t.deepEqual([code, stdout.split('\n')], [0, [...paths, '']], stderr);
  t.deepEqual([mode(out, 'm1-peer.key'), mode(out, 'm1-peer.crt')], [0o600, 0o644]);
  t.true(isPair(out, 'm1-peer'));
  t.is(text(out, 'ca.crt'), text(dir, 'pki/ca.crt'));

  // The same authority is no reason to refuse a second certificate; what is there is.
  t.is((await run('export', 'ops', '--format', 'pem', '--out', out)).code, 0);
  writeFileSync(join(out, 'ops.key'), 'mine');
  writeFileSync(join(out, 'ops.crt'), 'mine');
  const again = await run('export', 'ops', '--format', 'pem', '--out', out);
  t.is(again.code, 1);
  t.regex(
    again.stderr,
    /ops\.key, .*ops\.crt are already there, and not overwritten\nhint: .*replace them with --force/,
  );
  t.is((await run('export', 'ops', '--format', 'pem', '--out', out, '--force')).code, 0);
  t.true(isPair(out, 'ops'));
});

test('--force overwrites neither an unrelated private key nor a file that apply manages', async (t) => {
  const { dir, out, run } = setting(t);
  mkdirSync(out);
  const other = text(dir, 'members/m1/etc/quorate/peer.key');
  writeFileSync(join(out, 'ops.key'), other);
  const refused = await run('export', 'ops', '--format', 'pem', '--out', out, '--force');
  t.is(refused.code, 1);
  t.regex(refused.stderr, /ops\.key is another private key, which is never replaced/);
  t.deepEqual([text(out, 'ops.key'), filesBelow(out)], [other, ['ops.key']]);
  symlinkSync(join(dir, 'pki'), join(out, 'link'));
  const authority = text(dir, 'pki/ca.crt');
  for (const place of [join(dir, 'pki/ca.crt'), join(out, 'link/ca.crt')]) {
    const { code, stderr } = await run('export', 'm1/server', '--format', 'fullchain', '--out', place, '--force');
    t.is(code, 64, stderr);
    t.regex(stderr, /belongs to quorate and is not overwritten/);
  }
  t.is(text(dir, 'pki/ca.crt'), authority);
});

test('a symbolic link at the output path is never followed, and is replaced only with --force', async (t) => {
  const { dir, out, run } = setting(t);
  mkdirSync(out);
  const victim = join(out, 'victim');
  writeFileSync(victim, 'precious');
  for (const target of [victim, join(out, 'nothing')]) {
    const link = join(out, `link-to-${target === victim ? 'a-file' : 'nothing'}`);
    symlinkSync(target, link);
    const export_ = ['export', 'ops', '--format', 'k8s-secret', '--out', link];
    const { code, stderr } = await run(...export_);
    t.is(code, 1);
    t.regex(stderr, /is already there, and not overwritten/);
    t.is((await run(...export_, '--force')).code, 0);
    t.true(statSync(link).isFile());
    t.is(mode(link), 0o600);
  }
  t.is(readFileSync(victim, 'utf8'), 'precious');
  t.false(existsSync(join(out, 'nothing')));
  t.is((await run('export', 'ops', '--format', 'fullchain', '--out', join(dir, 'quorate.yaml', 'x'))).code, 1);
});

test('--format k8s-secret writes a TLS Secret, and rejects invalid names', async (t) => {
  const { dir, out, run } = setting(t);
  const args = ['export', 'm1/server', '--format', 'k8s-secret', '--namespace', 'kube-system'];
  const { code, stdout, stderr } = await run(...args, '--out', '-');
  t.is(code, 0, stderr);
  const { kind, type, metadata, data } = parse(stdout);
  t.deepEqual([kind, type, metadata], ['Secret', 'kubernetes.io/tls', { name: 'm1-server', namespace: 'kube-system' }]);
  const decoded = (name: string): string => Buffer.from(data[name], 'base64').toString();
  t.is(decoded('ca.crt'), text(dir, 'pki/ca.crt'));
  t.is(decoded('tls.crt'), text(dir, 'members/m1/etc/quorate/server.crt'));
  t.is(decoded('tls.key'), text(dir, 'members/m1/etc/quorate/server.key'));
  const bad = await run(...args, '--secret-name', 'Ops_1', '--namespace', '../x', '--out', out);
  t.is(bad.code, 64);
  t.regex(bad.stderr, /"Ops_1" is not a valid name for a Secret; "\.\.\/x" is not a valid name for a namespace/);
});

test("--format kubeadm writes kubeadm's layout, or names the certificates to issue first", async (t) => {
  const { dir, out, run } = setting(t);
  const before = await run('export', 'm1', '--format', 'kubeadm', '--out', out);
  t.is(before.code, 1);
  t.regex(before.stderr, /hint: quorate cert issue healthcheck-client .*&& quorate cert issue apiserver-etcd-client /);
  t.false(existsSync(out));
  for (const profile of ['healthcheck-client', 'apiserver-etcd-client']) await run('issue', profile);
  const { code, stderr } = await run('export', 'm1', '--format', 'kubeadm', '--out', out);
  t.is(code, 0, stderr);
  const pairs = ['apiserver-etcd-client', 'etcd/healthcheck-client', 'etcd/peer', 'etcd/server'];
  const files = [...pairs.flatMap((name) => [`${name}.crt`, `${name}.key`]), 'etcd/ca.crt'];
  t.deepEqual(filesBelow(out), files.sort());
  for (const pair of pairs) {
    t.true(isPair(out, pair), pair);
    t.is(mode(out, `${pair}.key`), 0o600);
    const leaf = new X509Certificate(text(out, `${pair}.crt`));
    t.true(leaf.checkIssued(new X509Certificate(text(dir, 'pki/ca.crt'))));
  }
});

const subjects = (file: string, password: string): string =>
  spawnSync('openssl', ['pkcs12', '-in', file, '-nodes', '-passin', `env:SECRET`], {
    encoding: 'utf8',
    env: { ...process.env, SECRET: password },
  }).stdout;

openssl.test(
  'a PKCS#12 password is read from a variable or generated, and never accepted as an argument',
  async (t) => {
    const { out, run } = setting(t);
    const to = (name: string): string => join(out, `${name}.p12`);
    const args = (name: string): string[] => ['export', 'ops', '--format', 'pkcs12', '--out', to(name)];
    const own = 'correct horse';
    t.is((await quorate(['cert', ...args('own'), '--password-env', 'P12', '--dir', dir], '', { P12: own })).code, 0);
    const made = await run(...args('made'), '--generate-password');
    const [, generated = ''] = /password of ops\.p12: (\S{24})\n/.exec(made.stderr) ?? [];
    for (const [name, password] of [
      ['own', own],
      ['made', generated],
    ] as const) {
      t.regex(subjects(to(name), password), /subject=CN ?= ?ops\n[\s\S]*BEGIN CERTIFICATE/, name);
      t.is(mode(to(name)), 0o600);
    }
    const refused = await run(...args('none'), '--password', 'secret');
    t.is(refused.code, 64);
    t.regex(refused.stderr, /unknown option '--password'/);
    const unasked = await run(...args('none'));
    t.is(unasked.code, 64);
    t.regex(
      unasked.stderr,
      /no password of ops\.p12 given, and no terminal to ask on\nhint: use --password-env NAME or --password-fd N/,
    );
    t.false(existsSync(to('none')));
  },
);

test('a secret is read from a file descriptor, and rejected if it is empty, short or given twice', async (t) => {
  const folder = temporaryFolder(t);
  const { stdout, stderr, stdin } = process;
  const terminal = new Terminal({ stdout, stderr, stdin, colors: false, plain: false });
  const asked = { what: 'password', flag: '--password', generate: false, descriptor: undefined, variable: undefined };
  const ask = (more: Partial<SecretInput>): Promise<string> =>
    readSecret(
      { ...asked, check: (secret) => (secret.length < 8 ? { what: 'too short' } : undefined), ...more },
      terminal,
    );
  const holding = (content: string): string => {
    const file = join(folder, `${content.length}`);
    writeFileSync(file, content);
    return String(openSync(file, 'r'));
  };
  t.is(await ask({ descriptor: holding(' correct horse \n') }), ' correct horse ');
  const shared = { descriptor: holding('first secret\r\nsecond secret') };
  t.deepEqual([await ask(shared), await ask(shared)], ['first secret', 'second secret']);
  const findings: readonly (readonly [Partial<SecretInput>, RegExp])[] = [
    [{ descriptor: holding('\n') }, /--password-fd \d+: the first line is empty/],
    [{ descriptor: holding('short') }, /too short/],
    [{ descriptor: '7777' }, /--password-fd 7777: EBADF/],
    [{ descriptor: 'x' }, /--password-fd x: not a number/],
    [{ variable: 'QUORATE_NOWHERE' }, /QUORATE_NOWHERE is empty/],
    [{ descriptor: '0', generate: true }, /is given by 2 options/],
  ];
  for (const [given, message] of findings) await t.throwsAsync(ask(given), { message });
});

/** The private keys in a file of any format, as the DER of PKCS#8; a Secret's are in base64 once more. */
function holdsKey(file: string, key: string, password: string): boolean {
  const content = text(file);
  const parts = Object.values<string>(file.endsWith('.yaml') ? parse(content).data : {});
  const clear = [content, ...parts.map((part) => Buffer.from(part, 'base64').toString()), subjects(file, password)];
  const line = key.split('\n')[1] ?? '';
  return clear.some((each) => each.includes(line) || /PRIVATE KEY/.test(each));
}

openssl.test('no format or option exports the private key of a CA', async (t) => {
  const { dir, out, run } = setting(t);
  const [certificate, key] = [join(dir, 'pki/ca.crt'), join(dir, 'pki/ca.key')];
  const options: Readonly<Record<string, readonly string[]>> = {
    pem: [],
    fullchain: [],
    pkcs12: ['--password-env', 'P12'],
    truststore: ['--password-env', 'P12'],
    'k8s-secret': ['--key', key],
  };
  for (const [format, more] of Object.entries(options)) {
    const folder = join(out, format);
    mkdirSync(folder, { recursive: true });
    const args = ['export', certificate, '--format', format, '--out', folder, ...more, '--dir', dir];
    const { code, stderr } = await quorate(['cert', ...args], '', { P12: 'changeit' });
    t.is(code, 0, stderr);
    const files = filesBelow(folder);
    t.is(files.length, 1, format);
    for (const file of files) t.false(holdsKey(join(folder, file), text(key), 'changeit'), `${format}: ${file}`);
  }
  t.deepEqual(text(out, 'pem/ca.crt'), text(certificate));
  t.regex(subjects(join(out, 'pkcs12/ca.p12'), 'changeit'), /subject=CN ?= ?demo CA\n[\s\S]*BEGIN CERTIFICATE/);
  const { data, type } = parse(text(out, 'k8s-secret/ca.secret.yaml'));
  t.deepEqual([type, Object.keys(data)], ['Opaque', ['ca.crt']]);

  // Nor with a certificate that was made for the CA's own key, which quorate does not issue.
  const [csr, oddCertificate] = [join(out, 'odd.csr'), join(out, 'odd.crt')];
  execFileSync('openssl', ['req', '-new', '-key', key, '-subj', '/CN=odd', '-out', csr]);
  const signer = ['-CA', certificate, '-CAkey', key, '-set_serial', '1'];
  execFileSync('openssl', ['x509', '-req', '-in', csr, ...signer, '-out', oddCertificate], { stdio: 'ignore' });
  const odd = await run('export', oddCertificate, '--key', key, '--format', 'pem', '--out', join(out, 'odd'));
  t.is(odd.code, 1);
  t.regex(odd.stderr, /ca\.key is the private key of the CA demo CA, which must never be exported/);
});

tmux.test('the password prompt asks twice, without echo', async (t) => {
  const { dir, out } = setting(t);
  const file = join(out, 'ops.p12');
  const pane = openPane(t, `${process.execPath} ${main} cert export ops --format pkcs12 --dir ${dir} --out ${file}`);
  await pane.shows(/Enter the password of ops\.p12 \(leave empty to generate one\)/);
  pane.type('battery staple');
  pane.press('Enter');
  await pane.shows(/The same again/);
  pane.type('battery stable');
  pane.press('Enter');
  await pane.shows(/the entries do not match/);
  pane.press('C-u');
  pane.type('battery staple');
  pane.press('Enter');
  t.notRegex(await pane.shows(/ended with 0/), /staple/);
  t.regex(subjects(file, 'battery staple'), /subject=CN ?= ?ops/);
});

test('invalid exports are rejected with a reason and a hint', async (t) => {
  const { dir, out, run } = setting(t);
  const crt = join(dir, 'users/ops/ops.crt');
  const findings: readonly (readonly [code: number, args: readonly string[], said: RegExp])[] = [
    [64, ['ops', '--generate-password'], /--generate-password needs --format pkcs12 or truststore/],
    [64, ['ops', '--format', 'pkcs21'], /unknown --format "pkcs21"\nhint: did you mean pkcs12\?/],
    [64, ['m1', '--format', 'pem'], /the member m1 has two certificates\nhint: use m1\/server or m1\/peer/],
    [64, ['m1/sever', '--format', 'pem'], /no user or certificate "m1\/sever"\nhint: did you mean m1\/server\?/],
    [64, ['ops', '--format', 'kubeadm'], /--format kubeadm exports a member|no user or certificate/],
    [
      64,
      ['ops', '--format', 'pem', '--out', '-', '--opaque'],
      /--opaque can't be used .*; --format pem writes several files/,
    ],
    [1, ['./nothing.crt', '--format', 'pem'], /cannot read .*nothing\.crt: there is no such file/],
    [1, [join(dir, 'quorate.yaml.crt'), '--format', 'pem'], /there is no such file/],
    [
      1,
      [crt, '--key', join(dir, 'members/m1/etc/quorate/peer.key'), '--format', 'pkcs12'],
      /peer\.key is not the key of/,
    ],
    [1, [crt, '--ca', crt, '--format', 'pem'], /was not issued by a CA of/],
  ];
  await Promise.all(
    findings.map(async ([expected, args, said]) => {
      const { code, stdout, stderr } = await run('export', ...args, ...(args.includes('--out') ? [] : ['--out', out]));
      t.deepEqual([code, stdout], [expected, ''], stderr);
      t.regex(stderr, said);
    }),
  );
  t.false(existsSync(out));
  // A certificate whose key is elsewhere: what needs no key can be had all the same.
  const alone = join(temporaryFolder(t), 'alone.crt');
  writeFileSync(alone, readFileSync(crt));
  const pem = await run('export', alone, '--format', 'pem', '--out', out);
  t.deepEqual([pem.code, filesBelow(out)], [0, ['alone.crt', 'ca.crt']], pem.stderr);
  const p12 = await run('export', alone, '--format', 'pkcs12', '--generate-password', '--out', out);
  t.is(p12.code, 1);
  t.regex(p12.stderr, /--format pkcs12 needs the private key of ops.*\nhint: .*--key/);
  t.notRegex(p12.stderr, /password of/);
});

const pyYaml = spawnSync('python3', ['-c', 'import yaml']).status === 0;
requires(pyYaml ? 'python3' : 'python3-yaml').test('another parser reads the same Secret', async (t) => {
  const { run } = setting(t);
  const { stdout } = await run('export', 'ops', '--format', 'k8s-secret', '--secret-name', 'yes', '--out', '-');
  const script = 'import json, sys, yaml; json.dump(yaml.safe_load(sys.stdin), sys.stdout)';
  const read = JSON.parse(execFileSync('python3', ['-c', script], { input: stdout, encoding: 'utf8' }));
  t.deepEqual(read, parse(stdout));
  t.is(read.metadata.name, 'yes');
});
