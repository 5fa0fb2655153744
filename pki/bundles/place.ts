// Writes several related files: all or none, and without replacing existing ones unless asked to.
import { createPublicKey } from 'node:crypto';
import { PkiError } from '../errors.ts';
import { pathExists, readBytes } from '../files/read-files.ts';
import { privateMode, publicMode, replaceFile, writeNewFiles } from '../files/write-files.ts';
import { keyFromPem, publicKeyDer } from '../x509/keys.ts';

export interface OutputFile {
  readonly path: string;
  readonly content: string | Uint8Array;
  /** Whether only its owner may read the file. */
  readonly secret: boolean;
}

export interface WriteOutputOptions {
  /** Whether to replace existing files. A file that holds a different private key is never replaced. */
  readonly replace: boolean;
}

const modeOf = ({ secret }: OutputFile): number => (secret ? privateMode : publicMode);

/**
 * Writes all files.
 *
 * Without `replace`, it fails before writing if anything exists at one of the paths, even a dangling symbolic link. A
 * public file that already has the right content is accepted. If a file cannot be written, the files before it are
 * removed again.
 *
 * With `replace`, symbolic links are replaced, not followed.
 * @throws {@link PkiError} `file-exists` with all paths that are in the way, or another file error.
 */
export async function writeOutputFiles(files: readonly OutputFile[], { replace }: WriteOutputOptions): Promise<void> {
  if (replace) {
    await refuseOtherKeys(files);
    for (const file of files) await replaceFile(file.path, file.content, modeOf(file));
    return;
  }
  const missing = await refuseExistingFiles(files);
  await writeNewFiles(missing.map((file) => ({ ...file, mode: modeOf(file) })));
}

/**
 * Throws if a file would be overwritten, and otherwise returns the files that still have to be written. A public file
 * that already has the right content, such as a CA certificate exported earlier, is skipped.
 */
async function refuseExistingFiles(files: readonly OutputFile[]): Promise<OutputFile[]> {
  const same = await whichOf(files, isThere);
  const missing = files.filter(({ path }) => !same.includes(path));
  const taken = await whichOf(missing, ({ path }) => pathExists(path));
  if (taken.length === 0) return missing;
  const hint = 'move the existing files away, choose another folder with --out, or replace them with --force';
  throw exists(taken, 'already there, and not overwritten', hint);
}

async function refuseOtherKeys(files: readonly OutputFile[]): Promise<void> {
  const precious = await whichOf(files, isOtherKey);
  if (precious.length === 0) return;
  const hint = 'the key may be the only copy: move it away yourself, or choose another folder with --out';
  throw exists(precious, 'another private key, which is never replaced', hint);
}

async function whichOf(files: readonly OutputFile[], is: (file: OutputFile) => Promise<boolean>): Promise<string[]> {
  const answers = await Promise.all(files.map(is));
  return files.filter((_, index) => answers[index]).map(({ path }) => path);
}

const exists = (paths: readonly string[], why: string, hint: string): PkiError =>
  new PkiError('file-exists', `${paths.join(', ')} ${paths.length === 1 ? 'is' : 'are'} ${why}`, { paths, hint });

/** Whether the file already exists with this content. False for secret files, whose mode would also have to match. */
async function isThere({ path, content, secret }: OutputFile): Promise<boolean> {
  if (secret) return false;
  const there = await readBytes(path, content.length).catch(() => undefined);
  return there?.equals(Buffer.from(content)) === true;
}

const maxKeySize = 65_536;

/** Whether a file has a private key that the new content does not have. An encrypted key counts as a different one. */
async function isOtherKey({ path, content }: OutputFile): Promise<boolean> {
  const there = await readBytes(path, maxKeySize).catch(() => undefined);
  if (there === undefined || !/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(there.toString('latin1'))) return false;
  const [old, next] = [there.toString('utf8'), content.toString()].map(publicHalf);
  return old === undefined || old !== next;
}

function publicHalf(text: string): string | undefined {
  try {
    return publicKeyDer(createPublicKey(keyFromPem(text, 'a key'))).toString('hex');
  } catch {
    return undefined;
  }
}
