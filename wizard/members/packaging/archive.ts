import { hash } from 'node:crypto';
import { publicMode, replaceFile } from '#pki';
import { version } from '../../version.ts';
import type { Platform } from './contents.ts';
import { placeAtInstallPath, releaseFiles, relocatableHeader } from './contents.ts';
import { packCompressedTar, parentFolderEntries } from './tar.ts';
import { requireWorkingRelease } from './trial.ts';

/** Where an archive puts a version. Older ones stay beside it. */
export const releaseInstallPath = (of: string): string => `/opt/quorate/${of}`;

/** The command on a host: a symbolic link to one of the installed versions. */
export const executableLinkPath = '/usr/local/bin/quorate';

/** A shell command that points `quorate` to this version. ln replaces the link atomically. */
export const switchReleaseCommand = (of: string): string =>
  `ln -sfn ${releaseInstallPath(of)}/bin/quorate ${executableLinkPath}`;

/**
 * Builds the release as a .tar.gz that runs where it is unpacked. In /, it creates only
 * `releaseInstallPath(version())`; `switchReleaseCommand` activates it.
 */
export async function buildReleaseArchive(platform: Platform): Promise<Uint8Array> {
  const entries = placeAtInstallPath(releaseInstallPath(version()), releaseFiles(platform), relocatableHeader);
  const folders = parentFolderEntries(entries.map((entry) => entry.path)).filter((folder) => folder.path !== 'opt');
  return packCompressedTar([...folders, ...entries]);
}

interface WrittenProgram {
  readonly version: string;
  /** The target architecture, as `uname -m` prints it. */
  readonly architecture: string;
  readonly sha256: string;
  /** In bytes. */
  readonly size: number;
}

/**
 * Packages this installation with a Node.js runtime, by default with `buildReleaseArchive`. The output is reproducible.
 */
export async function writeReleaseFile(
  path: string,
  platform: Platform,
  pack = buildReleaseArchive,
): Promise<WrittenProgram> {
  await requireWorkingRelease(platform);
  const content = await pack(platform);
  await replaceFile(path, content, publicMode);
  return {
    version: version(),
    architecture: platform.architecture,
    sha256: hash('sha256', content),
    size: content.length,
  };
}
