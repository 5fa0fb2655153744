import { hash } from 'node:crypto';
import { arch } from 'node:os';
import { buffer } from 'node:stream/consumers';
import { imageName, version } from '../version.js';
import { programHome, programLink } from './archive.js';
import { foldersOf, libraries, programFiles } from './contents.js';
import { compressed, type Entry, tar } from './tar.js';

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
