import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import test from 'ava';
import { createAuthority } from '#pki';
import { temporaryFolder } from '../support/folders.ts';

test('a CA and a certificate need no time, validity or key type', async (t) => {
  const authority = await createAuthority({ folder: join(temporaryFolder(t), 'ca'), commonName: 'demo CA' });
  const { certificatePem } = await authority.issue({ profile: 'server', commonName: 'db1', names: ['db1'] });
  await authority.close();
  const describe = (pem: string) => {
    const { validTo, publicKey } = new X509Certificate(pem);
    return [Math.round((Date.parse(validTo) - Date.now()) / 86_400_000), publicKey.asymmetricKeyDetails?.namedCurve];
  };
  t.deepEqual(describe(authority.certificate.pem), [3650, 'secp384r1']);
  t.deepEqual(describe(certificatePem), [365, 'secp384r1']);
});
