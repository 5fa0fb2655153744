// Opens and encodes the key of a CA: a plain or encrypted key, or the URI of a key on a token.
import type { KeyObject } from 'node:crypto';
import { type AuthorityKey, isOnToken, openTokenKey } from '../token/key.ts';
import { isTokenUri } from '../token/uri.ts';
import { keyToPem } from '../x509/keys.ts';
import { loadPrivateKey } from './passphrase.ts';

/**
 * Opens a CA's key from the text of its key file, which is a key in PEM or the URI of a key on a token.
 * @param secret - The key's passphrase, or the token's PIN.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the secret is missing or incorrect.
 * @throws {@link PkiError} `key-unreadable`, `token-refused` or `token-failed` if the key, the URI or the token is
 *   unusable.
 */
export async function openAuthorityKey(text: string, where: string, secret?: string): Promise<AuthorityKey> {
  return isTokenUri(text) ? openTokenKey({ uri: text.trim(), pin: secret }) : loadPrivateKey(text, where, secret);
}

/** Returns the content of a key file: encrypted if there is a passphrase, or the URI of a key on a token. */
export async function keyFileContent(key: AuthorityKey, passphrase: string | undefined): Promise<string> {
  if (isOnToken(key)) return `${key.uri}\n`;
  return passphrase === undefined ? keyToPem(key) : encrypted(key, passphrase);
}

async function encrypted(key: KeyObject, passphrase: string): Promise<string> {
  const { encryptKey } = await import('./key-encryption.ts');
  return encryptKey(key, passphrase);
}
