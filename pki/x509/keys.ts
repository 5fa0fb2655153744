// Key types, and generation, parsing and checks of keys. Node generates keys on libuv's threads, so that an RSA key
// does not block the event loop.

import { createHash, createPrivateKey, createPublicKey, generateKeyPair, type KeyObject } from 'node:crypto';
import { promisify } from 'node:util';
import { PkiError } from '../errors.ts';
import { derKeyHint } from '../files/text.ts';
import { type KeyType, keyTypes, mlDsaKeyTypes } from '../key-types.ts';
import { isSingleLinePem, rewrapPemCommand, toPem } from './pem.ts';

export { classicalKeyTypes, defaultKeyType, type KeyType, keyTypes, mlDsaKeyTypes } from '../key-types.ts';

export const isMlDsa = (type: string | undefined): boolean => mlDsaKeyTypes.some((each) => each === type);

export const mlDsaRequirement = 'a Node.js with OpenSSL 3.5 or later';

/** Official builds of Node.js do. Those of a Linux distribution may use its older OpenSSL. */
export function supportsMlDsa(): boolean {
  // Every command asks, and a numeric `localeCompare` would first load ICU's collator.
  const [major = 0, minor = 0] = process.versions.openssl.split('.').map(Number);
  return major > 3 || (major === 3 && minor >= 5);
}

const generate = promisify(generateKeyPair);

function generateMlDsa(type: (typeof mlDsaKeyTypes)[number]): Promise<{ privateKey: KeyObject }> {
  // Both sizes have the same signature, but each in an overload of its own.
  if (supportsMlDsa()) return generate(type as 'ml-dsa-65');
  throw new PkiError('request-refused', `this Node.js can't generate ${type} keys`, {
    hint: `use ${mlDsaRequirement}`,
  });
}

const generators: Readonly<Record<KeyType, () => Promise<{ privateKey: KeyObject }>>> = {
  'ecdsa-p256': () => generate('ec', { namedCurve: 'prime256v1' }),
  'ecdsa-p384': () => generate('ec', { namedCurve: 'secp384r1' }),
  ed25519: () => generate('ed25519'),
  'rsa-2048': () => generate('rsa', { modulusLength: 2048 }),
  'rsa-3072': () => generate('rsa', { modulusLength: 3072 }),
  'rsa-4096': () => generate('rsa', { modulusLength: 4096 }),
  'ml-dsa-65': () => generateMlDsa('ml-dsa-65'),
  'ml-dsa-87': () => generateMlDsa('ml-dsa-87'),
};

export async function generateKey(type: KeyType): Promise<KeyObject> {
  const { privateKey } = await generators[type]();
  return privateKey;
}

/** The bytes, in hexadecimal, that precede the seed of an ML-DSA key in PKCS#8 (RFC 9881 6). */
const seedPrefixes: Readonly<Record<string, string>> = {
  'ml-dsa-65': '3034020100300b060960864801650304031204228020',
  'ml-dsa-87': '3034020100300b060960864801650304031304228020',
};

/** Returns the seed of an ML-DSA key, or undefined for an imported key that has only the expanded form. */
function seedOf(key: KeyObject): Buffer | undefined {
  try {
    return key.export({ format: 'raw-seed' });
  } catch {
    return undefined;
  }
}

/**
 * Encodes a private key as PKCS#8, which every program reads for all key types. An ML-DSA key is written as its seed
 * alone, because Go can't read it together with the expanded form.
 */
export function keyToPem(key: KeyObject): string {
  const prefix = seedPrefixes[key.asymmetricKeyType ?? ''];
  const seed = prefix === undefined ? undefined : seedOf(key);
  if (prefix === undefined || seed === undefined) return key.export({ type: 'pkcs8', format: 'pem' }).toString();
  return toPem('PRIVATE KEY', Buffer.concat([Buffer.from(prefix, 'hex'), seed]));
}

/** Whether a key in PEM is encrypted: as PKCS#8, or as `BEGIN EC PRIVATE KEY` with `DEK-Info`. */
export const isEncrypted = (pem: string): boolean => /^-----BEGIN ENCRYPTED|^Proc-Type: 4,ENCRYPTED/m.test(pem);

/**
 * Parses a private key. `where` names its source in messages.
 * @throws {@link PkiError} `key-unreadable` if the text is not an unencrypted private key in PEM.
 */
