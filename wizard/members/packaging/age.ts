// Encrypts and decrypts streams with age, for the administrators' keys.

import { ReadableStream as NodeReadableStream } from 'node:stream/web';
import { Decrypter, Encrypter, identityToRecipient } from 'age-encryption';
import { readText } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';

/**
 * Reads one chunk ahead. `Readable.toWeb` would take its limit in bytes for a number of chunks, and buffer a whole
 * backup.
 */
const webStream = (chunks: AsyncIterable<Uint8Array>): ReadableStream<Uint8Array> =>
  NodeReadableStream.from(chunks) as ReadableStream<Uint8Array>;

export async function* encryptStream(
  chunks: AsyncIterable<Uint8Array>,
  recipients: readonly string[],
): AsyncGenerator<Uint8Array> {
  const encrypter = new Encrypter();
  for (const recipient of recipients) encrypter.addRecipient(recipient);
  yield* await encrypter.encrypt(webStream(chunks));
}

/** An identity file created by age-keygen. */
export interface AgeIdentity {
  readonly path: string;
  readonly keys: readonly string[];
  /** Its comments, which may have the fingerprints of clusters. */
  readonly comments: string;
}

/**
 * @throws {@link WizardError} `files-refused`
 * @throws {@link PkiError}
 */
export async function readIdentity(path: string): Promise<AgeIdentity> {
  const lines = (await readText(path)).split('\n').map((line) => line.trim());
  const keys = lines.filter((line) => /^AGE-SECRET-KEY-(PQ-)?1[0-9A-Z]+$/.test(line));
  if (keys.length > 0) return { path, keys, comments: lines.filter((line) => line.startsWith('#')).join('\n') };
  throw new WizardError('files-refused', `${path} contains no secret key in age format`, {
    hint: 'name the file that age-keygen has written; decrypt it first if it has a passphrase',
  });
}

/** Its public keys. A secret key with a wrong checksum has none. */
export const recipientsOf = async ({ keys }: AgeIdentity): Promise<readonly string[]> =>
  (await Promise.all(keys.map((key) => identityToRecipient(key).catch(() => [])))).flat();

/**
 * @param where - for messages
 * @throws {@link WizardError} `files-refused` for a wrong key, and for damaged data when it is reached
 */
export async function* decryptStream(
  chunks: AsyncIterable<Uint8Array>,
  { path, keys }: AgeIdentity,
  where: string,
): AsyncGenerator<Uint8Array> {
  try {
    const decrypter = new Decrypter();
    for (const key of keys) decrypter.addIdentity(key);
    yield* await decrypter.decrypt(webStream(chunks));
  } catch (cause) {
    if (cause instanceof Error && cause.message.includes('no identity matched'))
      throw new WizardError('files-refused', `${where} was not encrypted for the key in ${path}`, {
        hint: 'use a key that was in admins, and applied, when it was saved',
      });
    const reason = cause instanceof Error ? cause.message : String(cause);
    throw new WizardError(
      'files-refused',
      `${where} can't be decrypted, because it is truncated or damaged: ${reason}`,
      { cause },
    );
  }
}
