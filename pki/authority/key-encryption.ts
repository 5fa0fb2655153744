// Encrypts private keys with a passphrase, as PKCS#8 with PBES2 (RFC 8018 6.2). Node's own export is not used, because
// it is limited to 2,048 iterations. Decryption is left to OpenSSL, which also reads other tools' keys that use scrypt
// or older ciphers.
import { createCipheriv, type KeyObject, pbkdf2, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { EncryptedData, EncryptedPrivateKeyInfo } from '@peculiar/asn1-pkcs8';
import { AsnConvert, AsnProp, AsnPropTypes, AsnType, AsnTypeTypes, OctetString } from '@peculiar/asn1-schema';
import { AlgorithmIdentifier } from '@peculiar/asn1-x509';
import { toPem } from '../x509/pem.ts';

// The salt is short because GnuTLS reads at most 32 octets. We use PBKDF2 because every tool supports it, whereas
// GnuTLS lacks scrypt.
const saltOctets = 16;
const keyOctets = 32;
const ivOctets = 16;

/**
 * The number that OWASP recommends for PBKDF2 with HMAC-SHA-256. Testing one passphrase takes about a quarter of a
 * second.
 */
export const pbkdf2Iterations = 600_000;

const oids = {
  pbes2: '1.2.840.113549.1.5.13',
  pbkdf2: '1.2.840.113549.1.5.12',
  hmacSha256: '1.2.840.113549.2.9',
  aes256Cbc: '2.16.840.1.101.3.4.1.42',
} as const;

// The parameter structures of RFC 8018 A.2 and A.4. The ASN.1 library defines only the structures around them.

class Pbkdf2Parameters {
  salt = new OctetString();
  iterationCount = 0;
  prf = new AlgorithmIdentifier();
}
AsnType({ type: AsnTypeTypes.Sequence })(Pbkdf2Parameters);
AsnProp({ type: OctetString })(Pbkdf2Parameters.prototype, 'salt');
AsnProp({ type: AsnPropTypes.Integer })(Pbkdf2Parameters.prototype, 'iterationCount');
AsnProp({ type: AlgorithmIdentifier })(Pbkdf2Parameters.prototype, 'prf');

class Pbes2Parameters {
  keyDerivation = new AlgorithmIdentifier();
  encryption = new AlgorithmIdentifier();
}
AsnType({ type: AsnTypeTypes.Sequence })(Pbes2Parameters);
AsnProp({ type: AlgorithmIdentifier })(Pbes2Parameters.prototype, 'keyDerivation');
AsnProp({ type: AlgorithmIdentifier })(Pbes2Parameters.prototype, 'encryption');

const identifier = (algorithm: string, parameters: unknown): AlgorithmIdentifier =>
  new AlgorithmIdentifier({ algorithm, parameters: AsnConvert.serialize(parameters) });

const derNull = new Uint8Array([5, 0]).buffer;

function parametersOf(salt: Buffer, iv: Buffer): AlgorithmIdentifier {
  const prf = new AlgorithmIdentifier({ algorithm: oids.hmacSha256, parameters: derNull });
  const derivation = Object.assign(new Pbkdf2Parameters(), {
    salt: new OctetString(salt),
    iterationCount: pbkdf2Iterations,
    prf,
  });
  const scheme = Object.assign(new Pbes2Parameters(), {
    keyDerivation: identifier(oids.pbkdf2, derivation),
    encryption: identifier(oids.aes256Cbc, new OctetString(iv)),
  });
  return identifier(oids.pbes2, scheme);
}

/**
 * Returns the key as a PEM block `ENCRYPTED PRIVATE KEY`: AES-256-CBC, PBKDF2 with HMAC-SHA-256. The key derivation
 * runs on libuv's threads.
 */
export async function encryptKey(key: KeyObject, passphrase: string): Promise<string> {
  const salt = randomBytes(saltOctets);
  const iv = randomBytes(ivOctets);
  const secret = await promisify(pbkdf2)(passphrase, salt, pbkdf2Iterations, keyOctets, 'sha256');
  const cipher = createCipheriv('aes-256-cbc', secret, iv);
  const plain = key.export({ type: 'pkcs8', format: 'der' });
  const encrypted = new EncryptedData(Buffer.concat([cipher.update(plain), cipher.final()]));
  const info = new EncryptedPrivateKeyInfo({ encryptionAlgorithm: parametersOf(salt, iv), encryptedData: encrypted });
  return toPem('ENCRYPTED PRIVATE KEY', new Uint8Array(AsnConvert.serialize(info)));
}
