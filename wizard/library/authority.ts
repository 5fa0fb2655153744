// The CA as the package exports it: with checked options.

import * as z from 'zod';
import * as pki from '#pki';
import { CallChecker, chosenBy, type Fields, objectWith, optional, required, textArgument } from './call-checker.ts';

const checker = new CallChecker((message, hint) => new pki.PkiError('request-refused', message, { hint }));

const customProfile = objectWith<pki.CustomProfile>({
  name: z.string(),
  extendedUsages: z.array(z.string()),
  nameKinds: z.array(z.string()),
  namesRequired: optional,
  commonName: z.string(),
  organization: optional,
  daysDefault: required,
  daysMax: required,
});

const profile = chosenBy((value) => (typeof value === 'string' ? z.string() : customProfile));

const leafFields: Fields<Parameters<pki.Authority['recertify']>[0]> = {
  profile,
  commonName: z.string(),
  organization: optional,
  names: z.array(z.string()),
  optionalNames: optional,
  fallbackCommonName: optional,
  days: optional,
  endsWithCa: optional,
  notAfter: optional,
};

function checkCalls(authority: pki.Authority): pki.Authority {
  checker.methods(authority, {
    issue: [objectWith<pki.IssueRequest>({ ...leafFields, keyType: optional, keyPem: optional, now: optional })],
    certify: [objectWith<pki.CertifyRequest>({ ...leafFields, csr: required, now: optional })],
    recertify: [objectWith({ ...leafFields, days: required })],
    delegate: [
      objectWith<Parameters<pki.Authority['delegate']>[0]>({
        commonName: z.string(),
        days: required,
        keyType: optional,
        peerDomain: optional,
        keyPem: optional,
        now: required,
      }),
    ],
  });
  return authority;
}

const createOptions = objectWith<pki.CreateAuthorityOptions>({
  folder: z.string(),
  commonName: z.string(),
  organization: optional,
  passphrase: optional,
  keyType: optional,
  days: optional,
  now: optional,
  root: objectWith({ commonName: z.string(), days: required }).optional(),
  token: optional,
  permitted: optional,
});

/**
 * Creates a CA and its folder.
 * @throws {@link PkiError} `authority-exists`, `request-refused`, `passphrase-refused`
 */
export const createAuthority: typeof pki.createAuthority = checker.async(
  'createAuthority',
  [createOptions],
  async (options) => checkCalls(await pki.createAuthority(options)),
);

/**
 * Opens an existing CA.
 * @throws {@link PkiError} `authority-absent`, `passphrase-needed`, `passphrase-wrong`
 */
export const openAuthority: typeof pki.openAuthority = checker.async(
  'openAuthority',
  [textArgument('folder'), textArgument('passphrase').optional()],
  async (folder, passphrase) => checkCalls(await pki.openAuthority(folder, passphrase)),
);
