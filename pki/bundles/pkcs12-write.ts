// Writes PKCS #12 with pkijs. Only pkcs12.ts imports this file, on demand, so that pkijs is loaded only when needed.
import { createHash, createPrivateKey, randomBytes, webcrypto } from 'node:crypto';
import { BmpString, Integer, ObjectIdentifier, OctetString, Sequence } from 'asn1js';
import {
  AlgorithmIdentifier,
  Certificate as Asn1Certificate,
  Attribute,
  AuthenticatedSafe,
  CertBag,
  ContentInfo,
  CryptoEngine,
  DigestInfo,
  EncryptedContentInfo,
  EncryptedData,
  type ICryptoEngine,
  MacData,
  PFX,
  PKCS8ShroudedKeyBag,
  PrivateKeyInfo,
  SafeBag,
  SafeContents,
} from 'pkijs';
import type { Bundle } from '../x509/bundle.ts';
import { type Certificate, toX509Certificate } from '../x509/certificate.ts';
import { encryptLegacy, legacyKdfIterations } from './pkcs12-legacy.ts';

export interface Pkcs12Options {
  readonly bundle: Bundle & { readonly keyPem: string };
  /** The name of the entry; Java calls it an alias. */
  readonly name: string;
  readonly password: string;
  /** Use 3DES and SHA-1, for systems without AES in PKCS #12: macOS before 15, and Windows Server before 2019. */
  readonly isLegacy?: boolean;
}

export interface TruststoreOptions {
  readonly certificates: readonly Certificate[];
  readonly password: string;
}

// In Node's types, SubtleCrypto also has the methods of ML-KEM, which pkijs neither implements nor calls.
const engine = new CryptoEngine({ name: 'node', crypto: webcrypto as never }) as CryptoEngine & ICryptoEngine;

/**
 * The iteration count of each of the three key derivations in a file. .NET rejects more than 300,000 iterations per
 * derivation, or 1,000,000 in total. The MAC gets as many as the key, because an attacker could otherwise brute-force
 * the password against the MAC.
 */
const rounds = 250_000;
/**
 * A truststore needs fewer iterations, because it contains no secrets. Its password only protects it against changes.
 */
const truststoreRounds = 10_000;
/** The longest MAC salt that certtool can display. */
const macSaltOctets = 16;

const oids = {
  friendlyName: '1.2.840.113549.1.9.20',
  localKeyId: '1.2.840.113549.1.9.21',
  shroudedKeyBag: '1.2.840.113549.1.12.10.1.2',
  certBag: '1.2.840.113549.1.12.10.1.3',
  sha256: '2.16.840.1.101.3.4.2.1',
  sha1: '1.3.14.3.2.26',
  sha1And3Des: '1.2.840.113549.1.12.1.3',
  /** An attribute defined by Oracle. Without it, Java ignores a certificate that has no key. */
  trustedKeyUsage: '2.16.840.1.113894.746875.1.1',
  anyExtendedKeyUsage: '2.5.29.37.0',
} as const;

/** Copies the bytes into their own ArrayBuffer. Node's small Buffers share one, which also holds other data. */
const toArrayBuffer = (bytes: Uint8Array): ArrayBuffer => new Uint8Array(bytes).buffer;

/** Builds a PKCS #12 file with a key, its certificate and the chain. `createPkcs12` documents the algorithms. */
export async function writePkcs12({ bundle, name, password, isLegacy = false }: Pkcs12Options): Promise<Buffer> {
  const { leaf, intermediates, authority, keyPem } = bundle;
  const encryption = encryptionOf(password, rounds);
  const names = attributes(name, leaf);
  const certificates = [certBag(leaf, names), ...[...intermediates, authority].map((each) => certBag(each))];
  if (isLegacy) return encodeLegacy(keyPem, names, certificates, password);
  const key = shroud(keyPem);
  await key.makeInternalValues(encryption, engine);
  // Encode as a single OCTET STRING: pkijs splits it, which is BER, and GnuTLS cannot read such a key.
  if (key.encryptedData !== undefined) key.encryptedData = new OctetString({ valueHex: key.encryptedData.getValue() });
  const safe = new AuthenticatedSafe({
    parsedValue: {
      safeContents: [
        contents(0, [new SafeBag({ bagId: oids.shroudedKeyBag, bagValue: key, bagAttributes: names })]),
        contents(1, certificates),
      ],
    },
  });
  await safe.makeInternalValues({ safeContents: [{}, encryption] }, engine);
  return encodeWithMac(safe, encryption);
}

/** Builds a PKCS #12 file that has only trusted certificates. Callers use it through `createTruststore`. */
export async function writeTruststore({ certificates, password }: TruststoreOptions): Promise<Buffer> {
  const encryption = encryptionOf(password, truststoreRounds);
  const bags = certificates.map((each) => certBag(each, trustedAttributes(each)));
  const safe = new AuthenticatedSafe({ parsedValue: { safeContents: [contents(1, bags)] } });
  await safe.makeInternalValues({ safeContents: [encryption] }, engine);
  return encodeWithMac(safe, encryption);
}

