// Creates certificates from granted requests.
import { createHash } from 'node:crypto';
import { AsnConvert } from '@peculiar/asn1-schema';
import {
  GeneralName,
  GeneralSubtree,
  GeneralSubtrees,
  id_ce_nameConstraints,
  NameConstraints,
} from '@peculiar/asn1-x509';
import type { Extension, GeneralNameType, KeyUsageFlags, Name } from '@peculiar/x509';
import { IA5String } from 'asn1js';
import type { Validity } from '../policy/policy.ts';
import { networkOctets, type Subtree } from '../x509/name-constraints.ts';
import type { NameKind, SubjectName } from '../x509/names.ts';
import { toPem } from '../x509/pem.ts';
import type { KeyUsage, Profile } from '../x509/profiles.ts';
import type { Signer, SigningKey } from './signer.ts';
import { x509 } from './x509.ts';

/** The owner of a certificate. */
export interface Subject {
  /** Empty if there is none. */
  readonly commonName: string;
  readonly organization?: string | undefined;
  readonly names: readonly SubjectName[];
}

/** The allowed uses of a key. */
export interface Usages {
  readonly profile: Profile;
  readonly isRsa: boolean;
  /** CAs only: the name constraints; none when absent. */
  readonly permitted?: readonly Subtree[] | undefined;
  /** CAs only: the subtrees for which the CA must not issue certificates. */
  readonly excluded?: readonly Subtree[];
}

/** The content of a certificate that the policy has granted. */
export interface CertificateTemplate extends Validity, Subject, Usages {
  /** Hexadecimal. */
  readonly serial: string;
  /** The key in the certificate: SubjectPublicKeyInfo in DER. */
  readonly publicKey: Uint8Array;
  /** The profile name of a leaf. It is written into a comment extension, which members of the included store check. */
  readonly issuedAs?: string;
}

/**
 * Signs a certificate (RFC 5280 4.1). Without `issuer`, the certificate is self-signed.
 * @returns The certificate in PEM.
 */
export async function buildCertificate(
  grant: CertificateTemplate,
  signing: SigningKey,
  issuer?: Signer,
): Promise<string> {
  const subject = buildSubjectName(grant);
  const certificate = await x509.X509CertificateGenerator.create(
    {
      serialNumber: grant.serial,
      subject,
      issuer: issuer?.certificate.subjectName ?? subject,
      notBefore: truncateToSeconds(grant.notBefore),
      notAfter: truncateToSeconds(grant.notAfter),
      publicKey: grant.publicKey,
      extensions: [...extensionsOf(grant), ...(issuer === undefined ? [] : [issuer.authorityKeyId])],
      signingKey: signing.key,
      signingAlgorithm: signing.algorithm,
    },
    signing.crypto,
  );
  return toPem('CERTIFICATE', new Uint8Array(certificate.rawData));
}

/** Drops the milliseconds, because RFC 5280 4.1.2.5 allows no fractions of a second. */
export const truncateToSeconds = (time: Date): Date => new Date(Math.floor(time.getTime() / 1000) * 1000);

const extensionsOf = (grant: CertificateTemplate): Extension[] => [
  ...usageExtensions(grant),
  ...nameExtensions(grant),
  subjectKeyId(grant.publicKey),
  ...(grant.issuedAs === undefined ? [] : [comment(`issued by quorate as ${grant.issuedAs}`)]),
];

/** Builds an nsComment extension: free text that all tools display, and that standard verifiers ignore. */
const comment = (text: string): Extension =>
  new x509.Extension('2.16.840.1.113730.1.13', false, new IA5String({ value: text }).toBER());

/**
 * Builds the subject's distinguished name. The values are marked as UTF8String, because the library would interpret `#`
 * and quotes in plain strings.
 */
export function buildSubjectName({ commonName, organization }: Subject): Name {
  return new x509.Name([
    ...(organization === undefined ? [] : [{ O: [{ utf8String: organization }] }]),
    ...(commonName === '' ? [] : [{ CN: [{ utf8String: commonName }] }]),
  ]);
}

