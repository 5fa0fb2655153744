import { X509Certificate } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import test from 'ava';
import { isSignedBy, precheckKeyPair, readCertificate, readExistingKeyPair, writeKeyPair } from '#pki';
import { isSignatureKnown } from '../../pki/x509/certificate.js';
import { toPem } from '../../pki/x509/pem.js';
import { bench } from './setting.js';

test('checks in advance vouch neither for another CA, nor for files that change afterwards', async (t) => {
  const { folder, issue, authority } = await bench(t);
  const ca = authority.certificate;
  const paths = { certificate: join(folder, 'a.crt'), key: join(folder, 'a.key') };
  await writeKeyPair(paths, await issue());
  await precheckKeyPair(paths, ca);
  const leaf = await readCertificate(paths.certificate);
  t.true(isSignatureKnown(leaf, ca));
  t.true(isSignedBy(leaf, ca));

  const namesake = (await bench(t)).authority.certificate;
  await precheckKeyPair(paths, namesake);
  t.false(isSignedBy(leaf, namesake));

  await writeFile(paths.key, (await issue()).keyPem);
  t.is((await readExistingKeyPair(paths)).key, 'differs');

  const damaged = Buffer.from(new X509Certificate(leaf.pem).raw);
  damaged.subarray(-8).reverse();
  await writeFile(paths.certificate, toPem('CERTIFICATE', damaged));
  await precheckKeyPair(paths, ca);
  t.false(isSignedBy(await readCertificate(paths.certificate), ca));
});
