import { createPublicKey } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const pemBlock = /-----BEGIN (CERTIFICATE|PUBLIC KEY|(?:EC |RSA )?PRIVATE KEY)-----[\w\s+/=]+-----END \1-----/g;

/** The curves or algorithms of all keys and certificates in a text, by OpenSSL's names, sorted. */
export function keyTypesOfText(text: string): string[] {
  const keys = (text.match(pemBlock) ?? []).map((pem) => createPublicKey(pem));
  return [...new Set(keys.map((key) => key.asymmetricKeyDetails?.namedCurve ?? String(key.asymmetricKeyType)))].sort();
}

/**
 * The same for all files below a folder.
 * @param except - matches the relative paths to leave out
 */
export function keyTypesIn(folder: string, except?: RegExp): string[] {
  const texts = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((path) => except?.test(path.slice(folder.length + 1)) !== true)
    .map((path) => readFileSync(path, 'latin1'));
  return keyTypesOfText(texts.join('\n'));
}
