import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'ava';
import type { TlsFiles } from '../../../cluster/tls/pair.ts';
import { until } from '../../support/wait.ts';
import { type Authority, folderOf, issue, makeAuthority } from '../tls/certificates.ts';
import { contexts, heartbeat, introduce, openMember } from './peers.ts';

interface Intermediate {
  readonly file: string;
  readonly usages?: string;
  readonly days?: number;
  /** Certifies this one's name and key again. */
  readonly like?: string;
}

function intermediate(
  folder: string,
  above: Authority,
  { file, usages, days = 2, like = file }: Intermediate,
): Authority {
  const at = (name: string): string => join(folder, name);
  const openssl = (...args: readonly string[]) => execFileSync('openssl', args, { stdio: 'pipe' });
  const [cert, key, csr] = [at(`${file}.crt`), at(`${like}.key`), at(`${like}.csr`)];
  const limits = usages === undefined ? '' : `extendedKeyUsage=${usages}\n`;
  writeFileSync(at('ca.ext'), `basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign\n${limits}`);
  const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
  if (like === file) openssl('req', ...newKey, '-keyout', key, '-out', csr, '-subj', `/CN=${file}`);
  const signer = ['-CA', above.cert, '-CAkey', above.key, '-CAcreateserial', '-extfile', at('ca.ext')];
  openssl('x509', '-req', '-in', csr, '-out', cert, '-days', String(days), ...signer);
  return { cert, key };
}

for (const withDecoy of [false, true]) {
  test(`a CA for clients cannot certify a member${withDecoy ? ', even behind a decoy in the chain' : ''}`, async (t) => {
    const folder = folderOf(t);
    const root = makeAuthority(folder);
    const member = (name: string, issuer: Authority, ...chain: readonly Authority[]): TlsFiles => {
      const files = issue(folder, issuer, { name, comment: 'issued by quorate as peer' });
      for (const { cert } of [...chain, issuer]) appendFileSync(files.cert, readFileSync(cert));
      return { ...files, ca: root.cert };
    };
    const ordinary = intermediate(folder, root, { file: 'ordinary' });
    const clients = intermediate(folder, root, { file: 'clients', usages: 'clientAuth' });
    // OpenSSL skips the expired decoy, and Node reports it.
    const forger = makeAuthority(join(folder, 'forger'));
    const decoys = withDecoy ? [intermediate(folder, forger, { file: 'decoy', like: 'clients', days: 0 })] : [];
    for (const { cert } of decoys) {
      const expiresAt = Date.parse(new X509Certificate(readFileSync(cert)).validTo);
      await until('the decoy has expired', () => Date.now() > expiresAt + 1000);
    }
    const one = await openMember(t, { id: 1n, files: member('m1', ordinary) });
    const two = await openMember(t, { id: 2n, files: member('m2', ordinary) });
    const forged = await openMember(t, { id: 3n, files: member('m3', clients, ...decoys) });
    introduce(one, two, forged);

    two.network.send([heartbeat(two, one, 1)]);
    await until('a member with an ordinary intermediate CA is heard', () => contexts(one.heard).includes(1));
    forged.network.send([heartbeat(forged, one, 2)]);
    await until('the forged member is rejected', () =>
      one.logger.lines.some(({ fields }) =>
        /^its certificate was issued by a CA that is not trusted for peer/.test(String(fields.reason)),
      ),
    );
    t.deepEqual(contexts(one.heard), [1]);
  });
}
