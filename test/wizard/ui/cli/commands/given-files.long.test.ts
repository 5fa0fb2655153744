import { execFileSync } from 'node:child_process';
import { copyFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import { parsePlanText } from '../../../../../wizard/plan/parse.ts';
import { temporaryFolder } from '../../../../support/folders.ts';
import { plannedCluster } from '../../../../support/local-cluster.ts';
import { quorate, start } from '../../../../support/quorate.ts';

/** Command lines that read a file which a person names; `FILE` is that. */
const readers: readonly (readonly string[])[] = [
  ['init', '--answers', 'FILE', '--dry-run'],
  ['access', 'plan', '--file', 'FILE', '--endpoints', 'http://127.0.0.1:1'],
  ['doctor', 'FILE'],
  ['access', 'export', '--endpoints', 'https://127.0.0.1:1', '--cacert', 'FILE'],
  ['access', 'export', '--endpoints', 'https://127.0.0.1:1', '--cert', 'FILE', '--key', 'FILE'],
  ['serve', '--config-file', 'FILE'],
  ['serve', '--name', 'm1', '--data-dir', 'DIR/data', '--listen-client-urls', 'https://127.0.0.1:1'].concat([
    '--advertise-client-urls',
    'https://127.0.0.1:1',
    '--cert-file',
    'FILE',
    '--key-file',
    'FILE',
  ]),
];

const endsMs = 60_000;

test('a pipe and a device are refused wherever a file is named', async (t) => {
  const folder = temporaryFolder(t);
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  for (const words of readers) {
    for (const file of ['/dev/zero', pipe]) {
      const given = words.map((word) => word.replace('FILE', file).replace('DIR', folder));
      const run = start(given, '', { QUORATE_DIR: folder });
      const timer = setTimeout(() => run.kill('SIGKILL'), endsMs);
      const { code, stderr } = await run.ended.finally(() => clearTimeout(timer));
      // As etcd does, a member exits with 2 for an invalid flag.
      t.true(code === 1 || code === (words[0] === 'serve' ? 2 : 64), `${given.join(' ')}: ${code} ${stderr}`);
      t.true(stderr.includes(file) && !stderr.includes('bug in quorate'), `${given.join(' ')}: ${stderr}`);
    }
  }
});

test('a plan that is a pipe is refused, and one saved by Notepad or PowerShell is read', async (t) => {
  const cluster = await plannedCluster(t);
  const plan = execFileSync('cat', [cluster.at('quorate.yaml')], { encoding: 'utf8' });
  writeFileSync(cluster.at('quorate.yaml'), Buffer.from(`\ufeff${plan}`, 'utf16le'));
  t.is((await cluster.run(['plan', '--offline', '--json'])).code, 2);
  writeFileSync(cluster.at('quorate.yaml'), Buffer.from(plan.replace('/app/', '/müller/'), 'latin1'));
  const { code, stderr } = await cluster.run(['plan', '--offline']);
  t.is(code, 1);
  t.regex(stderr, /quorate\.yaml is not valid UTF-8 in line 6\nhint: save it/);
  copyFileSync(cluster.at('quorate.yaml'), cluster.at('latin1.yaml'));
  const answers = await quorate([
    'init',
    '--answers',
    cluster.at('latin1.yaml'),
    '--dry-run',
    '--dir',
    cluster.at('new'),
  ]);
  t.regex(answers.stderr, /^error: the answers can't be read: .*latin1\.yaml is not valid UTF-8/);
  execFileSync('rm', [cluster.at('quorate.yaml')]);
  symlinkSync('/dev/zero', cluster.at('quorate.yaml'));
  t.regex((await cluster.run(['plan', '--offline'])).stderr, /quorate\.yaml is too large/);
});

test('a plan with 10,000 users is read', (t) => {
  const users = Array.from({ length: 10_000 }, (_, at) => `    - { name: user${at}, roles: [root] }\n`).join('');
  const text = `version: 1\ncluster: { name: demo }\nmembers: [{ name: m1, host: 10.0.0.1 }]\naccess:\n  users:\n${users}`;
  t.is(parsePlanText(text, 'quorate.yaml').plan.access.users.length, 10_000);
});

test('a passphrase must be UTF-8, and its byte order mark and line ending are ignored', async (t) => {
  const cluster = await plannedCluster(t);
  const secret = 'grüner Tee um fünf';
  const apply = (input: Buffer) => quorate(['apply', '--dir', cluster.dir, '--ca-passphrase-fd', '0'], input);
  t.regex(
    (await apply(Buffer.from(secret, 'latin1'))).stderr,
    /the passphrase is not valid UTF-8\nhint: save the file/,
  );
  t.regex((await apply(Buffer.from(`\ufeff${secret}`, 'utf16le'))).stderr, /the passphrase is encoded in UTF-16/);
  t.is((await apply(Buffer.from(`\ufeff${secret}\r\n`))).code, 0);
  const again = await quorate(['cert', 'issue', 'client', 'ci', '--dir', cluster.dir], '', {
    QUORATE_CA_PASSPHRASE: secret,
  });
  t.is(again.code, 0, again.stderr);
});

test('doctor reads YAML in UTF-16, and refuses a unit in it', async (t) => {
  const [unit, yaml] = ['etcd.service', 'etcd.yml'].map((name) => join(temporaryFolder(t), name)) as [string, string];
  const text = '\ufeffname: m1\npeer-transport-security:\n  auto-tls: true\n';
  for (const file of [unit, yaml]) writeFileSync(file, Buffer.from(text, 'utf16le'));
  t.regex((await quorate(['doctor', unit])).stderr, /is encoded in UTF-16.*\nhint: save it as UTF-8: iconv/);
  t.regex((await quorate(['doctor', yaml, '--json'])).stdout, /"auto-tls"/);
});
