import { X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { readTlsPair } from '../../../cluster/tls/pair.ts';
import { defaultTlsProtocol } from '../../../cluster/tls/protocol.ts';
import { CompanyPki } from '../../support/company-pki.ts';
import { folderOf, issue, makeAuthority } from './certificates.ts';
import { Revocations } from './revocations.ts';

test('a revocation list is accepted only from a CA whose whole chain leads to a trusted one', (t) => {
  const pki = new CompanyPki(folderOf(t));
  pki.issue('upper', { pathLength: 2 });
  pki.issue('middle', { issuer: 'upper' });
  pki.issue('lower', { issuer: 'middle' });
  pki.issue('namesake', { issuer: 'upper' });
  const lower = { cert: pki.path('lower.crt'), key: pki.path('lower.key') };
  const { key } = issue(pki.folder, lower, { name: 'm1' });
  const files = { key, cert: pki.path('chain.crt'), ca: pki.path('root.crt'), crl: pki.path('lower.crl') };
  const revocations = new Revocations(pki.folder, lower);
  revocations.revokeSerial('1234');
  revocations.write(files.crl);
  const readWith = (...chain: string[]) => {
    writeFileSync(files.cert, ['m1', ...chain].map((name) => readFileSync(pki.path(`${name}.crt`))).join(''));
    return readTlsPair(files, defaultTlsProtocol);
  };

  t.is(readWith('lower', 'middle', 'upper').revocation?.size, 1);
  t.is(readWith('middle', 'root', 'lower', 'upper').revocation?.size, 1);
  t.throws(() => readWith('lower', 'middle'), { message: /not trusted here/ });
  t.throws(() => readWith('lower', 'namesake', 'upper'), { message: /not signed by the CA that it names/ });
});

test('OpenSSL is given the root of a certificate only where it would send exactly that chain', (t) => {
  const pki = new CompanyPki(folderOf(t));
  pki.issue('middle');
  const authorityOf = (name: string) => ({ cert: pki.path(`${name}.crt`), key: pki.path(`${name}.key`) });
  issue(pki.folder, authorityOf('root'), { name: 'of-root' });
  issue(pki.folder, authorityOf('middle'), { name: 'of-middle' });
  makeAuthority(pki.folder, 'other');
  const pemOf = (name: string): string => new X509Certificate(readFileSync(pki.path(`${name}.crt`))).toString();
  const cases = [
    { own: ['of-root'], trusted: ['other', 'root'], given: ['of-root', 'root'] },
    { own: ['of-root'], trusted: ['other'], given: ['of-root'] },
    { own: ['of-root'], trusted: ['root', 'root'], given: ['of-root'] },
    { own: ['of-root', 'root'], trusted: ['root'], given: ['of-root', 'root'] },
    { own: ['of-middle'], trusted: ['middle', 'root'], given: ['of-middle'] },
    { own: ['of-middle', 'middle'], trusted: ['root'], given: ['of-middle', 'middle'] },
    { own: ['other'], trusted: ['other'], given: ['other'] },
  ];
  for (const { own, trusted, given } of cases) {
    const files = { key: pki.path(`${own[0]}.key`), cert: pki.path('own.pem'), ca: pki.path('trusted.pem') };
    writeFileSync(files.cert, own.map(pemOf).join('\n'));
    writeFileSync(files.ca, trusted.map(pemOf).join('\n'));
    const { options } = readTlsPair(files, defaultTlsProtocol);
    t.is(options.cert, given.map(pemOf).join('\n'), `${own}, trusting ${trusted}`);
  }
});