/**
 * Builds the subject key identifier from the SHA-256 hash of the public key in DER, truncated to the usual 20 octets.
 * RFC 5280 4.2.1.2 does not prescribe a method.
 */
const subjectKeyId = (publicKey: Uint8Array): Extension =>
  new x509.SubjectKeyIdentifierExtension(createHash('sha256').update(publicKey).digest('hex').slice(0, 40));

const knownUsages = new Map<string, readonly Extension[]>();

/**
 * Returns the extensions of a profile. They are cached, since creating them is a tenth of the work for a certificate.
 */
export function usageExtensions({ profile, isRsa, permitted, excluded }: Usages): readonly Extension[] {
  const wanted = JSON.stringify([profile, isRsa, permitted, excluded]);
  const extensions = knownUsages.get(wanted) ?? [
    ...newUsageExtensions(profile, isRsa),
    ...constraintsOf(permitted, excluded),
  ];
  knownUsages.set(wanted, extensions);
  return extensions;
}

function newUsageExtensions({ keyUsages, extendedUsages, pathLength }: Profile, isRsa: boolean): readonly Extension[] {
  const isAuthority = keyUsages.includes('keyCertSign');
  const extensions: Extension[] = [
    new x509.BasicConstraintsExtension(isAuthority, pathLength, true),
    new x509.KeyUsagesExtension(usageFlags(keyUsages, isRsa), true),
  ];
  if (extendedUsages.length === 0) return extensions;
  return [
    ...extensions,
    new x509.ExtendedKeyUsageExtension(extendedUsages.map((usage) => x509.ExtendedKeyUsage[usage])),
  ];
}

/**
 * Builds the nameConstraints extension. It is critical, as RFC 5280 4.2.1.10 requires, so that a verifier without
 * support for it cannot ignore it.
 */
function constraintsOf(permitted?: readonly Subtree[], excluded?: readonly Subtree[]): Extension[] {
  if (permitted === undefined && excluded === undefined) return [];
  const constraints = new NameConstraints({
    ...(permitted && { permittedSubtrees: subtreesOf(permitted) }),
    ...(excluded && { excludedSubtrees: subtreesOf(excluded) }),
  });
  return [new x509.Extension(id_ce_nameConstraints, true, AsnConvert.serialize(constraints))];
}

const subtreesOf = (subtrees: readonly Subtree[]): GeneralSubtrees =>
  new GeneralSubtrees(
    subtrees.map((subtree) => {
      if (subtree.kind === 'dns') return new GeneralSubtree({ base: new GeneralName({ dNSName: subtree.value }) });
      return new GeneralSubtree({ base: networkName(networkOctets(subtree)) });
    }),
  );

/** Builds the GeneralName of a network from its octets, because the library can't parse an address with a mask. */
const networkName = (octets: Buffer): GeneralName =>
  AsnConvert.parse(Buffer.concat([Buffer.from([0x87, octets.length]), octets]), GeneralName);

/**
 * Builds the subjectAltName extension, if there are names. It is critical if the subject is empty, because only these
 * names then identify the owner (RFC 5280 4.2.1.6).
 */
export function nameExtensions({ names, commonName, organization }: Subject): Extension[] {
  if (names.length === 0) return [];
  const general = names.map(({ kind, value }) => ({ type: generalNames[kind], value }));
  const critical = commonName === '' && organization === undefined;
  return [new x509.SubjectAlternativeNameExtension(general, critical)];
}

const generalNames: Readonly<Record<NameKind, GeneralNameType>> = { dns: 'dns', ip: 'ip', email: 'email', uri: 'url' };

/** Converts key usages to flags. RSA leaves also get keyEncipherment, which TLS 1.2 needs without forward secrecy. */
function usageFlags(usages: readonly KeyUsage[], isRsa: boolean): KeyUsageFlags {
  const isRsaLeaf = isRsa && usages.includes('digitalSignature');
  const all: readonly KeyUsage[] = isRsaLeaf ? [...usages, 'keyEncipherment'] : usages;
  return all.reduce((flags: KeyUsageFlags, usage) => flags | x509.KeyUsageFlags[usage], 0);
}
