// Name constraints: the names that a CA may issue certificates for (RFC 5280 4.2.1.10). They are checked before
// anything is signed.

import { isIP } from 'node:net';
import { quote } from '../files/text.ts';
import { contextTag, type DerValue, derTags, expectTag, readValues } from './der.ts';
import { findExtension, readExtensionSequence } from './extensions.ts';
import { certificateFieldsOf } from './fields.ts';
import { checkName, type SubjectName } from './names.ts';

/** A domain with its subdomains, or a network: `example.org`, `10.0.0.0/8`, `::1/128`. */
export interface Subtree {
  readonly kind: 'dns' | 'ip';
  readonly value: string;
}

/** The constraints of a CA. Kinds of names without a permitted subtree are not restricted. */
interface Constraints {
  readonly permitted: readonly ParsedSubtree[];
  readonly excluded: readonly ParsedSubtree[];
}

/** A parsed subtree of a kind that we recognise. For a network, `octets` holds the address followed by the mask. */
type ParsedSubtree =
  | { readonly kind: 'dns' | 'email' | 'uri'; readonly domain: string }
  | { readonly kind: 'ip'; readonly octets: Buffer }
  | { readonly kind: 'directory' };

type Issuer = { readonly pem: string };

/** Parses a domain, a network or a single address, which becomes a /32 or /128 network. Undefined for other text. */
export function parseSubtree(text: string): Subtree | undefined {
  const [address = '', prefix] = text.split('/');
  const bits = isIP(address) === 4 ? 32 : 128;
  const verdict = checkName(address);
  if (!verdict.accepted) return undefined;
  const { kind, value } = verdict.name;
  if (kind === 'dns') return prefix === undefined && !value.startsWith('*') ? { kind, value } : undefined;
  if (kind !== 'ip') return undefined;
  const length = prefix === undefined ? bits : /^\d{1,3}$/.test(prefix) ? Number(prefix) : bits + 1;
  return length > bits ? undefined : { kind, value: `${value}/${length}` };
}

/** Encodes a network as the nameConstraints extension stores it: the address followed by the mask. */
export function networkOctets({ value }: Subtree): Buffer {
  const [address = '', prefix = '0'] = value.split('/');
  const octets = ipToBytes(address);
  const mask = Buffer.alloc(octets.length);
  for (let bit = 0; bit < Number(prefix); bit += 1) mask[bit >> 3] = (mask[bit >> 3] ?? 0) | (0x80 >> (bit & 7));
  return Buffer.concat([octets.map((octet, index) => octet & (mask[index] ?? 0)), mask]);
}

export function ipToBytes(address: string): Buffer {
  if (isIP(address) === 4) return Buffer.from(address.split('.').map(Number));
  const [left = '', right] = new URL(`http://[${address}]/`).hostname.slice(1, -1).split('::');
  const groups = (text: string): string[] => (text === '' ? [] : text.split(':'));
  const head = groups(left);
  const tail = right === undefined ? [] : groups(right);
  const whole = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail];
  return Buffer.from(whole.map((group) => group.padStart(4, '0')).join(''), 'hex');
}

/** Caches name constraints by the CA's PEM text, because the same CAs are checked for every certificate. */
const cache = new Map<string, Constraints | undefined>();
const maxCached = 16;

function constraintsOf({ pem }: Issuer): Constraints | undefined {
  if (!cache.has(pem)) {
    if (cache.size === maxCached) cache.clear();
    cache.set(pem, readConstraints(pem));
  }
  return cache.get(pem);
}

/**
 * Parses the name constraints of a CA. Returns undefined if it has none.
 * @throws {@link DerError} if the extension is malformed.
 */
function readConstraints(pem: string): Constraints | undefined {
  const field = findExtension(certificateFieldsOf({ pem }), 'nameConstraints');
  if (field === undefined) return undefined;
  const lists = readExtensionSequence(field, 'the name constraints');
  const subtrees = (number: number): ParsedSubtree[] =>
    lists
      .filter(({ tag }) => tag === contextTag(number, true))
      .flatMap(({ content }) => readValues(content).flatMap(readSubtree));
  return { permitted: subtrees(0), excluded: subtrees(1) };
}

function readSubtree(subtree: DerValue): ParsedSubtree[] {
  const [base] = readValues(expectTag(subtree, derTags.sequence, 'a subtree').content);
  const domain = base?.content.toString('latin1').toLowerCase() ?? '';
  if (base?.tag === contextTag(1)) return [{ kind: 'email', domain }];
  if (base?.tag === contextTag(2)) return [{ kind: 'dns', domain }];
  // An empty directory name, which Windows CAs write, matches every subject.
  if (base?.tag === contextTag(4, true) && base.content.length > 2) return [{ kind: 'directory' }];
  if (base?.tag === contextTag(6)) return [{ kind: 'uri', domain }];
  if (base?.tag === contextTag(7)) return [{ kind: 'ip', octets: base.content }];
  return [];
}

