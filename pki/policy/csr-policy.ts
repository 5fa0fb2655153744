// Decides whether a certificate signing request (CSR) can be granted, and which of its fields are ignored. The content
// of a certificate comes from the caller's request and the profile, not from the CSR. A CSR for another name or for a
// CA certificate is rejected, because its author would not get the certificate that they expect. Anything else that
// exceeds the profile is ignored, with a note.

import { command } from '../commands.ts';
import { quote } from '../files/text.ts';
import { type Certificate, keyMatchesCertificate } from '../x509/certificate.ts';
import { type CertificateRequest, subjectValues } from '../x509/csr.ts';
import type { RequestedName } from '../x509/csr-extensions.ts';
import { checkName } from '../x509/names.ts';
import { type Profile, profileName } from '../x509/profiles.ts';
import {
  type FieldFinding,
  fieldFindings,
  type LeafRequest,
  maxSubjectAltNames,
  normalizeSubjectNames,
  rejectRequest,
  requestFindings,
} from './policy.ts';

const authorityUsages = ['keyCertSign', 'cRLSign'];

const again = 'ask for a new request: quorate user request NAME';

/** Returns every reason why `csr` cannot be certified as `request` says. */
function csrFindings(csr: CertificateRequest, request: Pick<LeafRequest, 'commonName' | 'names'>): FieldFinding[] {
  return [
    ...fieldFindings('csr', csr.unproven === undefined ? [] : [csr.unproven], again),
    ...fieldFindings('commonName', commonNameReasons(csr, request.commonName)),
    ...askedNameFindings(
      csr.names.filter((name) => !isLeftOut(name, request.names) && !isCommonName(name, request)),
      request.names,
    ),
    ...fieldFindings('csr', authorityReasons(csr), again),
  ];
}

function commonNameReasons(csr: CertificateRequest, granted: string): string[] {
  const asked = subjectValues(csr, 'CN');
  if (asked.length > 1) return [`the request has ${asked.length}: ${asked.map(quote).join(', ')}`];
  return asked
    .filter((name) => name !== granted)
    .map((name) => `the request is for ${quote(name)}, not for ${quote(granted)}`);
}

/**
 * Whether a requested subject alternative name (SAN) is dropped instead of causing a rejection. This applies to the
 * empty name that cfssl writes for `"hosts": [""]`. It also applies to email addresses if no SANs are granted, because
 * tools add them to requests for user certificates.
 */
const isLeftOut = ({ kind, value }: RequestedName, granted: readonly string[]): boolean =>
  value === '' || (granted.length === 0 && kind === 'email');

/**
 * Whether a requested SAN only repeats the common name, as many tools do. This is tolerated if no SANs are granted,
 * because the subject already has the name.
 */
const isCommonName = (
  { kind, value }: RequestedName,
  { names, commonName }: Pick<LeafRequest, 'commonName' | 'names'>,
): boolean => names.length === 0 && kind !== 'other' && value.toLowerCase() === commonName.toLowerCase();

function askedNameFindings(asked: readonly RequestedName[], granted: readonly string[]): FieldFinding[] {
  const refusal = (reason: string, hint = again): FieldFinding => ({ field: 'names', reason, hint });
  if (asked.length > maxSubjectAltNames)
    return [refusal(`the request has ${asked.length}, at most ${maxSubjectAltNames} are allowed`)];
  const allowed = new Set(normalizeSubjectNames(granted).map(({ kind, value }) => `${kind}:${value}`));
  return asked.flatMap(({ kind, value }) => {
    if (kind === 'other') return [refusal(`the request has a name of an unsupported kind: ${quote(value)}`)];
    const verdict = checkName(value);
    if (!verdict.accepted) return verdict.reasons.map((reason) => refusal(`${quote(value)} of the request: ${reason}`));
    const { name } = verdict;
    if (name.kind !== kind)
      return [refusal(`${quote(value)} of the request is marked as ${kind}, but is ${name.kind}`)];
    if (allowed.has(`${kind}:${name.value}`)) return [];
    return [
      refusal(
        `${quote(value)} of the request is not one of the granted names`,
        `grant it with ${command('cert issue --san NAME')}, or ask for a new request without it`,
      ),
    ];
  });
}

function authorityReasons({ asksForAuthority, keyUsages, otherExtensions }: CertificateRequest): string[] {
  const signs = keyUsages.filter((usage) => authorityUsages.includes(usage));
  return [
    ...(asksForAuthority ? ['it asks for a CA certificate'] : []),
    ...(signs.length > 0 ? [`it asks for the key usage ${signs.join(' and ')}, which only CAs have`] : []),
    ...otherExtensions
      .filter(({ critical }) => critical)
      .map(({ name }) => `it asks for the critical extension ${name}, which is not supported`),
  ];
}

/** A request to certify a key that was generated elsewhere. */
export interface CertifyRequest extends LeafRequest {
  /** The CSR with the public key, and with the proof of possession of the private key. */
  readonly csr: CertificateRequest;
  readonly now: Date;
}

/**
 * Checks whether a CA would grant a CSR. This does not need the CA's key.
 * @throws {@link PkiError} `request-refused` if it would not. The message lists every reason.
 */
export function assertCsrAllowed(
  request: CertifyRequest,
  authority: Certificate,
  issuers: readonly Certificate[] = [],
): void {
  const { csr, now, commonName } = request;
  const reasons = [
    ...requestFindings(request, { certificate: authority, issuers }, now, csr.publicKey),
    ...csrFindings(csr, request),
  ];
  if (keyMatchesCertificate(csr.publicKey, authority)) reasons.push({ field: 'key', reason: "it is the CA's own key" });
  if (reasons.length > 0)
    rejectRequest(`${profileName(request.profile)} ${quote(commonName)} from ${csr.where}`, reasons);
}

/** Returns a note for the user about each thing that the CSR asks for but the certificate will not contain. */
export function csrNotes(
  csr: CertificateRequest,
  profile: Profile,
  organization: string | undefined,
  names: readonly string[] = [],
): string[] {
  const commonNames = subjectValues(csr, 'CN').map((name) => name.toLowerCase());
  const usages: readonly string[] = [...profile.keyUsages, 'keyEncipherment'];
  const extended: readonly string[] = profile.extendedUsages;
  const fields = csr.subject.filter(({ name, value }) => name !== 'CN' && !(name === 'O' && value === organization));
  const left = [
    ...fields.map(({ name, value }) => `${name} ${quote(value)} of its subject`),
    ...csr.names
      .slice(0, maxSubjectAltNames)
      .filter((name) => isLeftOut(name, names) && !commonNames.includes(name.value.toLowerCase()))
      .map(({ value }) => `the name ${quote(value)}`),
    ...csr.keyUsages.filter((usage) => !usages.includes(usage)).map((usage) => `the key usage ${usage}`),
    ...csr.extendedUsages.filter((usage) => !extended.includes(usage)).map((usage) => `the usage ${usage}`),
    ...csr.otherExtensions.map(({ name }) => `the extension ${name}`),
    ...csr.otherAttributes.map((name) => `the attribute ${name}`),
  ];
  return left.map((what) => `the request asks for ${what}, which is ignored`);
}
