// Checks the key, usages and names of a certificate.

import { type Certificate, isSignedBy, publicKeyOf } from '../x509/certificate.ts';
import { tryParseDer } from '../x509/der.ts';
import { extendedUsages, findExtension, isKnownExtension, keyUsages } from '../x509/extensions.ts';
import { type CertificateFields, certificateFieldsOf } from '../x509/fields.ts';
import { describeKey, isMlDsa } from '../x509/keys.ts';
import { permitsName } from '../x509/name-constraints.ts';
import { checkName } from '../x509/names.ts';
import type { ExtendedUsage } from '../x509/profiles.ts';
import { weakSignatureAlgorithms } from '../x509/signature-algorithms.ts';
import { errorFinding, type Finding, warningFinding } from './finding.ts';
import { goSupportFindings } from './go-support.ts';

export type CertificateUse = 'server' | 'peer' | 'client' | 'authority';

export interface CertificateExpectations {
  /** What the certificate is used for. If absent, no particular usage is required. */
  readonly use?: CertificateUse;
  readonly commonName?: string;
  /** The expected subject alternative names. Not compared when absent. */
  readonly names?: readonly string[];
  /** The certificate must not have names in this domain. */
  readonly forbiddenDomain?: string;
}

const rsaBitsMin = 2048;
/** The curves that Go supports, as do all other implementations. */
const curves: readonly string[] = ['prime256v1', 'secp384r1', 'secp521r1'];

const again = 'issue it again';

/** Finds weak or poorly supported keys and signatures. */
export function strengthFindings(certificate: Certificate, path: string): Finding[] {
  return [
    ...keyStrength(certificate, path),
    ...signatureStrength(certificate, path),
    ...goSupportFindings(certificate, path),
  ];
}

function keyStrength(certificate: Certificate, path: string): Finding[] {
  const hint = `${again} with a new key`;
  const key = publicKeyOf(certificate);
  if (key === undefined)
    return [errorFinding(path, 'weak-key', `${certificate.commonName} has an unreadable key`, hint)];
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  const type = key.asymmetricKeyType;
  const fine =
    type === 'ed25519' ||
    isMlDsa(type) ||
    (type === 'rsa' && (modulusLength ?? 0) >= rsaBitsMin) ||
    (type === 'ec' && curves.includes(namedCurve ?? ''));
  if (fine) return [];
  const message = `${certificate.commonName} has a weak or unsupported key: ${describeKey(key)}`;
  return [errorFinding(path, 'weak-key', message, hint)];
}

function signatureStrength(certificate: Certificate, path: string): Finding[] {
  const oid = tryParseDer(() => certificateFieldsOf(certificate))?.algorithm.oid ?? '';
  const digest = weakSignatureAlgorithms[oid];
  // A weak signature on a root is harmless, because nothing verifies it.
  if (digest === undefined || isSignedBy(certificate, certificate)) return [];
  return [errorFinding(path, 'weak-signature', `${certificate.commonName} is signed with ${digest}`, again)];
}

const usagesOf: Readonly<Record<Exclude<CertificateUse, 'authority'>, readonly [ExtendedUsage[], why: string]>> = {
  server: [['serverAuth', 'clientAuth'], "etcd's JSON gateway connects to its own member with it"],
  peer: [['serverAuth', 'clientAuth'], 'members connect to each other with it'],
  client: [['clientAuth'], 'clients authenticate with it'],
};

export function usageFindings(leaf: Certificate, path: string, use: CertificateUse | undefined): Finding[] {
  if (use === 'authority') return [];
  const findings: Finding[] = [];
  if (leaf.isAuthority) {
    findings.push(errorFinding(path, 'is-authority', `${leaf.commonName} is a CA certificate`, again));
  }
  const fields = tryParseDer(() => certificateFieldsOf(leaf));
  if (fields !== undefined && findExtension(fields, 'extKeyUsage') === undefined) {
    findings.push(warningFinding(path, 'no-usages', 'it has no extended key usage', again));
  } else if (use !== undefined) {
    const [wanted, why] = usagesOf[use];
    const missing = wanted.filter((usage) => !leaf.extendedUsages.includes(usage));
    if (missing.length > 0) {
      findings.push(errorFinding(path, 'wrong-usage', `it lacks ${missing.join(' and ')}: ${why}`, again));
    }
  }
  if (fields !== undefined && !signs(fields)) {
    const message = 'its key usage lacks digitalSignature, which TLS 1.3 requires';
    findings.push(errorFinding(path, 'wrong-usage', message, again));
  }
  for (const { oid, critical } of fields?.extensions ?? [])
    if (critical && !isKnownExtension(oid))
      findings.push(errorFinding(path, 'wrong-usage', `it has the unknown critical extension ${oid}`, again));
  return findings;
}

const anyExtendedUsage = '2.5.29.37.0';

/** Whether a CA has extended key usages that exclude servers, clients or both. */
export function restrictsUsages(authority: Certificate): boolean {
  if (!authority.isAuthority) return false;
  if (authority.extendedUsages.length > 0) return new Set(authority.extendedUsages).size === 1;
  const others = tryParseDer(() => extendedUsages(certificateFieldsOf(authority))) ?? [];
  return others.length > 0 && !others.includes(anyExtendedUsage);
}

/**
 * Reports CAs whose extended key usage excludes a usage that the leaf needs. Go and OpenSSL apply a CA's extended key
 * usage to all certificates below it.
 */
