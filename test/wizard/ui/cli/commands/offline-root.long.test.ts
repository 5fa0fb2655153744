import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { authority, ec, workshop } from '../../../../pki/workshop.ts';
import { quorate, runHere, start } from '../../../../support/quorate.ts';
import { requires } from '../../../../support/required-tools.ts';

const openssl = requires('openssl');
const plan = `version: 1
cluster: { name: demo, run: systemd }
members: [{ name: m1, host: 10.0.0.1 }]
`;
const words = { QUORATE_CA_PASSPHRASE: 'correct horse' };

openssl.test('with an offline root, apply writes a CSR, and continues once the certificate is installed', async (t) => {
  const { make, path } = await workshop(t);
  const root = make('root', { extensions: authority, key: ec });
  const dir = path('quorate');
  const run = (...args: string[]) => runHere([...args, '--dir', dir], 0, words);
  const waits = /error: the CA in .* is waiting for its certificate\nhint: let the root CA sign .*\/pki\/ca\.csr as a/;
  const answers = `${plan}pki: { authority: offline-root }\n`;
  const init = await quorate(['init', '--answers', '-', '--yes', '--dir', dir], answers, words);
  t.is(init.code, 1);
  t.regex(init.stderr, waits);
  const key = readFileSync(join(dir, 'pki/ca.key'), 'utf8');
  t.regex(key, /BEGIN ENCRYPTED/);
  const planned = await run('plan');
  t.is(planned.code, 2);
  t.regex(
    planned.stdout,
    /^create +pki +key and certificate signing request of demo CA \(the root CA has not signed ca\.csr yet\)$/m,
  );
  for (const args of [['apply'], ['cert', 'issue', 'client', 'ci']]) {
    const again = await run(...args);
    t.is(again.code, 1);
    t.regex(again.stderr, waits);
  }
  t.is((await run('cert', 'ca-request')).stdout, `${dir}/pki/ca.csr\n`);

  const signed = path('signed.crt');
  const sign = [
    'x509',
    '-req',
    '-in',
    join(dir, 'pki/ca.csr'),
    '-CA',
    root.certificate,
    '-CAkey',
    root.key,
    '-days',
    '400',
  ];
  execFileSync('openssl', [...sign, '-copy_extensions', 'copy', '-out', signed], { stdio: 'ignore' });
  writeFileSync(path('cut.crt'), readFileSync(signed, 'utf8').slice(0, 300));
  for (const [file, message] of [
    [path('cut.crt'), /cut\.crt is truncated: a block has no END line/],
    [root.certificate, /the key is not that of root/],
    [signed, /no complete chain to a root; its issuer is root/],
  ] as const) {
    const refused = await run('cert', 'ca-install', file);
    t.is(refused.code, 1);
    t.regex(refused.stderr, message);
  }
  const installs = ['one', 'two'].map(() =>
    start(['cert', 'ca-install', signed, '--root', root.certificate, '--dir', dir], '', words),
  );
  const codes = (await Promise.all(installs.map(({ ended }) => ended))).map(({ code }) => code);
  t.deepEqual(codes.toSorted(), [0, 1]);
  const applied = await run('apply');
  t.is(applied.code, 0, applied.stderr);
  t.is(readFileSync(join(dir, 'pki/ca.key'), 'utf8'), key);
  t.is((await run('plan')).code, 0);
  execFileSync('openssl', [...sign, '-copy_extensions', 'copy', '-out', path('renewed.crt')], { stdio: 'ignore' });
  const renewed = await quorate(['cert', 'ca-install', path('renewed.crt'), '--root', root.certificate, '--dir', dir]);
  t.is(renewed.code, 0, renewed.stderr);
  t.regex(
    (await run('plan')).stdout,
    /replace +users\/root\/root\.crt +.* \(its file does not contain the intermediate/,
  );
  t.is((await run('apply')).code, 0);
  t.is((await run('plan')).code, 0);
  const user = join(dir, 'users/root/root.crt');
  const verify = ['verify', '-x509_strict', '-CAfile', join(dir, 'users/root/ca.crt'), '-untrusted', user, user];
  t.regex(execFileSync('openssl', verify, { encoding: 'utf8' }), /: OK/);
});

openssl.test('a CA can be imported before init, and keeps its passphrase', async (t) => {
  const { make, path } = await workshop(t);
  const old = make('old', { extensions: authority, key: ec });
  execFileSync('openssl', [
    'pkcs8',
    '-topk8',
    '-in',
    old.key,
    '-out',
    path('old.p8'),
    '-passout',
    'pass:correct horse',
  ]);
  const dir = path('quorate');
  const args = ['cert', 'ca-import', old.certificate, path('old.p8'), '--dir', dir];
  const locked = await quorate(args);
  t.is(locked.code, 1);
  t.regex(locked.stderr, /old\.p8 is encrypted, and there is no passphrase/);
  t.regex(
    (await quorate(args, '', { QUORATE_CA_PASSPHRASE: 'another one' })).stderr,
    /incorrect passphrase for .*old\.p8/,
  );
  t.false(existsSync(join(dir, 'pki')));
  const taken = await quorate([...args, '--json'], '', words);
  t.is(taken.code, 0, taken.stderr);
  t.like(JSON.parse(taken.stdout), { commonName: 'old', encrypted: true });
  const init = await quorate(['init', '--answers', '-', '--yes', '--dir', dir], plan, words);
  t.is(init.code, 0, init.stderr);
  const user = join(dir, 'users/root/root.crt');
  t.regex(execFileSync('openssl', ['verify', '-CAfile', old.certificate, user], { encoding: 'utf8' }), /: OK/);
});
