// Opens and encodes the key of a CA: a plain or encrypted key, or the URI of a key on a token.
import type { KeyObject } from 'node:crypto';
import { type AuthorityKey, isOnToken, openTokenKey } from '../token/key.js';
import { isTokenUri } from '../token/uri.js';
import { keyToPem } from '../x509/keys.js';
import { loadPrivateKey } from './passphrase.js';

/**
 * @param secret the passphrase, or the token's PIN
 * @throws PkiError `passphrase-needed`, `passphrase-wrong`, `key-unreadable`, `token-refused`, `token-failed`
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
  const { encryptKey } = await import('./key-encryption.js');
  return encryptKey(key, passphrase);
}
