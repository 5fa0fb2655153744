// Builds a company's hierarchy of CAs with openssl, from a description of each certificate.

import { execFileSync } from 'node:child_process';
import { sign, X509Certificate } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readCertificateFields } from '../../../pki/x509/fields.ts';

const keyOptions = {
  rsa: '-algorithm RSA -pkeyopt rsa_keygen_bits:2048',
  'rsa-1024': '-algorithm RSA -pkeyopt rsa_keygen_bits:1024',
  'rsa-pss': '-algorithm RSA-PSS -pkeyopt rsa_keygen_bits:2048',
  p256: '-algorithm EC -pkeyopt ec_paramgen_curve:P-256',
  p384: '-algorithm EC -pkeyopt ec_paramgen_curve:P-384',
  p521: '-algorithm EC -pkeyopt ec_paramgen_curve:P-521',
  brainpool: '-algorithm EC -pkeyopt ec_paramgen_curve:brainpoolP256r1',
  ed25519: '-algorithm ED25519',
} as const;

export interface CaProfile {
  readonly key?: keyof typeof keyOptions;
  /** As for `openssl req -subj`. */
  readonly subject?: string;
  /** The string types of the subject, as openssl's `string_mask`. */
  readonly stringMask?: string;
  /** In openssl's syntax. They are added to the usual extensions; undefined removes one of those. */
  readonly extensions?: Readonly<Record<string, string | undefined>>;
  /** Options of `openssl x509` for the signature and the serial number. */
  readonly signing?: string;
  /** Replaces bytes by as many others, for what openssl refuses to write. The issuer needs an RSA key. */
  readonly patch?: readonly [from: string, to: string];
}

export interface Hierarchy {
  readonly root?: CaProfile;
  /** A CA between the root and the issuing CA. */
  readonly policy?: CaProfile;
  /** The CA that Quorate gets. */
  readonly issuing?: CaProfile;
  /** Changes with which the root is issued again for the same key, after it has signed the CA below it. */
  readonly renewedRoot?: CaProfile;
}

export interface CaFiles {
  readonly certificate: string;
  readonly key: string;
  /** The certificates above it. */
  readonly issuers: string;
}

const usualExtensions = {
  basicConstraints: 'critical,CA:TRUE',
  keyUsage: 'critical,keyCertSign,cRLSign',
  subjectKeyIdentifier: 'hash',
  authorityKeyIdentifier: 'keyid',
};

/** The sections that extensions may refer to. */
const sections = `
[corp]
O=Corp
[other]
O=Other
[cps]
policyIdentifier=1.3.6.1.4.1.32473.1
CPS.1=http://pki.corp.example/cps
userNotice.1=@notice
[notice]
explicitText=BMP:Legal policy statement
`;

function openssl(folder: string, words: string, ...more: readonly string[]): void {
  execFileSync('openssl', [...words.split(' ').filter(Boolean), ...more], { cwd: folder, stdio: 'pipe' });
}

/** RSA keys take long to generate, so all hierarchies share the key of each level. */
const keys = new Map<string, Buffer>();

function writeKey(folder: string, name: string, type: keyof typeof keyOptions): void {
  const id = `${name} ${type}`;
  const key = keys.get(id) ?? execFileSync('openssl', ['genpkey', ...keyOptions[type].split(' ')], { stdio: 'pipe' });
  keys.set(id, key);
  writeFileSync(join(folder, `${name}.key`), key, { mode: 0o600 });
}

function patchCertificate(path: string, issuerKey: string, [from, to]: readonly [string, string]): void {
  const original = new X509Certificate(readFileSync(path)).raw.toString('latin1');
  const der = Buffer.from(original.replace(from, to), 'latin1');
  const signature = sign('sha256', readCertificateFields(der).signed, readFileSync(issuerKey));
  signature.copy(der, der.length - signature.length);
  writeFileSync(path, new X509Certificate(der).toString());
}

/** Signs a request as `issuer`, and returns the path of NAME.crt. */
export function signRequest(folder: string, csr: string, name: string, issuer: string, profile: CaProfile): string {
  const extensions = Object.entries({ ...usualExtensions, ...profile.extensions });
  const lines = extensions.flatMap(([type, value]) => (value === undefined ? [] : `${type}=${value}`));
  writeFileSync(join(folder, `${name}.ext`), lines.join('\n') + sections);
  const signer = issuer === name ? `-key ${name}.key -days 3650` : `-CA ${issuer}.crt -CAkey ${issuer}.key -days 1825`;
  openssl(folder, `x509 -req ${signer} -extfile ${name}.ext -out ${name}.crt ${profile.signing ?? ''} -in`, csr);
  const path = join(folder, `${name}.crt`);
  if (profile.patch !== undefined) patchCertificate(path, join(folder, `${issuer}.key`), profile.patch);
  return path;
}

function createCa(folder: string, name: string, issuer: string, profile: CaProfile = {}): string {
  const { key = 'p256', subject = `/O=Corp/CN=Corp ${name} CA`, stringMask = 'utf8only' } = profile;
  writeKey(folder, name, key);
  writeFileSync(join(folder, 'req.cnf'), `[req]\ndistinguished_name=dn\nstring_mask=${stringMask}\n[dn]\n`);
  openssl(folder, `req -new -utf8 -config req.cnf -key ${name}.key -out ${name}.csr -subj`, subject);
  return signRequest(folder, `${name}.csr`, name, issuer, profile);
}

export function createHierarchy(folder: string, { root, policy, issuing, renewedRoot }: Hierarchy): CaFiles {
  const above = [createCa(folder, 'root', 'root', root)];
  if (policy !== undefined) above.unshift(createCa(folder, 'policy', 'root', policy));
  const certificate = createCa(folder, 'issuing', policy === undefined ? 'root' : 'policy', issuing);
  if (renewedRoot !== undefined) createCa(folder, 'root', 'root', { ...root, ...renewedRoot });
  const issuers = join(folder, 'issuers.crt');
  writeFileSync(issuers, Buffer.concat(above.map((path) => readFileSync(path))));
  return { certificate, key: join(folder, 'issuing.key'), issuers };
}
