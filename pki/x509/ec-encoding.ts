// Recognises ECDSA keys in the one encoding that we write. OpenSSL 3 takes several times as long to read a key, so it
// is left to decide about all other keys.

import type { KeyType } from '../key-types.js';
import { derTags, readChildren, readValue, tryParseDer } from './der.js';
import { fromCanonicalPem } from './pem.js';

interface Encoding {
  readonly type: KeyType;
  /** SubjectPublicKeyInfo (RFC 5480 2) in hexadecimal. Captures the uncompressed point. */
  readonly publicKey: RegExp;
  /** PKCS#8 with an ECPrivateKey (RFC 5915 3) in hexadecimal. Captures the point, which follows the secret. */
  readonly privateKey: RegExp;
}

const encodings: readonly Encoding[] = [
  {
    type: 'ecdsa-p256',
    publicKey: /^3059301306072a8648ce3d020106082a8648ce3d030107034200(04.{128})$/,
    privateKey: /^308187020100301306072a8648ce3d020106082a8648ce3d030107046d306b0201010420.{64}a144034200(04.{128})$/,
  },
  {
    type: 'ecdsa-p384',
    publicKey: /^3076301006072a8648ce3d020106052b81040022036200(04.{192})$/,
    privateKey: /^3081b6020100301006072a8648ce3d020106052b8104002204819e30819b0201010430.{96}a164036200(04.{192})$/,
  },
];

export interface EcPublicKey {
  readonly type: KeyType;
  /** Hexadecimal. */
  readonly point: string;
}

function recognize(der: Buffer, form: 'publicKey' | 'privateKey'): EcPublicKey | undefined {
  const hex = der.toString('hex');
  for (const encoding of encodings) {
    const point = encoding[form].exec(hex)?.[1];
    if (point !== undefined) return { type: encoding.type, point };
  }
  return undefined;
}

export const ecKeyOfPublicDer = (der: Buffer): EcPublicKey | undefined => recognize(der, 'publicKey');

/** Among the signed fields of a certificate of version 3 (RFC 5280 4.1). */
const publicKeyPosition = 6;

export function ecKeyOfCertificate(der: Buffer): EcPublicKey | undefined {
  const field = tryParseDer(() => {
    const [signed] = readChildren(readValue(der), derTags.sequence, 'it');
    return readChildren(signed, derTags.sequence, 'the signed part')[publicKeyPosition];
  });
  return field && ecKeyOfPublicDer(field.whole);
}

/** The public key that is stored with a private one. OpenSSL too compares only this with a certificate. */
export function ecKeyOfPrivatePem(pem: string): EcPublicKey | undefined {
  const der = fromCanonicalPem('PRIVATE KEY', pem);
  return der && recognize(der, 'privateKey');
}