function isWithin({ kind, value }: SubjectName, subtree: ParsedSubtree): boolean {
  if (subtree.kind !== kind) return false;
  if (subtree.kind === 'dns') {
    // With a leading dot, only subdomains match.
    const domain = subtree.domain.replace(/^\./, '');
    return value.endsWith(`.${domain}`) || (value === domain && domain === subtree.domain) || domain === '';
  }
  if (subtree.kind !== 'ip') {
    const { domain } = subtree;
    const host = (kind === 'uri' ? new URL(value).hostname : value.slice(value.lastIndexOf('@') + 1)).toLowerCase();
    return domain.startsWith('.') ? host.endsWith(domain) : ['', host, value.toLowerCase()].includes(domain);
  }
  const octets = ipToBytes(value);
  if (subtree.octets.length !== 2 * octets.length) return false;
  const net = subtree.octets.subarray(0, octets.length);
  const mask = subtree.octets.subarray(octets.length);
  return octets.every((octet, index) => (octet & (mask[index] ?? 0)) === ((net[index] ?? 0) & (mask[index] ?? 0)));
}

function isAllowed(name: SubjectName, { permitted, excluded }: Constraints): boolean {
  if (excluded.some((subtree) => isWithin(name, subtree))) return false;
  const own = permitted.filter(({ kind }) => kind === name.kind);
  return own.length === 0 || own.some((subtree) => isWithin(name, subtree));
}

/** Whether all of these CAs allow a subject alternative name. True for an invalid name, which the policy rejects. */
export function permitsName(authorities: readonly Issuer[], text: string): boolean {
  const verdict = checkName(text);
  return (
    !verdict.accepted || authorities.every((each) => nameConstraintViolations(each, [verdict.name], '').length === 0)
  );
}

/** The domains that a CA is restricted to. Empty if it is not restricted to particular domains. */
export const permittedDomains = (authority: Issuer): string[] =>
  (constraintsOf(authority)?.permitted ?? []).flatMap((each) =>
    each.kind === 'dns' && each.domain !== '' ? [each.domain.replace(/^\./, '')] : [],
  );

/** Returns a string that is the same for equal subtrees, however they are written. */
export const subtreeId = (subtree: Subtree): string =>
  subtree.kind === 'dns' ? `dns ${subtree.value}` : `ip ${networkOctets(subtree).toString('hex')}`;

/** The `subtreeId` of each domain and network that a CA is restricted to. */
export const permittedSubtreeIds = (authority: Issuer): string[] =>
  (constraintsOf(authority)?.permitted ?? []).flatMap((each) => {
    if (each.kind === 'dns') return `dns ${each.domain}`;
    return each.kind === 'ip' ? `ip ${each.octets.toString('hex')}` : [];
  });

/**
 * Whether the CA's name constraints require subjects to begin with certain attributes, such as `DC=corp`.
 * @throws {@link DerError} if the constraints are malformed.
 */
export const restrictsSubjects = (authority: Issuer): boolean =>
  constraintsOf(authority)?.permitted.some(({ kind }) => kind === 'directory') === true;

/**
 * Whether OpenSSL treats a common name as a host name, which it does if the name has two or more labels. If the
 * certificate has no DNS names, OpenSSL applies the name constraints to such a common name (X509_verify_cert). Go has
 * ignored common names since 1.15.
 */
export const looksLikeHost = (commonName: string): boolean =>
  commonName.includes('.') && /^\w(?:[\w.-]*\w)?$/.test(commonName) && !/\.\.|-\.|\.-/.test(commonName);

/**
 * Returns the reasons why these names violate the CA's name constraints. The CA must not sign a certificate with such
 * names, because verifiers would reject it.
 */
export function nameConstraintViolations(
  authority: Issuer,
  names: readonly SubjectName[],
  commonName: string,
): string[] {
  const constraints = constraintsOf(authority);
  if (constraints === undefined) return [];
  const reasons = names
    .filter((name) => !isAllowed(name, constraints))
    .map(({ value }) => `${quote(value)} is not allowed by the name constraints of the CA`);
  const asHost: SubjectName = { kind: 'dns', value: commonName.toLowerCase() };
  const named = names.some(({ kind }) => kind === 'dns');
  if (!named && looksLikeHost(commonName) && !isAllowed(asHost, constraints)) {
    reasons.push(
      `OpenSSL treats the common name ${quote(commonName)} as a host name, which the name constraints of the CA do not allow`,
    );
  }
  return reasons;
}
