// A company's RSA root, which signs one intermediate CA in different ways.

import { writeFileSync } from 'node:fs';
import type { ExecutionContext } from 'ava';
import { CompanyPki } from '../../support/company-pki.ts';
import { temporaryFolder } from '../../support/folders.ts';

export const pss = '-sigopt rsa_padding_mode:pss';

export function createRsaCompany(t: ExecutionContext) {
  const pki = new CompanyPki(temporaryFolder(t));
  // Go can't verify the root's own signature either, and does not have to.
  pki.openssl(
    `req -x509 -newkey rsa:2048 -nodes -keyout root.key -out root.crt -days 3650 -subj /CN=Root ${pss} -sigopt rsa_pss_saltlen:max`,
  );
  pki.openssl('ecparam -genkey -noout -name prime256v1 -out original.key');
  writeFileSync(pki.path('ca.ext'), 'basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign\n');
  return {
    pki,
    /** Writes ca.crt with these options of openssl, and returns the arguments of `cert ca-import`. */
    issue(signing: string, encoding = 'named_curve'): readonly string[] {
      pki.openssl(`ec -in original.key -param_enc ${encoding} -out ca.key`);
      pki.openssl('req -new -key ca.key -subj /CN=Issuing -out ca.csr');
      pki.openssl(
        `x509 -req -in ca.csr -CA root.crt -CAkey root.key -days 1825 -extfile ca.ext -out ca.crt ${signing}`,
      );
      return [pki.path('ca.crt'), pki.path('ca.key'), '--root', pki.path('root.crt')];
    },
  };
}
