// Parses the extensions requested in a CSR.

import { isIP } from 'node:net';
import { DerError, type DerValue, decodeAscii } from './der.ts';
import {
  basicConstraints,
  type ExtensionHolder,
  extendedUsages,
  extensionName,
  findExtension,
  generalNameTags,
  keyUsages,
  readExtensionSequence,
} from './extensions.ts';
import { readExtensions } from './fields.ts';
import type { NameKind } from './names.ts';

/** A requested name, neither checked nor normalised. */
export interface RequestedName {
  /** The kind according to the CSR; `other` for kinds that we do not support. */
  readonly kind: NameKind | 'other';
  readonly value: string;
}

export interface RequestedExtensions {
  readonly names: readonly RequestedName[];
  /** Whether the CSR asks for a CA certificate. */
  readonly asksForAuthority: boolean;
  /** Named as in RFC 5280 4.2.1.3. */
  readonly keyUsages: readonly string[];
  /** `serverAuth`, `clientAuth`, or the object identifier. */
  readonly extendedUsages: readonly string[];
  /** Other extensions, by name or object identifier. */
  readonly otherExtensions: readonly { readonly name: string; readonly critical: boolean }[];
}

const usageNames: Readonly<Record<string, string>> = {
  '1.3.6.1.5.5.7.3.1': 'serverAuth',
  '1.3.6.1.5.5.7.3.2': 'clientAuth',
  '1.3.6.1.5.5.7.3.3': 'codeSigning',
  '1.3.6.1.5.5.7.3.4': 'emailProtection',
  '1.3.6.1.5.5.7.3.9': 'OCSPSigning',
  '2.5.29.37.0': 'anyExtendedKeyUsage',
};

/**
 * The extensions that are not listed in `otherExtensions`. They include the subject key identifier, because it is
 * derived from the key and is in every certificate, so requesting it has no effect.
 */
const understood = ['keyUsage', 'subjectAltName', 'basicConstraints', 'extKeyUsage', 'subjectKeyIdentifier'];

const nameOf = (oid: string): string => (oid === '1.3.6.1.5.5.7.1.24' ? 'tlsFeature' : extensionName(oid));

/**
 * Parses the extensions that a CSR requests.
 * @param list - The sequence of extensions, or undefined if the CSR requests none.
 * @throws {@link DerError} if an extension is malformed or repeated.
 */
export function readRequestedExtensions(list: DerValue | undefined): RequestedExtensions {
  const extensions = list === undefined ? [] : readExtensions(list);
  const last = new Map(extensions.map((each) => [each.oid, each]));
  const twice = extensions.find((each) => last.get(each.oid) !== each);
  if (twice !== undefined) throw new DerError(`it has the extension ${twice.oid} twice`);
  return {
    names: namesOf({ extensions }),
    asksForAuthority: basicConstraints({ extensions })?.isAuthority ?? false,
    keyUsages: keyUsages({ extensions }) ?? [],
    extendedUsages: (extendedUsages({ extensions }) ?? []).map((oid) => usageNames[oid] ?? oid),
    otherExtensions: extensions
      .map(({ oid, critical }) => ({ name: nameOf(oid), critical }))
      .filter(({ name }) => !understood.includes(name)),
  };
}

const nameKinds = new Map<number, NameKind>([
  [generalNameTags.email, 'email'],
  [generalNameTags.dns, 'dns'],
  [generalNameTags.uri, 'uri'],
  [generalNameTags.ip, 'ip'],
]);

function namesOf(asked: ExtensionHolder): RequestedName[] {
  const field = findExtension(asked, 'subjectAltName');
  if (field === undefined) return [];
  return readExtensionSequence(field, 'the subject alternative names').map(({ tag, content, whole }) => {
    const kind = nameKinds.get(tag);
    if (kind === undefined) return { kind: 'other', value: `0x${whole.toString('hex')}` };
    return { kind, value: kind === 'ip' ? addressOf(content) : decodeAscii(content) };
  });
}

/**
 * Formats an IP address. A value with an invalid length is returned in hexadecimal, which no rule accepts as an
 * address.
 */
function addressOf(octets: Buffer): string {
  const groups = (octets.toString('hex').match(/.{4}/g) ?? []).join(':');
  const text = octets.length === 4 ? octets.join('.') : groups;
  return isIP(text) === 0 ? `0x${octets.toString('hex')}` : text;
}
