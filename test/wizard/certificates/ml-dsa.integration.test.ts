import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { lintFile, mlDsaKeyTypes, supportsMlDsa } from '#pki';
import { temporaryFolder } from '../../support/folders.ts';
import { keyTypesIn } from '../../support/keys.ts';
import { exits } from '../../support/kit-copies.ts';
import { appliedCluster } from '../../support/local-cluster.ts';
import { runHere } from '../../support/quorate.ts';
import { requires, unavailable } from '../../support/required-tools.ts';

// ml-dsa.long.test.ts has the running cluster, OpenSSL and Go.

const withMlDsa = supportsMlDsa() ? requires() : unavailable('this Node.js lacks ML-DSA', true);

for (const keyType of mlDsaKeyTypes)
  withMlDsa.test(`an ${keyType} CA issues, signs requests of any type, revokes and verifies`, async (t) => {
    const cluster = await appliedCluster(t, { keyType });
    t.deepEqual(keyTypesIn(cluster.dir), [keyType]);
    t.regex(readFileSync(cluster.at('users/app/README.md'), 'utf8'), /needs a client that supports ML-DSA/);
    const authority = new X509Certificate(readFileSync(cluster.at('pki/ca.crt')));
    for (const [name, type] of [
      ['ann', keyType],
      ['bob', 'ecdsa-p256'],
    ] as const) {
      const folder = temporaryFolder(t);
      await runHere(['user', 'request', name, '--key-type', type, '--out', folder]);
      await exits(t, cluster, 0, 'cert', 'issue', 'client', name, '--csr', join(folder, `${name}.csr`));
      t.true(new X509Certificate(readFileSync(cluster.at(`issued/client/${name}.crt`))).verify(authority.publicKey));
    }
    await exits(t, cluster, 0, 'cert', 'verify');
    await exits(t, cluster, 0, 'cert', 'revoke', 'ann', '--yes');
    t.regex((await exits(t, cluster, 1, 'cert', 'verify', cluster.at('issued/client/ann.crt'))).stdout, /revoked/);
    for (const path of ['pki/ca.crt', 'pki/ca.crl', 'users/app/app.crt', 'members/m1/etc/quorate/peer.crt'])
      t.deepEqual(
        (await lintFile(cluster.at(path))).flatMap(({ findings }) => findings),
        [],
        path,
      );
  });
