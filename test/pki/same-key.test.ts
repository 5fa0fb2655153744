import { createPrivateKey } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { haveSameKey } from '../../pki/index.ts';
import { testAuthority } from '../support/certificates.ts';
import { temporaryFolder } from '../support/folders.ts';
import { opensslFiles } from '../support/hand-made-etcd.ts';
import { requires } from '../support/required-tools.ts';

requires('openssl').test('a key can still be loaded after keys of different types were compared', async (t) => {
  const folder = temporaryFolder(t);
  await opensslFiles(folder, {});
  const rsa = { pem: await readFile(join(folder, 'ca.crt'), 'utf8') };
  const ecdsa = await (await testAuthority(t)).client('ann');
  t.true(haveSameKey(rsa, rsa));
  t.false(haveSameKey(rsa, { pem: ecdsa.cert }));
  t.is(createPrivateKey(ecdsa.key).asymmetricKeyType, 'ec');
});
