import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, symlinkSync, writeFileSync } from 'node:fs';
import { ensureFolder, PkiError, readBundle, readClientFiles, replaceFile } from '#pki';
import { requires } from '../support/required-tools.ts';
import { authority, workshop } from './workshop.ts';

const openssl = requires('openssl');

openssl.test('client certificates and keys are read in PEM and DER, and must match', async (t) => {
  const { path, make } = await workshop(t);
  const ca = make('ca', { extensions: authority });
  const ann = make('ann', { issuer: ca });
  const bob = make('bob', { issuer: ca });
  execFileSync('openssl', ['x509', '-in', ann.certificate, '-outform', 'DER', '-out', path('ann.der')]);
  const read = await readClientFiles({ ca: ca.certificate, certificate: path('ann.der'), key: ann.key });
  for (const pem of [read.ca, read.cert]) t.regex(pem ?? '', /^-----BEGIN CERTIFICATE-----\n/);
  t.regex(read.key ?? '', /^-----BEGIN PRIVATE KEY-----\n/);
  t.deepEqual(await readClientFiles({}), {});

  writeFileSync(path('junk'), 'junk\n');
  execFileSync('openssl', ['pkey', '-in', ann.key, '-aes256', '-passout', 'pass:x', '-out', path('sealed')]);
  for (const [paths, said] of [
    [{ certificate: ann.certificate, key: bob.key }, /bob\.key is not the key of .*ann\.crt/],
    [{ certificate: ann.certificate, key: path('junk') }, /junk contains no readable private key/],
    [{ certificate: ann.certificate, key: path('sealed') }, /sealed contains no readable private key/],
    [{ ca: path('junk') }, /junk/],
    [{ ca: ann.key }, /contains no certificate, only: private key/],
    [{ ca: path('nothing') }, /nothing: there is no such file/],
  ] as const) {
    const error = await t.throwsAsync(readClientFiles(paths), { instanceOf: PkiError });
    t.regex(error.message, said);
  }

  const key = path('key.der');
  execFileSync('openssl', ['pkey', '-in', ann.key, '-outform', 'DER', '-out', key]);
  for (const readWith of [readClientFiles, readBundle]) {
    const paths = { ca: ca.certificate, certificate: ann.certificate, key };
    const error = await t.throwsAsync(readWith(paths), { instanceOf: PkiError });
    t.regex(error.hint ?? '', /openssl pkey -inform DER -in \S+key\.der/);
  }
});

openssl.test('a pipe is never replaced, also behind a link, and nothing can be created below /proc', async (t) => {
  const { path } = await workshop(t);
  execFileSync('mkfifo', [path('pipe')]);
  symlinkSync(path('pipe'), path('link'));
  for (const name of ['pipe', 'link'])
    await t.throwsAsync(replaceFile(path(name), 'x', 0o600), {
      message: /is not a regular file and is not replaced/,
    });
  t.true(lstatSync(path('pipe')).isFIFO() && lstatSync(path('link')).isSymbolicLink());
  await t.throwsAsync(ensureFolder('/proc/nothing/can/be/made'), { instanceOf: PkiError });
  await ensureFolder(path('a/b/c'));
  t.true(existsSync(path('a/b/c')));
  await t.notThrowsAsync(ensureFolder(path('a/b/c')));
});
