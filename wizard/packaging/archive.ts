import { hash } from 'node:crypto';
import { machine } from 'node:os';
import { publicMode, replaceFile } from '#pki';
import { version } from '../version.js';
import { foldersOf, programFiles } from './contents.js';
import { compressedTar } from './tar.js';

/** Where an archive puts a version. Older ones stay beside it. */
export const programHome = (of: string): string => `/opt/quorate/${of}`;

/** The command on a host. It is a link to one of the versions. */
export const programLink = '/usr/local/bin/quorate';

/** A shell command that makes `quorate` this version. ln replaces the link in one step, so that `quorate` is there all the time. */
export const switchTo = (of: string): string => `ln -sfn ${programHome(of)}/bin/quorate ${programLink}`;

/** The program as a .tar.gz to unpack in /, where it makes only `programHome(version())`. `switchTo` then makes it the one that runs. */
export async function programArchive(): Promise<Uint8Array> {
  const entries = programFiles(programHome(version()));
  const folders = foldersOf(entries.map((entry) => entry.path)).filter((folder) => folder.path !== 'opt');
  return compressedTar([...folders, ...entries]);
}

interface WrittenProgram {
  readonly version: string;
  /** As `uname -m` prints it: the program runs on hosts of this one. */
  readonly architecture: string;
  readonly sha256: string;
  /** In bytes. */
  readonly size: number;
}

/**
 * Writes this installation with its Node.js; by default as `programArchive`. The same installation gives the same bytes.
 * @throws WizardError `engine-missing` if this Node.js can't be copied
 */
export async function writeProgram(path: string, make = programArchive): Promise<WrittenProgram> {
  const content = await make();
  await replaceFile(path, content, publicMode);
  const sha256 = hash('sha256', content);
  return { version: version(), architecture: machine(), sha256, size: content.length };
}
