import { hash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { WizardError } from '../../util/errors/errors.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { command } from '../../util/errors/hints.ts';
import { imageName, version } from '../../version.ts';
import { executableLinkPath, releaseInstallPath } from './archive.ts';
import { nativeRequirements, type Platform, placeAtInstallPath, releaseFiles } from './contents.ts';
import { describeImageObstacle } from './node-versions.ts';
import { checkOwnNode, ownLibraries } from './own-platform.ts';
import { choosePlatform, ownArchitecture, type PlatformOptions } from './platform.ts';
import { gzipFast, parentFolderEntries, streamTar, type TarEntry } from './tar.ts';

/** The architecture names of container images, where they differ from `uname -m`. */
export const imageArchitectures: Readonly<Record<string, string>> = { x86_64: 'amd64', aarch64: 'arm64', i686: '386' };

/** An unprivileged user, unless a manifest overrides it. */
const user = '65532:65532';

/** Why this machine can't build an image, which gets the C libraries of the running Node.js. */
function findImageObstacle(architecture: string): Finding | undefined {
  const reason = checkOwnNode(architecture);
  if (reason === undefined) return undefined;
  return {
    what: describeImageObstacle(reason),
    hint: `on Linux for ${architecture}, with a Node.js from nodejs.org, run quorate program FILE.image.tar; then ${command('deploy --program FILE.image.tar')}; or set cluster.image`,
  };
}

/** @throws {@link WizardError} `engine-missing` */
export async function chooseImagePlatform(options: PlatformOptions): Promise<Platform> {
  const { architecture = ownArchitecture() } = options;
  const obstacle = findImageObstacle(architecture);
  if (obstacle !== undefined) throw new WizardError('engine-missing', obstacle.what, { hint: obstacle.hint });
  return choosePlatform({ ...options, architecture });
}

/** @throws {@link WizardError} `engine-missing` */
export function sharedLibraryEntries({ files, libraries }: Platform): readonly TarEntry[] {
  const needed = nativeRequirements(files).libraries;
  const entries = libraries ?? ownLibraries(needed);
  const missing = needed.find((name) => !entries.some(({ path }) => path.endsWith(`/${name}`)));
  if (missing === undefined) return entries;
  if (libraries !== undefined)
    throw new WizardError('engine-missing', `the image needs the library ${missing}, which the hosts' image lacks`, {
      hint: `${command('deploy --node VERSION')} builds it with the libraries of this machine`,
    });
  throw new WizardError('engine-missing', `the image needs the library ${missing}, which this machine lacks`, {
    hint: 'install it here, or name another Node.js with --node',
  });
}

/** A container image has nothing but the release and its libraries: no shell, no package manager. */
function layerEntries(platform: Platform): TarEntry[] {
  const home = releaseInstallPath(version());
  const files: TarEntry[] = [
    ...sharedLibraryEntries(platform),
    ...placeAtInstallPath(home, releaseFiles(platform)),
    { path: executableLinkPath.slice(1), mode: 0o777, target: `${home}/bin/quorate` },
  ];
  return [...parentFolderEntries(files.map(({ path }) => path)), { path: 'tmp', mode: 0o1777 }, ...files];
}

const digest = (content: string | Uint8Array): string => hash('sha256', content);

/**
 * A container image in the format of `docker save`, which podman, Docker and containerd load. It has one layer, and no
 * base image.
 */
export async function buildContainerImage(platform: Platform, name = imageName(version())): Promise<Uint8Array> {
  const layer = await buffer(streamTar(layerEntries(platform)));
  const config = JSON.stringify({
    architecture: imageArchitectures[platform.architecture] ?? platform.architecture,
    os: 'linux',
    config: {
      User: user,
      Env: [`PATH=${executableLinkPath.slice(0, executableLinkPath.lastIndexOf('/'))}`],
      Entrypoint: ['quorate'],
      Cmd: ['serve'],
    },
    rootfs: { type: 'layers', diff_ids: [`sha256:${digest(layer)}`] },
  });
  return packImage(name, config, await gzipFast(layer));
}

export function packImage(name: string, config: string, layer: Uint8Array): Promise<Uint8Array> {
  const configName = `${digest(config)}.json`;
  const manifest = [{ Config: configName, RepoTags: [name], Layers: ['layer.tar'] }];
  const files: readonly TarEntry[] = [
    { path: 'manifest.json', mode: 0o644, content: JSON.stringify(manifest) },
    { path: configName, mode: 0o644, content: config },
    { path: 'layer.tar', mode: 0o644, content: layer },
  ];
  return buffer(streamTar(files));
}