export function keyFromPem(pem: string, where: string): KeyObject {
  try {
    return createPrivateKey(pem);
  } catch (cause) {
    const hint = unreadableHint(pem, where);
    throw new PkiError('key-unreadable', `${where} contains no readable private key`, { where, hint, cause });
  }
}

function unreadableHint(pem: string, where: string): string {
  if (pem.trim() === '') return 'it is empty; copy it again, or issue a new certificate with a new key';
  if (isSingleLinePem(pem)) return `its text is on one line, as copied from JSON; break it: ${rewrapPemCommand(where)}`;
  if (isEncrypted(pem)) return 'it is encrypted; remove the passphrase with "openssl pkey -in KEY -out KEY.plain"';
  if (pem.startsWith('0')) return derKeyHint(where);
  if (pem.includes('\0')) return `it is text in UTF-16: iconv -f UTF-16 -t UTF-8 ${where} >NEW`;
  return 'a private key in PEM begins with -----BEGIN PRIVATE KEY-----';
}

const curves: Readonly<Record<string, KeyType>> = { prime256v1: 'ecdsa-p256', secp384r1: 'ecdsa-p384' };

/** The name of a key's type. Undefined for types that we do not generate (other curves, RSA-1024, DSA). */
export function keyTypeOf(key: KeyObject): KeyType | undefined {
  const { modulusLength, namedCurve = '' } = key.asymmetricKeyDetails ?? {};
  if (key.asymmetricKeyType === 'ec') return curves[namedCurve];
  const name = key.asymmetricKeyType === 'rsa' ? `rsa-${modulusLength}` : key.asymmetricKeyType;
  return keyTypes.find((type) => type === name);
}

/** Describes a key in messages: `rsa 1024`, `ec secp256k1`. */
export function describeKey(key: KeyObject): string {
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  return `${key.asymmetricKeyType ?? 'unknown'} ${namedCurve ?? modulusLength ?? ''}`.trim();
}

/**
 * The smallest accepted RSA exponent (FIPS 186-5 5.1). With smaller ones, bugs in verifiers make signatures forgeable.
 */
export const minRsaExponent = 65_537n;

/** The reasons why a private or public key is not accepted for a certificate. */
export function keyProblems(key: KeyObject): string[] {
  const reasons = keyTypeOf(key) === undefined ? [`keys of type ${describeKey(key)} are not supported`] : [];
  const exponent = key.asymmetricKeyDetails?.publicExponent;
  if (exponent !== undefined && (exponent < minRsaExponent || exponent % 2n === 0n)) {
    reasons.push(`RSA keys with the exponent ${exponent} are not supported; use ${minRsaExponent}`);
  }
  return reasons;
}

/** The length in octets of a canonical public key (named curve, uncompressed point) in DER, by curve. */
const usualLengths: Readonly<Record<string, number>> = { prime256v1: 91, secp384r1: 120, secp521r1: 158 };

/**
 * Returns the public key in its canonical DER form. Keys from elsewhere may have explicit curve parameters or a
 * compressed point, which OpenSSL reads but Go does not. A conversion through JWK removes both.
 */
export function publicKeyDer(key: KeyObject): Buffer<ArrayBuffer> {
  const half = key.type === 'public' ? key : createPublicKey(key);
  const asItIs = half.export({ type: 'spki', format: 'der' });
  const usualLength = usualLengths[half.asymmetricKeyDetails?.namedCurve ?? ''];
  // Keys on other curves are returned unchanged, because JWK supports few of them. So are canonical keys.
  if (usualLength === undefined || asItIs.length === usualLength) return asItIs;
  const plain = createPublicKey({ key: half.export({ format: 'jwk' }), format: 'jwk' });
  return plain.export({ type: 'spki', format: 'der' });
}

/**
 * The fingerprint of a key as ssh prints it, for two people to compare: `SHA256:` and the base64 hash of the public key
 * in DER.
 */
export const keyFingerprint = (key: KeyObject): string =>
  `SHA256:${createHash('sha256').update(publicKeyDer(key)).digest('base64').replace(/=+$/, '')}`;

/**
 * Identifies a key, however it is encoded, by the first 80 bits of the SHA-256 hash of its public key. That length
 * makes it infeasible to find a second key with a given id.
 */
export const keyIdOf = (key: KeyObject): string =>
  createHash('sha256').update(publicKeyDer(key)).digest('hex').slice(0, 20);

/** A fingerprint to read out on the phone: `3f9a 12c4 88d0 71be 0c55`. */
export const shortFingerprint = (key: KeyObject): string => keyIdOf(key).replace(/(.{4})(?=.)/g, '$1 ');
