import { hash } from 'node:crypto';
import { publicMode, replaceFile } from '#pki';
import { version } from '../version.js';
import type { Platform } from './contents.js';
import { placeAtInstallPath, releaseFiles } from './contents.js';
import { packCompressedTar, parentFolderEntries } from './tar.js';

/** Where an archive puts a version. Older ones stay beside it. */
export const releaseInstallPath = (of: string): string => `/opt/quorate/${of}`;

/** The command on a host. It is a link to one of the versions. */
export const executableLinkPath = '/usr/local/bin/quorate';

/** A shell command that makes `quorate` this version. ln replaces the link in one step, so that `quorate` is there all the time. */
export const switchReleaseCommand = (of: string): string =>
  `ln -sfn ${releaseInstallPath(of)}/bin/quorate ${executableLinkPath}`;

/** The program as a .tar.gz to unpack in /, where it makes only `programHome(version())`. `switchReleaseCommand` then makes it the one that runs. */
export async function buildReleaseArchive(platform: Platform): Promise<Uint8Array> {
  const entries = placeAtInstallPath(releaseInstallPath(version()), releaseFiles(platform));
  const folders = parentFolderEntries(entries.map((entry) => entry.path)).filter((folder) => folder.path !== 'opt');
  return packCompressedTar([...folders, ...entries]);
}

interface WrittenProgram {
  readonly version: string;
  /** As `uname -m` prints it: the program runs on hosts of this one. */
  readonly architecture: string;
  readonly sha256: string;
  /** In bytes. */
  readonly size: number;
}

/** Writes this installation with a Node.js; by default as `buildReleaseArchive`. The same installation gives the same bytes. */
export async function writeReleaseFile(
  path: string,
  platform: Platform,
  pack = buildReleaseArchive,
): Promise<WrittenProgram> {
  const content = await pack(platform);
  await replaceFile(path, content, publicMode);
  return {
    version: version(),
    architecture: platform.architecture,
    sha256: hash('sha256', content),
    size: content.length,
  };
}
