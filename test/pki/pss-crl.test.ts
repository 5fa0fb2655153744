import { readFileSync, writeFileSync } from 'node:fs';
import { parseCertificate } from '#pki';
import { isCrlSignedBy } from '../../pki/verify/revocation.ts';
import { CompanyPki } from '../support/company-pki.ts';
import { temporaryFolder } from '../support/folders.ts';
import { requires } from '../support/required-tools.ts';

requires('openssl').test('a revocation list with an RSA-PSS signature counts for its CA, and for no other', (t) => {
  const pki = new CompanyPki(temporaryFolder(t));
  for (const name of ['ca', 'other'])
    pki.openssl(`req -x509 -newkey rsa:2048 -nodes -keyout ${name}.key -out ${name}.crt -subj /CN=CA`);
  writeFileSync(pki.path('index.txt'), '');
  writeFileSync(pki.path('ca.cnf'), '[ca]\ndefault_ca = own\n[own]\ndatabase = index.txt\ndefault_md = sha256\n');
  pki.openssl(
    'ca -config ca.cnf -gencrl -crldays 1 -cert ca.crt -keyfile ca.key -sigopt rsa_padding_mode:pss -out crl.pem',
  );
  pki.openssl('crl -in crl.pem -outform der -out crl.der');
  const isSignedBy = (file: string): boolean =>
    isCrlSignedBy(readFileSync(pki.path('crl.der')), parseCertificate(readFileSync(pki.path(file), 'utf8'), file));
  t.deepEqual(['ca.crt', 'other.crt'].map(isSignedBy), [true, false]);
});
