// Signature algorithms of certificates, CSRs and revocation lists, by object identifier.
import { constants, createHash, type KeyObject, verify } from 'node:crypto';
import { contextTag, type DerValue, derTags, readChildren, readOid, readValue } from './der.ts';

/** The supported algorithms by object identifier, each with its key type and Node's name for its digest. */
export const signatureAlgorithms: Readonly<Record<string, readonly [keyType: string, digest: string | null]>> = {
  '1.2.840.113549.1.1.11': ['rsa', 'sha256'],
  '1.2.840.113549.1.1.12': ['rsa', 'sha384'],
  '1.2.840.113549.1.1.13': ['rsa', 'sha512'],
  '1.2.840.10045.4.3.2': ['ec', 'sha256'],
  '1.2.840.10045.4.3.3': ['ec', 'sha384'],
  '1.2.840.10045.4.3.4': ['ec', 'sha512'],
  '1.3.101.112': ['ed25519', null],
  '2.16.840.1.101.3.4.3.18': ['ml-dsa-65', null],
  '2.16.840.1.101.3.4.3.19': ['ml-dsa-87', null],
};

/** Algorithms with forgeable signatures, and their weak digest. */
export const weakSignatureAlgorithms: Readonly<Record<string, string>> = {
  '1.2.840.113549.1.1.2': 'MD2',
  '1.2.840.113549.1.1.3': 'MD4',
  '1.2.840.113549.1.1.4': 'MD5',
  '1.2.840.113549.1.1.5': 'SHA-1',
  '1.3.14.3.2.29': 'SHA-1',
  '1.2.840.10045.4.1': 'SHA-1',
  '1.2.840.10040.4.3': 'SHA-1',
};

export const pssAlgorithm = '1.2.840.113549.1.1.10';

/** Digests by their object identifiers, for RSA-PSS. */
const digests: Readonly<Record<string, string>> = {
  '2.16.840.1.101.3.4.2.1': 'sha256',
  '2.16.840.1.101.3.4.2.2': 'sha384',
  '2.16.840.1.101.3.4.2.3': 'sha512',
};

/**
 * Returns a field of the RSA-PSS parameters (RFC 8017 A.2.3). Field 0 is the digest, 1 the mask generation function,
 * and 2 the salt length.
 */
function pssField(parameters: DerValue | undefined, number: number): DerValue | undefined {
  const fields = readChildren(parameters, derTags.sequence, 'the parameters of the signature');
  const field = fields.find(({ tag }) => tag === contextTag(number, true));
  return field && readValue(field.content);
}

function digestIn(algorithm: DerValue | undefined): string | undefined {
  const oid = algorithm && readChildren(algorithm, derTags.sequence, 'the digest')[0];
  return oid && digests[readOid(oid, 'the digest')];
}

/**
 * Whether RSA-PSS parameters use the same supported digest for the message and the mask, and a salt as long as that
 * digest.
 * @throws {@link DerError} if the parameters are malformed.
 */
export function hasUsualPssParameters(parameters: DerValue | undefined): boolean {
  const digest = digestIn(pssField(parameters, 0));
  const mask = pssField(parameters, 1);
  const saltLength = pssField(parameters, 2);
  if (digest === undefined || mask === undefined || saltLength === undefined) return false;
  const [, maskDigest] = readChildren(mask, derTags.sequence, 'the mask generation function');
  return digestIn(maskDigest) === digest && saltLength.content.equals(Buffer.of(createHash(digest).digest().length));
}

/**
 * Whether an RSA-PSS signature, as used by Windows, is valid. Returns undefined if its digest is weak or unsupported.
 * @param parameters - The RSASSA-PSS-params of the signature algorithm (RFC 8017 A.2.3).
 */
export function verifyPssSignature(
  parameters: DerValue | undefined,
  key: KeyObject,
  signed: Buffer,
  signature: Buffer,
): boolean | undefined {
  const digest = digestIn(pssField(parameters, 0));
  if (digest === undefined) return undefined;
  const options = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_AUTO };
  return verify(digest, signed, { key, ...options }, signature);
}

/**
 * Whether `signature` is valid for `signed` and `key`. False for unsupported algorithms, and for keys of another type.
 */
export function verifySignature(oid: string, key: KeyObject, signed: Buffer, signature: Buffer): boolean {
  const [keyType, digest = null] = signatureAlgorithms[oid] ?? [];
  if (keyType === undefined || keyType !== key.asymmetricKeyType) return false;
  const padding = keyType === 'rsa' ? { padding: constants.RSA_PKCS1_PADDING } : {};
  return verify(digest, signed, { key, ...padding }, signature);
}
