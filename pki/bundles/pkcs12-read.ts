// Reads PKCS #12 (RFC 7292). It uses asn1js instead of our DER parser, because some tools write BER. The MAC is not
// checked, because the key has to match its certificate, and callers verify the chain.

import { createDecipheriv, createPrivateKey, type KeyObject, pbkdf2Sync } from 'node:crypto';
import { type AsnType, Constructed, fromBER, Integer, ObjectIdentifier, OctetString, Primitive } from 'asn1js';
import { quote as shellWord } from 'shlex';
import { PkiError } from '../errors.ts';
import { type Certificate, keyMatchesCertificate, parseCertificate } from '../x509/certificate.ts';
import { createLegacyDecipher } from './pkcs12-legacy.ts';

export interface Pkcs12Contents {
  readonly key: KeyObject;
  /** All certificates in the file, starting with the certificate for `key`. */
  readonly certificates: readonly [Certificate, ...Certificate[]];
}

interface Source {
  readonly where: string;
  readonly password: string | undefined;
}

type Value = AsnType | undefined;

const oids = {
  data: '1.2.840.113549.1.7.1',
  keyBag: '1.2.840.113549.1.12.10.1.1',
  shroudedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certificateBag: '1.2.840.113549.1.12.10.1.3',
  tripleDes: '1.2.840.113549.1.12.1.3',
  pbes2: '1.2.840.113549.1.5.13',
  pbkdf2: '1.2.840.113549.1.5.12',
} as const;

const aesBits: Readonly<Record<string, number>> = {
  '2.16.840.1.101.3.4.1.2': 128,
  '2.16.840.1.101.3.4.1.22': 192,
  '2.16.840.1.101.3.4.1.42': 256,
};

const hmacDigests: Readonly<Record<string, string>> = {
  '1.2.840.113549.2.7': 'sha1',
  '1.2.840.113549.2.9': 'sha256',
  '1.2.840.113549.2.10': 'sha384',
  '1.2.840.113549.2.11': 'sha512',
};

const maxIterations = 5_000_000;

export function readPkcs12(bytes: Buffer, where: string, password: string | undefined): Pkcs12Contents {
  const { keys, certificates } = readBags(bytes, { where, password });
  const [key] = keys;
  const hint = 'export the CA again, with its certificate and its private key';
  if (key === undefined || keys.length > 1)
    throw new PkiError('key-unreadable', `${where} contains ${keys.length} private keys instead of one`, {
      where,
      hint,
    });
  // Take the certificate that expires last, because the backup of a renewed CA has several for its key.
  const [own] = certificates
    .filter((each) => keyMatchesCertificate(key, each))
    .sort((a, b) => b.notAfter.getTime() - a.notAfter.getTime());
  if (own === undefined)
    throw new PkiError('certificate-unreadable', `${where} contains no certificate for its key`, { where, hint });
  return { key, certificates: [own, ...certificates.filter((each) => each !== own)] };
}

function readBags(bytes: Buffer, source: Source) {
  const { where } = source;
  const keys: KeyObject[] = [];
  const certificates: Certificate[] = [];
  try {
    const safes = children(parse(octets(unwrap(children(parse(bytes))[1]).content)));
    for (const { type, content } of safes.flatMap((safe) => children(openSafe(safe, source))).map(unwrap)) {
      if (type === oids.certificateBag) certificates.push(parseCertificate(octets(unwrap(content).content), where));
      if (type === oids.keyBag) keys.push(toKey(content));
      if (type === oids.shroudedKeyBag) keys.push(toKey(decrypt(children(content), source)));
    }
  } catch (cause) {
    if (cause instanceof PkiError) throw cause;
    const hint = 'copy it again in binary mode, or export it again';
    throw new PkiError('key-unreadable', `${where} is a damaged PKCS#12 file`, { where, hint, cause });
  }
  return { keys, certificates };
}

