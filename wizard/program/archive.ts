import { hash } from 'node:crypto';
import { arch, machine } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { publicMode, replaceFile } from '#pki';
import { imageName, version } from '../version.js';
import { foldersOf, libraries, programFiles } from './contents.js';
import { compressed, compressedTar, type Entry, tar } from './tar.js';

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

/** Node.js's names of architectures that have another one in images. */
const architectures: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386', ppc64: 'ppc64le' };

/** Without privileges, as long as a manifest does not name another user. */
const user = '65532:65532';

/** A container image has nothing but the program and its libraries: no shell, no package manager. */
function layerEntries(): Entry[] {
  const home = programHome(version());
  const files: Entry[] = [
    ...libraries(),
    ...programFiles(home),
    { path: programLink.slice(1), mode: 0o777, target: `${home}/bin/quorate` },
  ];
  return [...foldersOf(files.map(({ path }) => path)), { path: 'tmp', mode: 0o1777 }, ...files];
}

const digest = (content: Uint8Array): string => hash('sha256', content);

/**
 * A container image in the format of `docker save`, which podman, Docker and containerd load. Its one layer is made of files
 * of this machine; no base image is needed.
 */
export async function containerImage(): Promise<Uint8Array> {
  const layer = await buffer(tar(layerEntries()));
  const config = JSON.stringify({
    architecture: architectures[arch()] ?? arch(),
    os: 'linux',
    config: {
      User: user,
      Env: [`PATH=${programLink.slice(0, programLink.lastIndexOf('/'))}`],
      Entrypoint: ['quorate'],
      Cmd: ['serve'],
    },
    rootfs: { type: 'layers', diff_ids: [`sha256:${digest(layer)}`] },
  });
  const configName = `${digest(Buffer.from(config))}.json`;
  const manifest = [{ Config: configName, RepoTags: [imageName(version())], Layers: ['layer.tar'] }];
  const files: readonly Entry[] = [
    { path: 'manifest.json', mode: 0o644, content: JSON.stringify(manifest) },
    { path: configName, mode: 0o644, content: config },
    { path: 'layer.tar', mode: 0o644, content: await compressed(layer) },
  ];
  return buffer(tar(files));
}
