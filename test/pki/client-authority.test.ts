import { execFileSync, spawnSync } from 'node:child_process';
import { createPublicKey } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ClientAuthority, createAuthority, generateKey, peerName } from '#pki';
import { temporaryFolder } from '../support/folders.ts';
import { requires } from '../support/required-tools.ts';

const now = new Date();
const subject = { commonName: 'demo CA', days: 3650, keyType: 'ecdsa-p256', now } as const;

for (const root of [undefined, { commonName: 'demo root CA', days: 3650 }]) {
  requires('openssl').test(
    `a CA ${root === undefined ? 'below a root' : 'below an intermediate'} issues clients, and openssl accepts nothing else of it`,
    async (t) => {
      const folder = temporaryFolder(t);
      const authority = await createAuthority({ ...subject, folder: join(folder, 'pki'), root });
      t.teardown(() => authority.close());
      const made = await authority.delegate({ commonName: 'demo clients CA', days: 365, keyType: 'ecdsa-p256', now });
      const clients = new ClientAuthority(made.chainPem, made.keyPem);
      const key = createPublicKey(await generateKey('ecdsa-p256'));
      const ann = await clients.issue({ commonName: 'ann.smith', key, days: 7, now });
      await t.throwsAsync(clients.issue({ commonName: peerName, key, days: 7, now }), { code: 'request-refused' });

      const path = (name: string, content: string): string => {
        writeFileSync(join(folder, name), content);
        return join(folder, name);
      };
      const top = path('root.crt', (authority.issuers.at(-1) ?? authority.certificate).pem);
      const between = path('between.crt', made.chainPem);
      const verdict = (certificate: string, purpose: string) =>
        spawnSync('openssl', ['verify', '-purpose', purpose, '-CAfile', top, '-untrusted', between, certificate], {
          encoding: 'utf8',
        });
      t.is(verdict(path('ann.crt', ann.certificatePem), 'sslclient').status, 0);
      t.not(verdict(join(folder, 'ann.crt'), 'sslserver').status, 0);

      // What somebody signs who has the key, whatever our policy says: a member's certificate, as etcd recognizes them.
      const [caKey, forged] = [path('ca.key', made.keyPem), join(folder, 'forged.crt')];
      const extensions = path('forged.cnf', `subjectAltName=DNS:${peerName}\nextendedKeyUsage=serverAuth,clientAuth\n`);
      const openssl = (...args: readonly string[]) => execFileSync('openssl', args, { stdio: 'pipe' });
      openssl('req', '-new', '-key', caKey, '-subj', '/CN=m1', '-out', join(folder, 'forged.csr'));
      const signing = ['-CA', path('ca.crt', made.certificatePem), '-CAkey', caKey, '-extfile', extensions];
      openssl('x509', '-req', '-in', join(folder, 'forged.csr'), '-days', '1', ...signing, '-out', forged);
      t.regex(verdict(forged, 'sslclient').stderr, /excluded subtree violation/);
    },
  );
}