export function issuerUsageFindings(
  leaf: Certificate,
  issuers: readonly Certificate[],
  path: string,
  use: CertificateUse | undefined,
): Finding[] {
  if (use === 'authority') return [];
  const own = leaf.extendedUsages.length > 0 ? leaf.extendedUsages : usagesOf.peer[0];
  const wanted = use === undefined ? own : usagesOf[use][0];
  const hint = "issue the CA's certificate again, with the same key and no extended key usage";
  return issuers.filter(restrictsUsages).flatMap((issuer) => {
    const missing = wanted.filter((usage) => !issuer.extendedUsages.includes(usage));
    // If the leaf's purpose is unknown, the one usage that the CA allows may be enough.
    if (use === undefined && missing.length < wanted.length) return [];
    return missing.map((usage) =>
      errorFinding(path, 'wrong-usage', `its CA ${issuer.commonName} lacks ${usage}`, hint),
    );
  });
}

const signs = (fields: CertificateFields): boolean =>
  tryParseDer(() => keyUsages(fields)?.includes('digitalSignature') ?? true) ?? false;

/**
 * Whether clients will match the certificate's names against the address that they connect to. A certificate without
 * extended key usages is valid for every purpose, so its expected use decides.
 */
function needsHostNames({ extendedUsages }: Certificate, { use, names }: CertificateExpectations): boolean {
  if (extendedUsages.length > 0) return extendedUsages.includes('serverAuth');
  if (use === 'server' || use === 'client') return use === 'server';
  // If the list of expected names is empty, the peer has no https:// address, so no names are matched.
  return names === undefined ? use === 'peer' : names.length > 0;
}

/**
 * Warns about a leaf that OpenSSL would take for self-signed because it has the same subject as its CA. Unless the leaf
 * has both key identifiers, OpenSSL distinguishes it from its issuer only by the name and the key type.
 */
export function subjectFindings(leaf: Certificate, path: string, issuers: () => readonly Certificate[]): Finding[] {
  const fields = leaf.commonName === leaf.issuer ? tryParseDer(() => certificateFieldsOf(leaf)) : undefined;
  if (fields === undefined || !fields.subject.equals(fields.issuer)) return [];
  if (findExtension(fields, 'subjectKeyIdentifier') && findExtension(fields, 'authorityKeyIdentifier')) return [];
  const [issuer] = issuers();
  if (issuer === undefined || isSignedBy(leaf, leaf)) return [];
  if (publicKeyOf(issuer)?.asymmetricKeyType !== publicKeyOf(leaf)?.asymmetricKeyType) return [];
  const message = 'it has the same subject as its CA, and no key identifiers';
  return [warningFinding(path, 'same-subject', message, `${again} with another common name`)];
}

/**
 * Reports a CA without a key usage. RFC 5280 4.2.1.3 requires one, but Go and, by default, OpenSSL accept such a CA.
 */
export function authorityUsageFindings(authority: Certificate, path: string): Finding[] {
  const fields = tryParseDer(() => certificateFieldsOf(authority));
  if (!authority.isAuthority || fields === undefined || findExtension(fields, 'keyUsage') !== undefined) return [];
  const message = `${authority.commonName} has no key usage`;
  const hint = "issue the CA's certificate again with the same key, and the key usages keyCertSign and cRLSign";
  return [{ code: 'authority-without-usage', severity: 'info', message, hint, path }];
}

/** Checks the common name and the subject alternative names. */
export function nameFindings(
  leaf: Certificate,
  path: string,
  expected: CertificateExpectations,
  issuers = (): readonly Certificate[] => [],
): Finding[] {
  const { commonName, names, forbiddenDomain } = expected;
  const has = leaf.names.map(({ value }) => value);
  const findings: Finding[] = [];
  if (commonName !== undefined && leaf.commonName !== commonName) {
    const message = `its common name is ${JSON.stringify(leaf.commonName)}, not ${JSON.stringify(commonName)}`;
    findings.push(errorFinding(path, 'wrong-name', message, again));
  }
  if (needsHostNames(leaf, expected) && has.length + leaf.otherNames.length === 0) {
    const hint = 'issue it again with the host names and addresses that clients connect to';
    findings.push(errorFinding(path, 'no-names', 'it has no subject alternative names', hint));
    return findings;
  }
  const forbidden = has.filter((name) => forbiddenDomain !== undefined && `.${name}`.endsWith(`.${forbiddenDomain}`));
  if (forbidden.length > 0)
    findings.push(errorFinding(path, 'name-forbidden', `it has the forbidden name ${forbidden.join(', ')}`, again));
  if (names === undefined) return findings;
  const wanted = names.map(normalised);
  // Don't report a missing name that the CA forbids, because issuing the certificate again can't add it.
  const missing = wanted
    .filter((name) => !has.includes(name) && !has.includes(name.replace(/^[^.]+/, '*')))
    .filter((name) => tryParseDer(() => permitsName(issuers(), name)) ?? true);
  if (missing.length > 0)
    findings.push(errorFinding(path, 'names-missing', `missing names: ${missing.join(', ')}`, again));
  const surplus = [...has.filter((name) => !wanted.includes(name)), ...leaf.otherNames];
  if (surplus.length > 0) {
    findings.push(
      warningFinding(path, 'names-surplus', `names that are not in the plan: ${surplus.join(', ')}`, again),
    );
  }
  return findings;
}

function normalised(name: string): string {
  const verdict = checkName(name);
  return verdict.accepted ? verdict.name.value : name;
}
