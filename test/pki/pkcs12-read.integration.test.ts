import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import test, { type ExecutionContext } from 'ava';
import { PFX } from 'pkijs';
import { createPkcs12, openPkcs12, readBundle } from '#pki';
import { readPkcs12 } from '../../pki/bundles/pkcs12-read.ts';
import { requires } from '../support/required-tools.ts';
import { bench } from './setting.ts';

const password = 'open sesame';

async function setUp(t: ExecutionContext) {
  const { ca, write } = await bench(t);
  const { certificate, key } = await write('app');
  const { keyPem = '', ...bundle } = await readBundle({ certificate, key, ca });
  const create = (isLegacy = false) => createPkcs12({ bundle: { ...bundle, keyPem }, name: 'app', password, isLegacy });
  return { create, bundle, keyPem, certificate, key };
}

test("Quorate's own PKCS#12 files open with their password only", async (t) => {
  const { create, bundle, keyPem } = await setUp(t);
  for (const isLegacy of [false, true]) {
    const file = await create(isLegacy);
    const { key, certificates } = await openPkcs12(file, 'app.p12', password);
    t.is(key.export({ type: 'pkcs8', format: 'pem' }), keyPem);
    t.deepEqual(
      certificates.map(({ fingerprint }) => fingerprint),
      [bundle.leaf.fingerprint, bundle.authority.fingerprint],
    );
    await t.throwsAsync(openPkcs12(file, 'app.p12'), { code: 'passphrase-needed' });
    await t.throwsAsync(openPkcs12(file, 'app.p12', `${password}\0`), { code: 'passphrase-wrong' });
  }
});

test('a PKCS#12 file with two billion iterations is given up', async (t) => {
  const pfx = PFX.fromBER(new Uint8Array(await (await setUp(t)).create()));
  Object.assign(pfx.macData ?? {}, { iterations: 2 ** 31 - 1 });
  await t.throwsAsync(readPkcs12(Buffer.from(pfx.toSchema().toBER()), 'slow.p12', password, 2_000), {
    code: 'key-unreadable',
    message: 'slow.p12 was not decrypted within 2 s',
  });
});

requires('openssl').test('a PKCS#12 file without a MAC opens, and asks for its password', async (t) => {
  const { certificate, key } = await setUp(t);
  const args = ['-export', '-nomac', '-in', certificate, '-inkey', key, '-passout', `pass:${password}`];
  const file = execFileSync('openssl', ['pkcs12', ...args]);
  await t.notThrowsAsync(openPkcs12(file, 'app.p12', password));
  await t.throwsAsync(openPkcs12(file, 'app.p12'), { code: 'passphrase-needed' });
  await t.throwsAsync(openPkcs12(file, 'app.p12', 'another'), { code: 'passphrase-wrong' });
});

requires('keytool').test('a keystore with two keys is refused', async (t) => {
  const file = (await bench(t)).path('two.p12');
  const store = ['-keystore', file, '-storetype', 'PKCS12', '-storepass', password];
  for (const name of ['a', 'b'])
    execFileSync('keytool', ['-genkeypair', '-keyalg', 'EC', '-alias', name, '-dname', `CN=${name}`, ...store], {
      stdio: 'pipe',
    });
  await t.throwsAsync(openPkcs12(readFileSync(file), 'two.p12', password), {
    message: 'two.p12 contains 2 private keys instead of one',
  });
});
