// The messages of a renewal. The kit signs the request and the portal signs the response, so neither depends on TLS: a
// renewal passes a reverse proxy, and outlasts the portal's TLS certificate. templates/kit/renew.sh and renew-kit.ps1
// implement the same format.

import { createECDH, createPrivateKey, createPublicKey, hkdfSync, type KeyObject, sign, verify } from 'node:crypto';
import { type DeviceKeyType, deviceCurves } from './device-keys.ts';

export const noncePath = '/renew/nonce';
export const signedRenewalPath = '/renew/kit/signed';
export const retirementPath = '/renew/retire';
export const keyTypePath = '/key-type';
export const roleRequestPath = '/request/role';

const digestFor = (key: KeyObject): string | null => (key.asymmetricKeyType === 'ed25519' ? null : 'sha256');

export const signText = (text: string, key: KeyObject): string =>
  sign(digestFor(key), Buffer.from(text), key).toString('base64');

/** Accepts ECDSA signatures in DER, as OpenSSL writes them, and as raw r and s (IEEE P1363), as .NET does. */
export function verifyTextSignature(key: KeyObject, text: string, signature: string): boolean {
  return (['der', 'ieee-p1363'] as const).some((dsaEncoding) => {
    try {
      return verify(digestFor(key), Buffer.from(text), { key, dsaEncoding }, Buffer.from(signature, 'base64'));
    } catch {
      // The signature does not have the length of this encoding.
      return false;
    }
  });
}

/**
 * The text that a kit signs. The portal's nonce prevents a replay of the request, and the kit's challenge prevents a
 * replay of the response.
 * @param newKey - the public key that is to replace the kit's, as DER in base64
 */
export const renewalRequestText = (nonce: string, challenge: string, newKey?: string): string =>
  `quorate-renewal ${nonce} ${challenge}${newKey === undefined ? '' : ` ${newKey}`}`;

/** The text that a kit signs before a new one replaces it. */
export const retirementText = (nonce: string): string => `quorate-retirement ${nonce}`;

/** An existing user's request for another role. */
export interface RoleRequest {
  readonly role: string;
  readonly reason: string;
  /** A date or a time; empty for no end. */
  readonly until: string;
}

export const roleRequestText = (nonce: string, { role, reason, until }: RoleRequest): string =>
  `quorate-role-request ${JSON.stringify([nonce, role, reason, until])}`;

/** A key with which the portal signs responses. A kit stores the public key as portal.pub. */
export interface SigningKey {
  readonly privateKey: KeyObject;
  /** The public key in PEM, as in a kit's portal.pub. */
  readonly publicKey: string;
  /** The signature of that key by the portal's CA, whose certificate every kit has. */
  readonly endorsement: string;
}

const endorsementText = (publicKey: string): string => `quorate-portal-key\n${publicKey}`;

/**
 * Derives a signing key from the record encryption key, so that it stays the same until the key of the portal's CA
 * changes.
 */
export function deriveSigningKey(seal: Uint8Array, authorityKey: KeyObject, type: DeviceKeyType): SigningKey {
  const { name: crv, openssl, octets } = deviceCurves[type];
  const purpose = `signatures of the quorate portal${type === 'ecdsa-p256' ? '' : ` with ${crv}`}`;
  const scalar = Buffer.from(hkdfSync('sha256', seal, '', purpose, octets));
  // Halve the first byte, to keep the scalar below the order of the curve.
  scalar.writeUInt8(scalar.readUInt8(0) >> 1, 0);
  const ecdh = createECDH(openssl);
  ecdh.setPrivateKey(scalar);
  const point = ecdh.getPublicKey();
  const [d = '', x = '', y = ''] = [scalar, point.subarray(1, 1 + octets), point.subarray(1 + octets)].map((part) =>
    part.toString('base64url'),
  );
  const privateKey = createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv, d, x, y } });
  const publicKey = createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString();
  return { privateKey, publicKey, endorsement: signText(endorsementText(publicKey), authorityKey) };
}

/** The parts of a kit that change. */
export interface KitUpdate {
  readonly certificate: string;
  readonly ca: string;
  /** The members' URLs, separated by commas. */
  readonly endpoints: string;
  /** The portal's address, with its pin. */
  readonly portal: string;
  /** The user's permissions and their end dates, a line for each. */
  readonly access: string;
  /** A command that works with these permissions, for the kit's README. */
  readonly test?: string;
  /** Asks the kit to renew once more, with a new key of this type. */
  readonly newKeyType?: string;
  /** In the response to a new key: the kit's next portal.pub. */
  readonly newPortalKey?: string;
}

/** Encodes a response as lines of `NAME BASE64`. The last line has the signature of all others, in both encodings. */
export function signResponse(
  update: KitUpdate,
  challenge: string,
  { privateKey, publicKey, endorsement }: SigningKey,
): string {
  const fields = Object.entries({ challenge, ...update, key: publicKey, endorsement });
  const body = fields.map(([name, value]) => `${name} ${Buffer.from(value).toString('base64')}\n`).join('');
  const plain = sign('sha256', Buffer.from(body), { key: privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64');
  return `${body}signature ${signText(body, privateKey)} ${plain}\n`;
}

/**
 * Verifies a response. Returns undefined unless it answers this challenge, and is signed by the portal whose CA has the
 * key `authority`.
 * @returns undefined unless the portal whose CA has this key has signed it, for this challenge
 */
export function verifyResponse(
  text: string,
  challenge: string,
  authority: KeyObject,
): (KitUpdate & { readonly key: string }) | undefined {
  const [, body = '', signature = ''] = /^(.*\n)signature (\S+) \S+\n$/s.exec(text) ?? [];
  const field = (name: string): string =>
    Buffer.from(new RegExp(`^${name} (.*)$`, 'm').exec(body)?.[1] ?? '', 'base64').toString();
  const key = field('key');
  if (!verifyTextSignature(authority, endorsementText(key), field('endorsement'))) return undefined;
  if (!verifyTextSignature(createPublicKey(key), body, signature) || field('challenge') !== challenge) return undefined;
  return {
    certificate: field('certificate'),
    ca: field('ca'),
    endpoints: field('endpoints'),
    portal: field('portal'),
    access: field('access'),
    test: field('test'),
    newKeyType: field('newKeyType'),
    newPortalKey: field('newPortalKey'),
    key,
  };
}
