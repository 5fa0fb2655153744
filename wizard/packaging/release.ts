import { createHash, hash } from 'node:crypto';
import { machine } from 'node:os';
import { join } from 'node:path';
import { imageName, version } from '../version.js';
import { foldersOf, programFiles } from './contents.js';
import { containerImage } from './image.js';
import { compressedTar, type Entry, tar } from './tar.js';

/** A program as hosts get it: a folder of its own, named by version and content, so that another one goes beside the one that runs. */
export interface Program {
  readonly version: string;
  /** As `uname -m` prints it. */
  readonly architecture: string;
  readonly home: string;
  /** The file behind its command. */
  readonly file: string;
  /** Made when it is first needed: a .tar.gz to unpack in /, or an image. */
  archive(): Promise<Archive>;
}

export interface Archive {
  readonly bytes: Uint8Array;
  readonly sha256: string;
}

export const archiveOf = async (bytes: Uint8Array | Promise<Uint8Array>): Promise<Archive> => ({
  bytes: await bytes,
  sha256: hash('sha256', await bytes),
});

/** Packs once, however many hosts ask for it. */
export function packedOnce(pack: () => Promise<Uint8Array>): Program['archive'] {
  let packed: Promise<Archive> | undefined;
  return () => {
    packed ??= archiveOf(pack());
    return packed;
  };
}

/** An archive to unpack in /. */
export const archiveIn = (files: readonly Entry[]): Promise<Uint8Array> =>
  compressedTar([...foldersOf(files.map(({ path }) => path)), ...files]);

/** This installation. */
export async function ownProgram(): Promise<Program> {
  const whole = createHash('sha256');
  for await (const part of tar(programFiles('/'))) whole.update(part);
  const home = `/opt/quorate/${version()}-${whole.digest('hex').slice(0, 8)}`;
  return {
    ...{ version: version(), architecture: machine(), home },
    file: join(home, 'dist/bundle/main.js'),
    archive: packedOnce(() => archiveIn(programFiles(home))),
  };
}

/** This installation as an image for static pods. The kubelet finds it by the name before the @. */
export async function ownImage(): Promise<Program> {
  const { architecture, home } = await ownProgram();
  const name = `${imageName(version())}@${home.slice(-8)}`;
  return { ...{ version: version(), architecture, home: name, file: name }, archive: packedOnce(containerImage) };
}
