// The CA as the package exports it: with checked options.

import * as pki from '#pki';
import {
  CallChecker,
  type Check,
  type Fields,
  ifGiven,
  listOf,
  objectWith,
  optional,
  required,
  text,
  textArgument,
} from './options.js';

const checker = new CallChecker((message, hint) => new pki.PkiError('request-refused', message, { hint }));

const customProfile = objectWith<pki.CustomProfile>({
  name: text,
  extendedUsages: listOf(text),
  nameKinds: listOf(text),
  namesRequired: optional,
  commonName: text,
  organization: optional,
  daysDefault: required,
  daysMax: required,
});

const profile: Check = (value, path) => (typeof value === 'string' ? undefined : customProfile(value, path));

const leafFields: Fields<Parameters<pki.Authority['recertify']>[0]> = {
  profile,
  commonName: text,
  organization: optional,
  names: listOf(text),
  optionalNames: optional,
  fallbackCommonName: optional,
  days: optional,
  endsWithCa: optional,
};

function checkCalls(authority: pki.Authority): pki.Authority {
  checker.methods(authority, {
    issue: [objectWith<pki.IssueRequest>({ ...leafFields, keyType: optional, keyPem: optional, now: optional })],
    certify: [objectWith<pki.CertifyRequest>({ ...leafFields, csr: required, now: optional })],
    recertify: [objectWith({ ...leafFields, days: required })],
    delegate: [
      objectWith<Parameters<pki.Authority['delegate']>[0]>({
        commonName: text,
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
  folder: text,
  commonName: text,
  organization: optional,
  passphrase: optional,
  keyType: optional,
  days: optional,
  now: optional,
  root: ifGiven(objectWith({ commonName: text, days: required })),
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
  [textArgument('folder'), ifGiven(textArgument('passphrase'))],
  async (folder, passphrase) => checkCalls(await pki.openAuthority(folder, passphrase)),
);
