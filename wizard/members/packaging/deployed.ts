// Builds releases from what the hosts already have, without a download.

import * as z from 'zod';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { parseJson } from '../../util/input.ts';
import { releaseInstallPath } from './archive.ts';
import { nodeLicenseLink, nodeLicensePath, type Platform } from './contents.ts';
import { packImage } from './image.ts';
import { defaultNodeVersion, describeUnpatchedNode, isKnownPatchedNode } from './node-versions.ts';
import { checkOwnNode, ownPlatform } from './own-platform.ts';
import { platformWithNode } from './platform.ts';
import { type DeployedRelease, formatRelease, type ReleaseRequest } from './release.ts';
import { bytesAt, gzipFast, isGzip, readArchive, type TarEntry } from './tar.ts';

export const damagedError = (deployed: DeployedRelease): WizardError =>
  new WizardError(
    'engine-missing',
    `the release ${formatRelease(deployed)} is damaged on the host of ${deployed.member}`,
    {
      hint: `${command('deploy --node FILE')} installs a new one, with an archive from https://nodejs.org`,
    },
  );

const manifestSchema = z.tuple([z.object({ Config: z.string(), Layers: z.tuple([z.string()]) })]);

/** Reads an image that containerd or podman has exported. Only containerd leaves the layer compressed. */
async function readImageParts(deployed: DeployedRelease) {
  const entries = await deployed.read();
  const [manifest] = parseJson(manifestSchema, bytesAt(entries, 'manifest.json').toString()) ?? [];
  if (manifest === undefined) throw damagedError(deployed);
  return { config: bytesAt(entries, manifest.Config).toString(), layer: bytesAt(entries, manifest.Layers[0]) };
}

/** Packs a host's image in the form that the host scripts accept. */
export async function packDeployedImage(deployed: DeployedRelease, name: string): Promise<Uint8Array> {
  const { config, layer } = await readImageParts(deployed);
  return packImage(name, config, isGzip(layer) ? layer : await gzipFast(layer));
}

/** Returns the running Node.js if it is the same binary, so that installers and SSH give a host the same release. */
function ownPlatformIfSame({ architecture, nodeVersion }: DeployedRelease, node: Buffer): Platform | undefined {
  if (nodeVersion !== process.versions.node || checkOwnNode(architecture) !== undefined) return undefined;
  return bytesAt(ownPlatform().files, 'bin/node').equals(node) ? ownPlatform() : undefined;
}

/** @param home - The release's folder in `entries`: empty, or with a slash at its end. */
async function platformIn(
  entries: readonly TarEntry[],
  home: string,
  deployed: DeployedRelease,
  request: ReleaseRequest,
  libraries?: readonly TarEntry[],
): Promise<Platform> {
  const { architecture, nodeVersion = 'unknown' } = deployed;
  const binary = bytesAt(entries, `${home}bin/node`);
  if (binary.length === 0) throw damagedError(deployed);
  if (!isKnownPatchedNode(nodeVersion))
    request.warn(
      `the hosts keep ${describeUnpatchedNode(nodeVersion)}; to replace it: ${command('deploy --node', defaultNodeVersion)}`,
    );
  const own = ownPlatformIfSame(deployed, binary);
  if (own !== undefined) return own;
  const license = bytesAt(entries, home + nodeLicensePath).toString() || nodeLicenseLink(nodeVersion);
  const platform = await platformWithNode({ architecture, nodeVersion, binary, license }, request);
  return libraries === undefined ? platform : { ...platform, libraries };
}

/** One platform for each transfer, so that the rollouts of a command pack their release once. */
const platforms = new WeakMap<readonly TarEntry[], Platform>();

/** Combines the Node.js of a host's release with this installation's packages. */
export async function platformOfDeployed(deployed: DeployedRelease, request: ReleaseRequest): Promise<Platform> {
  const entries = await deployed.read();
  const platform = platforms.get(entries) ?? (await platformIn(entries, '', deployed, request));
  platforms.set(entries, platform);
  return platform;
}

/** Like `platformOfDeployed`, for an image. Its Node.js comes with the C libraries that it runs with. */
export async function platformOfDeployedImage(deployed: DeployedRelease, request: ReleaseRequest): Promise<Platform> {
  const entries = await readArchive((await readImageParts(deployed)).layer);
  const home = `${releaseInstallPath(deployed.version).slice(1)}/`;
  const libraries = entries.filter(({ path, target }) => !path.startsWith(home) && target === undefined);
  return platformIn(entries, home, deployed, request, libraries);
}
