import { createPrivateKey } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { haveSameKey } from '../../pki/index.js';
import { testAuthority } from '../support/certificates.js';
import { temporaryFolder } from '../support/folders.js';
import { opensslFiles } from '../support/hand-made-etcd.js';
import { requires } from '../support/required-tools.js';

requires('openssl').test('a key can still be loaded after keys of different types were compared', async (t) => {
  const folder = temporaryFolder(t);
  await opensslFiles(folder, {});
  const rsa = { pem: await readFile(join(folder, 'ca.crt'), 'utf8') };
  const ecdsa = await (await testAuthority(t)).client('ann');
  t.true(haveSameKey(rsa, rsa));
  t.false(haveSameKey(rsa, { pem: ecdsa.cert }));
  t.is(createPrivateKey(ecdsa.key).asymmetricKeyType, 'ec');
});
