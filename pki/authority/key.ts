// Changes the passphrase of a CA's key.
import type { KeyObject } from 'node:crypto';
import { join } from 'node:path';
import { PkiError } from '../errors.ts';
import { isLink, readText, readTextIfPresent } from '../files/read-files.ts';
import { privateMode, replaceFile } from '../files/write-files.ts';
import { type AuthorityKey, isOnToken } from '../token/key.ts';
import { publicKeyDer } from '../x509/keys.ts';
import { authorityAbsentError, authorityFiles, authorityState, readAuthorityMaterial } from './folder.ts';
import { keyFileContent, openAuthorityKey } from './opened-key.ts';
import { checkPassphrase, loadPrivateKey } from './passphrase.ts';

export interface PassphraseChange {
  readonly folder: string;
  /** The current passphrase. Ignored if the key is not encrypted. */
  readonly current?: string | undefined;
  /** The new passphrase. Without one the key is stored unencrypted. */
  readonly next?: string | undefined;
}

/**
 * Changes or removes the passphrase of a CA's key. The new file is checked and then replaces the old one atomically, so
 * that after an interruption either the old or the new passphrase opens the key.
 * @throws {@link PkiError} `authority-absent` or `authority-broken` if the CA is missing or unusable.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the current passphrase is missing or incorrect.
 * @throws {@link PkiError} `passphrase-refused` if the new passphrase is not acceptable.
 * @throws {@link PkiError} `file-exists` if a key file is a symbolic link, or another file error.
 */
export async function changePassphrase({ folder, current, next }: PassphraseChange): Promise<void> {
  if (next !== undefined) checkPassphrase(next);
  const key = await openSigningKey(folder, current);
  if (isOnToken(key)) throw onToken(key.uri);
  const path = join(folder, authorityFiles.key);
  const rootPath = join(folder, authorityFiles.rootKey);
  const rootPem = await readTextIfPresent(rootPath);
  const root = rootPem === undefined ? undefined : openRoot(rootPem, rootPath, { folder, current, next });
  for (const each of root === undefined ? [path] : [path, rootPath]) if (await isLink(each)) throw linked(each);
  // Write the root's key first. After an interruption, the signing key then still has the old passphrase, so the same
  // call can be repeated.
  if (root !== undefined) await seal(rootPath, root, next);
  await seal(path, key, next);
}

async function openSigningKey(folder: string, passphrase: string | undefined): Promise<AuthorityKey> {
  const path = join(folder, authorityFiles.key);
  if ((await authorityState(folder)).state === 'waiting')
    return openAuthorityKey(await readText(path), path, passphrase);
  const parts = await readAuthorityMaterial(folder, passphrase);
  if (parts === undefined) throw authorityAbsentError(folder);
  return parts.key;
}

/** Opens the root's key, which already has the new passphrase if the previous run was interrupted. */
function openRoot(pem: string, path: string, { current, next }: PassphraseChange): KeyObject {
  try {
    return loadPrivateKey(pem, path, current);
  } catch (error) {
    if (next === undefined || !(error instanceof PkiError) || !error.code.startsWith('passphrase-')) throw error;
    return loadPrivateKey(pem, path, next);
  }
}

async function seal(path: string, key: KeyObject, passphrase: string | undefined): Promise<void> {
  const content = await keyFileContent(key, passphrase);
  if (!publicKeyDer(loadPrivateKey(content, path, passphrase)).equals(publicKeyDer(key))) {
    throw new Error(`${path}: the encrypted file contains another key`);
  }
  await replaceFile(path, content, privateMode);
}

function onToken(uri: string): PkiError {
  const hint = 'change the PIN with the tools of the token: pkcs11-tool --change-pin';
  return new PkiError('token-refused', `the key is on a token, and has no passphrase: ${uri}`, { uri, hint });
}

function linked(path: string): PkiError {
  const what = `${path} is a symbolic link: its target would stay unchanged`;
  const hint =
    'replace the link by the key file, or change the passphrase of its target: openssl pkcs8 -topk8 -v2 aes-256-cbc -iter 600000';
  return new PkiError('file-exists', what, { path, hint });
}
