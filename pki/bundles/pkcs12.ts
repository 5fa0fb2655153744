// Creates and reads PKCS #12 files (RFC 7292) for Java, Windows and browsers. Such a file holds a key, its certificate
// and the chain, protected by a password.
import type { Pkcs12Contents } from './pkcs12-read.ts';
import type { Pkcs12Options, TruststoreOptions } from './pkcs12-write.ts';

export type { Pkcs12Options, TruststoreOptions } from './pkcs12-write.ts';

const passwordLengthMin = 8;
const maxPasswordLength = 128;

/**
 * Returns what is wrong with a PKCS #12 password, or undefined if it is acceptable. Only ASCII is allowed, because
 * programs encode other characters differently (RFC 7292 B.1, RFC 8018 3), and Java up to 17 rejects them.
 */
export function pkcs12PasswordProblem(password: string): string | undefined {
  if (!/^[\x20-\x7e]*$/.test(password)) {
    return 'a PKCS#12 password may only have printable ASCII characters, since programs encode others differently';
  }
  if (password.length >= passwordLengthMin && password.length <= maxPasswordLength) return undefined;
  return `a PKCS#12 password needs ${passwordLengthMin} to ${maxPasswordLength} characters, this one has ${password.length}`;
}

/**
 * Creates a PKCS #12 file with the key, its certificate, the intermediates and the CA. The first call loads pkijs.
 *
 * The file is encrypted with AES-256-CBC, using PBKDF2 with HMAC-SHA256, and has a MAC with SHA-256. Each derivation
 * has 250,000 iterations, because .NET rejects more than 300,000 each or 1,000,000 in total. With `isLegacy`, the file
 * uses 3DES and SHA-1 instead.
 */
export async function createPkcs12(options: Pkcs12Options): Promise<Buffer> {
  const { writePkcs12 } = await import('./pkcs12-write.ts');
  return writePkcs12(options);
}

/**
 * Creates a PKCS #12 truststore for Java, which has trusted certificates and no key. Each alias is the common name
 * followed by the start of the fingerprint. The first call loads pkijs.
 */
export async function createTruststore(options: TruststoreOptions): Promise<Buffer> {
  const { writeTruststore } = await import('./pkcs12-write.ts');
  return writeTruststore(options);
}

/**
 * Reads the key and the certificates of a PKCS #12 file. If no password is given, it tries the empty one.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the password is missing or incorrect.
 * @throws {@link PkiError} `key-unreadable` if the file is damaged, has an unsupported cipher, takes over 30 seconds to
 *   decrypt, or does not have exactly one key.
 * @throws {@link PkiError} `certificate-unreadable` if there is no readable certificate for the key.
 */
export async function openPkcs12(bytes: Buffer, where: string, password?: string): Promise<Pkcs12Contents> {
  const { readPkcs12 } = await import('./pkcs12-read.ts');
  return readPkcs12(bytes, where, password);
}
