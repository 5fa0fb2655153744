// Prepares private keys for signing. Most keys sign through @peculiar/webcrypto. A key on a token signs on that token,
// and an ML-DSA key signs through Node's crypto module.

import assert from 'node:assert/strict';
import { sign, type webcrypto } from 'node:crypto';
import type { Crypto } from '@peculiar/webcrypto';
import type { Extension, X509Certificate } from '@peculiar/x509';
import { type AuthorityKey, authorityKeyType, authorityPublicKey, isOnToken } from '../token/key.ts';
import { isMlDsa, type KeyType, publicKeyDer } from '../x509/keys.ts';
import { crypto, x509 } from './x509.ts';

interface SigningAlgorithm {
  readonly name: string;
  readonly namedCurve?: string;
  readonly hash?: `SHA-${number}`;
}

const rsa: SigningAlgorithm = { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' };

const algorithms: Readonly<Record<KeyType, SigningAlgorithm>> = {
  'ecdsa-p256': { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' },
  'ecdsa-p384': { name: 'ECDSA', namedCurve: 'P-384', hash: 'SHA-384' },
  ed25519: { name: 'Ed25519' },
  'rsa-2048': rsa,
  'rsa-3072': rsa,
  'rsa-4096': rsa,
  'ml-dsa-65': { name: 'ML-DSA-65' },
  'ml-dsa-87': { name: 'ML-DSA-87' },
};

/** The key and certificate of a CA. */
export interface Issuer {
  readonly key: AuthorityKey;
  readonly certificatePem: string;
}

/** A private key that can sign certificates and revocation lists. */
export interface SigningKey {
  readonly key: webcrypto.CryptoKey;
  readonly algorithm: SigningAlgorithm;
  /** The provider that signs with this key. */
  readonly crypto: Crypto;
}

/** A signing key with the certificate of its CA. */
export interface Signer extends SigningKey {
  readonly certificate: X509Certificate;
  /** The key identifier of the CA, which is in everything that it signs. */
  readonly authorityKeyId: Extension;
}

export async function toSigningKey(key: AuthorityKey): Promise<SigningKey> {
  const type = authorityKeyType(key);
  assert(type, 'types of keys are checked before they sign');
  const algorithm = algorithms[type];
  const digest = algorithm.hash?.replace('SHA-', 'sha') ?? null;
  if (isOnToken(key)) return externalSigningKey(key, algorithm, (data) => key.sign(digest, data));
  if (isMlDsa(type)) return externalSigningKey(key, algorithm, (data) => sign(null, data, key));
  const pkcs8 = key.export({ type: 'pkcs8', format: 'der' });
  return { key: await crypto.subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']), algorithm, crypto };
}

/**
 * Wraps `signData` in a minimal WebCrypto provider, which has only the two methods that the library's generators call.
 * The returned key is a placeholder, because the generators read only its algorithm.
 */
function externalSigningKey(
  key: AuthorityKey,
  algorithm: SigningAlgorithm,
  signData: (data: Uint8Array) => Uint8Array,
): SigningKey {
  const subtle = {
    sign: async (_algorithm: unknown, _key: unknown, data: ArrayBuffer): Promise<ArrayBuffer> =>
      new Uint8Array(signData(new Uint8Array(data))).buffer,
    exportKey: async (): Promise<ArrayBuffer> => new Uint8Array(publicKeyDer(authorityPublicKey(key))).buffer,
  };
  return {
    key: { type: 'private', algorithm, extractable: false, usages: ['sign'] },
    algorithm,
    crypto: { subtle } as unknown as Crypto,
  };
}

/** Returns the key with its public key, which a CSR needs. */
export async function toSigningKeyPair(
  key: AuthorityKey,
): Promise<SigningKey & { readonly keys: webcrypto.CryptoKeyPair }> {
  const signing = await toSigningKey(key);
  // A provider from `externalSigningKey` always exports its own public key, so the placeholder can serve as both keys.
  if (signing.crypto !== crypto) return { ...signing, keys: { privateKey: signing.key, publicKey: signing.key } };
  const publicKey = await crypto.subtle.importKey(
    'spki',
    publicKeyDer(authorityPublicKey(key)),
    signing.algorithm,
    true,
    ['verify'],
  );
  return { ...signing, keys: { privateKey: signing.key, publicKey } };
}

export async function openSigner(issuer: Issuer): Promise<Signer> {
  const certificate = new x509.X509Certificate(issuer.certificatePem);
  const subjectKeyId =
    certificate.getExtension(x509.SubjectKeyIdentifierExtension) ??
    (await x509.SubjectKeyIdentifierExtension.create(certificate.publicKey));
  const authorityKeyId = new x509.AuthorityKeyIdentifierExtension(subjectKeyId.keyId);
  return { ...(await toSigningKey(issuer.key)), certificate, authorityKeyId };
}