function openSafe(safe: Value, source: Source): Value {
  const { type, content } = unwrap(safe);
  if (type === oids.data) return parse(octets(content));
  const [, encryptedContentInfo] = children(content);
  return decrypt(children(encryptedContentInfo).slice(1), source);
}

/** Decrypts and parses an encrypted safe or key. If no password was given, it tries the empty password. */
function decrypt([algorithm, data]: readonly Value[], { where, password }: Source): Value {
  const decipher = createDecipher(algorithm, password ?? '');
  if (decipher === undefined) {
    const hint = `convert it, and use ca.pem as certificate and key: openssl pkcs12 -legacy -in ${shellWord(where)} -out ca.pem`;
    throw new PkiError('key-unreadable', `${where} is encrypted with an unsupported algorithm, such as RC2`, {
      where,
      hint,
    });
  }
  const encrypted = octets(data);
  try {
    return parse(Buffer.concat([decipher.update(encrypted), decipher.final()]));
  } catch (cause) {
    const hint = 'enter it at a terminal, or use --password-fd N or --password-env NAME';
    const details = { where, secret: 'password', hint, cause };
    throw password === undefined
      ? new PkiError('passphrase-needed', `${where} is encrypted, and there is no password`, details)
      : new PkiError('passphrase-wrong', `incorrect password for ${where}`, details);
  }
}

/** Returns a decipher for PBES2 with PBKDF2 and AES (RFC 8018), or for legacy 3DES. Undefined for other algorithms. */
function createDecipher(algorithm: Value, password: string) {
  const [scheme, parameters] = children(algorithm);
  const [first, second] = children(parameters);
  if (oid(scheme) === oids.tripleDes) return createLegacyDecipher(password, octets(first), iterations(second));
  if (oid(scheme) !== oids.pbes2) return undefined;
  const [derivation, derivationParameters] = children(first);
  const [cipher, iv] = children(second);
  const [salt, count, ...optional] = children(derivationParameters);
  const hmac = optional.find((each) => each instanceof Constructed);
  const digest = hmac === undefined ? 'sha1' : hmacDigests[oid(children(hmac)[0])];
  const bits = aesBits[oid(cipher)];
  if (oid(derivation) !== oids.pbkdf2 || digest === undefined || bits === undefined) return undefined;
  const key = pbkdf2Sync(password, octets(salt), iterations(count), bits / 8, digest);
  return createDecipheriv(`aes-${bits}-cbc`, key, octets(iv));
}

const toKey = (value: Value): KeyObject =>
  createPrivateKey({ key: Buffer.from(value?.valueBeforeDecodeView ?? []), format: 'der', type: 'pkcs8' });

/** Splits `SEQUENCE { type, [0] EXPLICIT content }`, the form of safes and bags. */
function unwrap(value: Value): { readonly type: string; readonly content: Value } {
  const [type, wrapped] = children(value);
  return { type: oid(type), content: children(wrapped)[0] };
}

function parse(bytes: Buffer): Value {
  const { offset, result } = fromBER(bytes);
  if (offset !== bytes.length) throw new Error('invalid ASN.1');
  return result;
}

function children(value: Value): readonly Value[] {
  if (value instanceof Constructed) return value.valueBlock.value;
  throw new Error('expected a sequence');
}

/** Returns the content of an octet string, joining the parts into which BER may split it. */
function octets(value: Value): Buffer {
  if (value instanceof OctetString) return Buffer.from(value.getValue());
  if (value instanceof Primitive) return Buffer.from(value.valueBlock.valueHexView);
  return Buffer.concat(children(value).map(octets));
}

function oid(value: Value): string {
  if (value instanceof ObjectIdentifier) return value.getValue();
  throw new Error('expected an object identifier');
}

function iterations(value: Value): number {
  const count = value instanceof Integer ? Number(value.toBigInt()) : 0;
  if (count >= 1 && count <= maxIterations) return count;
  throw new Error('invalid iteration count');
}
