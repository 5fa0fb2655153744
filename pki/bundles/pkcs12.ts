// Creates and reads PKCS #12 files (RFC 7292) for Java, Windows and browsers: key, certificate and chain in one file with a
// password.
import type { Pkcs12Contents } from './pkcs12-read.js';
import type { Pkcs12Options, TruststoreOptions } from './pkcs12-write.js';

export type { Pkcs12Options, TruststoreOptions } from './pkcs12-write.js';

const passwordLengthMin = 8;
const passwordLengthMax = 128;

/**
 * What is wrong with a password. Programs encode characters other than ASCII differently (RFC 7292 B.1, RFC 8018 3),
 * and Java up to 17 rejects them.
 */
export function pkcs12PasswordProblem(password: string): string | undefined {
  if (!/^[\x20-\x7e]*$/.test(password)) {
    return 'a PKCS#12 password may only have printable ASCII characters, since programs encode others differently';
  }
  if (password.length >= passwordLengthMin && password.length <= passwordLengthMax) return undefined;
  return `a PKCS#12 password needs ${passwordLengthMin} to ${passwordLengthMax} characters, this one has ${password.length}`;
}

/**
 * Contains the key, its certificate, the intermediates and the CA. Uses AES-256-CBC with PBKDF2 and HMAC-SHA256, and a
 * MAC with SHA-256, both with 250,000 rounds: .NET refuses more than 300,000 each or 1,000,000 in all. With `isLegacy`, 3DES and SHA-1. Loads pkijs.
 */
export async function createPkcs12(options: Pkcs12Options): Promise<Buffer> {
  const { writePkcs12 } = await import('./pkcs12-write.js');
  return writePkcs12(options);
}

/** Contains trusted certificates without a key, each under its common name, as Java expects them. Loads pkijs. */
export async function createTruststore(options: TruststoreOptions): Promise<Buffer> {
  const { writeTruststore } = await import('./pkcs12-write.js');
  return writeTruststore(options);
}

/**
 * Reads the key and the certificates of a file. Loads asn1js.
 * @throws PkiError `passphrase-needed`, `passphrase-wrong`, `key-unreadable`, `certificate-unreadable`
 */
export async function openPkcs12(bytes: Buffer, where: string, password?: string): Promise<Pkcs12Contents> {
  const { readPkcs12 } = await import('./pkcs12-read.js');
  return readPkcs12(bytes, where, password);
}
