import { readFileSync, writeFileSync } from 'node:fs';
import test from 'ava';
import { readTlsPair } from '../../../cluster/tls/pair.js';
import { defaultTlsProtocol } from '../../../cluster/tls/protocol.js';
import { CompanyPki } from '../../support/company-pki.js';
import { folderOf, issue } from './certificates.js';
import { Revocations } from './revocations.js';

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
