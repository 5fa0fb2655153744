// The format of a signed and encrypted copy of DIR: a line of JSON, its signature in a second line, and an age file
// with a .tar.gz.

import { createPrivateKey, createPublicKey, hash, type KeyObject, sign, verify } from 'node:crypto';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { generateKey, type KeyType, keyToPem, privateMode, readTextIfPresent, writeNewFile } from '#pki';
import { escapeInvisible } from '../util/format.ts';
import { parseJson } from '../util/input.ts';
import { signingKeyFile } from './layout.ts';

export const maxDirCopyBytes = 256 * 1024 * 1024;
/** An ML-DSA-87 key and its signature take 10 KB. */
const maxHeaderBytes = 16 * 1024;

const headerSchema = z.object({
  format: z.literal(1),
  cluster: z.string(),
  /** The sequence number, incremented for each copy. */
  sequence: z.int().positive(),
  /** See `CopyLineage`. */
  id: z.string().exactOptional(),
  ancestors: z.array(z.string()).exactOptional(),
  /** USER@MACHINE */
  by: z.string(),
  at: z.iso.datetime(),
  /** SPKI in base64. */
  publicKey: z.base64(),
  /** The SHA-256 of the age file. */
  sha256: z.string(),
});

export type DirCopyHeader = z.infer<typeof headerSchema>;

export const describeDirCopy = ({ sequence, cluster, by, at }: DirCopyHeader): string =>
  `copy ${sequence} of ${escapeInvisible(cluster)}, stored by ${escapeInvisible(by)} at ${at}`;

const spkiOf = (key: KeyObject): Buffer => createPublicKey(key).export({ type: 'spki', format: 'der' });

export const fingerprintOf = ({ publicKey }: Pick<DirCopyHeader, 'publicKey'>): string =>
  `SHA256:${hash('sha256', Buffer.from(publicKey, 'base64'), 'base64').replace(/=+$/, '')}`;

export const fingerprintPattern = /SHA256:[A-Za-z0-9+/]{43}/g;

async function readSigningKey(dir: string): Promise<KeyObject | undefined> {
  const pem = await readTextIfPresent(join(dir, signingKeyFile));
  return pem === undefined ? undefined : createPrivateKey(pem);
}

/** Returns undefined until DIR has signed its first copy, which creates the key. */
export async function signingKeyFingerprint(dir: string): Promise<string | undefined> {
  const key = await readSigningKey(dir);
  return key && fingerprintOf({ publicKey: spkiOf(key).toString('base64') });
}

/** An existing key is kept whatever its type, because administrators have pinned its fingerprint. */
export async function ensureSigningKey(dir: string, keyType: KeyType): Promise<KeyObject> {
  const present = await readSigningKey(dir);
  if (present !== undefined) return present;
  const privateKey = await generateKey(keyType);
  await writeNewFile(join(dir, signingKeyFile), keyToPem(privateKey), privateMode);
  return privateKey;
}

export function signDirCopy(
  about: Pick<DirCopyHeader, 'cluster' | 'sequence' | 'id' | 'ancestors' | 'by' | 'at'>,
  ciphertext: Uint8Array,
  key: KeyObject,
): Buffer {
  const header: DirCopyHeader = {
    format: 1,
    ...about,
    publicKey: spkiOf(key).toString('base64'),
    sha256: hash('sha256', ciphertext),
  };
  const line = JSON.stringify(header);
  return Buffer.concat([
    Buffer.from(`${line}\n${sign(null, Buffer.from(line), key).toString('base64')}\n`),
    ciphertext,
  ]);
}

/**
 * Parses a copy's header, and returns undefined unless the header is signed by the key that it contains. The caller
 * must check that key's fingerprint.
 * @returns undefined unless it is signed by the key that it contains. The caller must check that key's fingerprint
 */
export function parseDirCopyHeader(start: Buffer): DirCopyHeader | undefined {
  const [line = '', signature = ''] = start.toString('utf8', 0, maxHeaderBytes).split('\n');
  const header = parseJson(headerSchema, line);
  if (header === undefined) return undefined;
  try {
    const key = createPublicKey({ key: Buffer.from(header.publicKey, 'base64'), type: 'spki', format: 'der' });
    return verify(null, Buffer.from(line), key, Buffer.from(signature, 'base64')) ? header : undefined;
  } catch {
    return undefined;
  }
}

/** Returns undefined if the file is missing, or is not a copy of DIR. */
export async function readDirCopyHeader(path: string): Promise<DirCopyHeader | undefined> {
  const file = await open(path).catch(() => undefined);
  const read = await file?.read(Buffer.alloc(maxHeaderBytes)).finally(() => file.close());
  return read && parseDirCopyHeader(read.buffer.subarray(0, read.bytesRead));
}

/** Returns a copy's age file, or undefined if that does not match the digest in the signed header. */
export function ciphertextOf(copy: Buffer, { sha256 }: DirCopyHeader): Buffer | undefined {
  const ciphertext = copy.subarray(copy.indexOf('\n', copy.indexOf('\n') + 1) + 1);
  return hash('sha256', ciphertext) === sha256 ? ciphertext : undefined;
}

/**
 * A copy's name in off-site storage. It includes the ID, so that diverged copies with the same sequence number don't
 * overwrite each other.
 */
export const dirCopyFileName = (cluster: string, { sequence, id }: DirCopyHeader): string =>
  `${cluster}-${String(sequence).padStart(6, '0')}${/-[0-9a-f]+$/.exec(id ?? '')?.[0] ?? ''}.copy`;

export const localCopyPath = (backupFolder: string, cluster: string): string => join(backupFolder, `${cluster}.copy`);
