// Validates passphrases and opens encrypted keys. Keys are encrypted by key-encryption.ts, which is loaded only on
// demand.
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { quote as shellWord } from 'shlex';
import { PkiError } from '../errors.ts';
import { DerError, derTags, readChildren, readValue } from '../x509/der.ts';
import { isEncrypted, keyFromPem } from '../x509/keys.ts';
import { decodeToDer } from '../x509/pem.ts';

const lengthMin = 8;
/** OpenSSL's own limit (PEM_BUFSIZE): no tool accepts a longer passphrase. */
const maxBytes = 1024;

/** What is wrong with a new passphrase. */
export function passphraseProblems(passphrase: string): string[] {
  const reasons: string[] = [];
  const length = [...passphrase].length;
  const bytes = Buffer.byteLength(passphrase);
  if (length < lengthMin) reasons.push(`a passphrase needs at least ${lengthMin} characters, this one has ${length}`);
  if (bytes > maxBytes) reasons.push(`a passphrase may have at most ${maxBytes} bytes, this one has ${bytes}`);
  if (/\p{Cc}/u.test(passphrase)) reasons.push('a passphrase must not contain control characters');
  return reasons;
}

/**
 * Checks that a new passphrase is acceptable.
 * @throws {@link PkiError} `passphrase-refused` if it is too short, too long or has control characters.
 */
export function checkPassphrase(passphrase: string): void {
  const reasons = passphraseProblems(passphrase);
  if (reasons.length > 0) throw new PkiError('passphrase-refused', reasons.join('; '));
}

/**
 * Parses a private key, and decrypts it with the passphrase if it is encrypted. Otherwise the passphrase is ignored.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the passphrase is missing or incorrect.
 * @throws {@link PkiError} `key-unreadable` if the key is malformed.
 */
export function loadPrivateKey(pem: string, where: string, passphrase?: string): KeyObject {
  if (!isEncrypted(pem)) return keyFromPem(pem, where);
  checkEncryptedKeyFormat(pem, where);
  if (passphrase === undefined) {
    const hint = 'enter it at a terminal, or use --ca-passphrase-fd N or QUORATE_CA_PASSPHRASE';
    throw new PkiError('passphrase-needed', `${where} is encrypted, and there is no passphrase`, { where, hint });
  }
  try {
    return createPrivateKey({ key: pem, passphrase });
  } catch (cause) {
    // A wrong passphrase occasionally gives valid padding and then an invalid key, so all failures count as a wrong
    // passphrase.
    const hint = `openssl pkey -noout -in ${shellWord(where)} tests it; if the right passphrase fails, the file is damaged`;
    throw new PkiError('passphrase-wrong', `incorrect passphrase for ${where}`, { where, hint, cause });
  }
}

/**
 * Checks that an encrypted PKCS#8 key is well-formed, without decrypting it. Other keys are not checked.
 * @throws {@link PkiError} `key-unreadable` if the key is truncated or damaged.
 */
export function checkEncryptedKeyFormat(pem: string, where: string): void {
  const label = 'ENCRYPTED PRIVATE KEY';
  if (!pem.includes(`-----BEGIN ${label}-----`)) return;
  // Strip any certificates, because `openssl pkcs12` writes them to the same file as the key.
  const key = pem.replace(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g, '');
  const der = decodeToDer(Buffer.from(key), { code: 'key-unreadable', what: 'encrypted key', labels: [label], where });
  try {
    readChildren(readValue(der), derTags.sequence, 'the encrypted key');
  } catch (cause) {
    if (!(cause instanceof DerError)) throw cause;
    const hint = 'restore it from a backup; it was truncated or changed';
    throw new PkiError('key-unreadable', `${where} is damaged: ${cause.message}`, { where, hint, cause });
  }
}