/** Builds a PKCS #12 file that is encrypted with 3DES, for programs without AES support. */
async function encodeLegacy(
  keyPem: string,
  names: Attribute[],
  certificates: SafeBag[],
  password: string,
): Promise<Buffer> {
  const encrypt = (content: Uint8Array) => {
    const { salt, encrypted } = encryptLegacy(content, password);
    const parameters = [
      new OctetString({ valueHex: toArrayBuffer(salt) }),
      new Integer({ value: legacyKdfIterations }),
    ];
    return {
      algorithm: new AlgorithmIdentifier({
        algorithmId: oids.sha1And3Des,
        algorithmParams: new Sequence({ value: parameters }),
      }),
      encrypted: new OctetString({ valueHex: toArrayBuffer(encrypted) }),
    };
  };
  const inside = (safeBags: SafeBag[]) => Buffer.from(new SafeContents({ safeBags }).toSchema().toBER());
  const key = encrypt(createPrivateKey(keyPem).export({ type: 'pkcs8', format: 'der' }));
  const bagValue = new PKCS8ShroudedKeyBag({ encryptionAlgorithm: key.algorithm, encryptedData: key.encrypted });
  const keyBag = new SafeBag({ bagId: oids.shroudedKeyBag, bagValue, bagAttributes: names });
  const chain = encrypt(inside(certificates));
  const encryptedContentInfo = new EncryptedContentInfo({
    contentType: ContentInfo.DATA,
    contentEncryptionAlgorithm: chain.algorithm,
    encryptedContent: chain.encrypted,
    disableSplit: true,
  });
  const safe = new AuthenticatedSafe({
    safeContents: [
      new ContentInfo({
        contentType: ContentInfo.DATA,
        content: new OctetString({ valueHex: toArrayBuffer(inside([keyBag])) }),
      }),
      new ContentInfo({
        contentType: ContentInfo.ENCRYPTED_DATA,
        content: new EncryptedData({ encryptedContentInfo }).toSchema(),
      }),
    ],
  });
  return encodeWithMac(
    safe,
    { password: toArrayBuffer(Buffer.from(password)), iterationCount: legacyKdfIterations },
    'SHA-1',
  );
}

const encryptionOf = (password: string, iterationCount: number) => ({
  password: toArrayBuffer(Buffer.from(password)),
  contentEncryptionAlgorithm: { name: 'AES-CBC', length: 256 },
  hmacHashAlgorithm: 'SHA-256',
  iterationCount,
});

/**
 * Groups bags into a safe. Mode 1 encrypts the safe with the password. Mode 0 does not, and is for the key, which has
 * its own encryption.
 */
const contents = (privacyMode: 0 | 1, safeBags: SafeBag[]) => ({ privacyMode, value: new SafeContents({ safeBags }) });

const shroud = (keyPem: string): PKCS8ShroudedKeyBag =>
  new PKCS8ShroudedKeyBag({
    parsedValue: PrivateKeyInfo.fromBER(
      toArrayBuffer(createPrivateKey(keyPem).export({ type: 'pkcs8', format: 'der' })),
    ),
  });

const rawOf = ({ pem }: Certificate): Buffer => toX509Certificate(pem, 'the certificate').raw;

const certBag = (certificate: Certificate, bagAttributes?: Attribute[]): SafeBag =>
  new SafeBag({
    bagId: oids.certBag,
    bagValue: new CertBag({ parsedValue: Asn1Certificate.fromBER(toArrayBuffer(rawOf(certificate))) }),
    ...(bagAttributes === undefined ? {} : { bagAttributes }),
  });

/** Attributes that connect the certificate with its key. SHA-1 is usual here, and only serves as an identifier. */
function attributes(name: string, leaf: Certificate): Attribute[] {
  const id = createHash('sha1').update(rawOf(leaf)).digest();
  return [
    new Attribute({ type: oids.friendlyName, values: [new BmpString({ value: name })] }),
    new Attribute({ type: oids.localKeyId, values: [new OctetString({ valueHex: toArrayBuffer(id) })] }),
  ];
}

/**
 * The attributes that make Java trust a certificate. The alias includes part of the fingerprint, because Java keeps one
 * certificate per alias, and a new CA may have the same name as the old one.
 */
const trustedAttributes = ({ commonName, fingerprint }: Certificate): Attribute[] => [
  new Attribute({
    type: oids.friendlyName,
    values: [new BmpString({ value: `${commonName} ${fingerprint.slice(0, 8)}` })],
  }),
  new Attribute({ type: oids.trustedKeyUsage, values: [new ObjectIdentifier({ value: oids.anyExtendedKeyUsage })] }),
];

/**
 * Adds the MAC and encodes the finished file. This avoids pkijs's `PFX.makeInternalValues`, whose salt of 64 octets is
 * too long for certtool.
 */
async function encodeWithMac(
  safe: AuthenticatedSafe,
  { password, iterationCount }: Pick<ReturnType<typeof encryptionOf>, 'password' | 'iterationCount'>,
  hashAlgorithm: 'SHA-256' | 'SHA-1' = 'SHA-256',
): Promise<Buffer> {
  const content = safe.toSchema().toBER(false);
  const salt = toArrayBuffer(randomBytes(macSaltOctets));
  const stamp = { password, hashAlgorithm, salt, iterationCount, contentToStamp: content };
  const digest = new OctetString({ valueHex: await engine.stampDataWithPassword(stamp) });
  const digestAlgorithm = new AlgorithmIdentifier({ algorithmId: hashAlgorithm === 'SHA-1' ? oids.sha1 : oids.sha256 });
  const pfx = new PFX({
    authSafe: new ContentInfo({ contentType: ContentInfo.DATA, content: new OctetString({ valueHex: content }) }),
    macData: new MacData({
      mac: new DigestInfo({ digestAlgorithm, digest }),
      macSalt: new OctetString({ valueHex: salt }),
      iterations: iterationCount,
    }),
  });
  return Buffer.from(pfx.toSchema().toBER());
}
