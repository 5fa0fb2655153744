// Releases of the included store: taken from a host, built from this installation, or read from a file that
// `quorate program` wrote.

import { createHash, hash } from 'node:crypto';
import * as z from 'zod';
import { WizardError } from '../../util/errors/errors.ts';
import { parseJson } from '../../util/input.ts';
import { imageName, version } from '../../version.ts';
import {
  codeIdPath,
  nativeRequirements,
  ownCode,
  type Platform,
  placeAtInstallPath,
  releaseFiles,
  withoutTokenSupport,
} from './contents.ts';
import { damagedError, packDeployedImage, platformOfDeployed, platformOfDeployedImage } from './deployed.ts';
import { readVerified } from './downloads.ts';
import { readElfArchitecture } from './elf.ts';
import {
  buildContainerImage,
  chooseImagePlatform,
  imageArchitectures,
  packImage,
  sharedLibraryEntries,
} from './image.ts';
import { choosePlatform, warnOfOutdatedNode } from './platform.ts';
import { type DeployedRelease, formatRelease, memoizeArchive, type Release, type ReleaseRequest } from './release.ts';
import { chooseReuse, isSameCode, type Reuse } from './reuse.ts';
import {
  bytesAt,
  packCompressedTar,
  parentFolderEntries,
  readArchive,
  readEntryContent,
  type TarEntry,
} from './tar.ts';
import { requireWorkingRelease } from './trial.ts';

async function buildHash(files: readonly TarEntry[]): Promise<string> {
  const whole = createHash('sha256');
  for (const entry of placeAtInstallPath('/', files)) {
    const content = (await readEntryContent(entry)) ?? entry.target ?? '';
    whole.update(`${entry.path} ${content.length}\n`).update(content);
  }
  return whole.digest('hex').slice(0, 8);
}

interface Build {
  readonly version: string;
  readonly architecture: string;
  readonly nodeVersion: string;
  /** Relative to the folder of the release. */
  readonly files: readonly TarEntry[];
}

/** Packing takes seconds, and a command such as `recover` asks for the release in each of its rollouts. */
let lastBuilt:
  | { readonly platform: Platform; readonly service: string; readonly release: Promise<Release> }
  | undefined;

/** As its SBOM says. */
function nodeVersionIn(files: readonly TarEntry[]): string {
  const texts = files.filter(({ path }) => path.endsWith('.cdx.json')).map(({ path }) => bytesAt(files, path));
  return /pkg:generic\/node@([\d.]+)/.exec(texts.join())?.[1] ?? 'unknown';
}

/**
 * Returns the hosts' release and how much of it stays, or undefined if nothing does.
 * @param start - The start of the ids of Quorate's own releases.
 */
function findReusable(request: ReleaseRequest, start: string): { deployed: DeployedRelease; reuse: Reuse } | undefined {
  const { deployed, architecture, say } = request;
  if (deployed === undefined || deployed.architecture !== architecture || !deployed.id.startsWith(start))
    return undefined;
  const reuse = chooseReuse(deployed, request, ownCode());
  if (reuse === 'release' && deployed.version !== version()) {
    const why = deployed.chosenWith === undefined ? 'is newer than this Quorate' : 'was chosen with --program';
    say(`keeping the release ${formatRelease(deployed)}, which ${why}`);
  }
  return reuse === 'nothing' ? undefined : { deployed, reuse };
}

/** Names a host's release. It is fetched only if it has to be uploaded. */
const releaseOnHost = (
  { id, version, architecture, nodeVersion = 'unknown' }: DeployedRelease,
  pack: () => Promise<Uint8Array>,
): Release => ({ id, version, architecture, nodeVersion, archive: memoizeArchive(pack) });

async function keepOrCopy(deployed: DeployedRelease): Promise<Release> {
  const kept = releaseOnHost(deployed, async () => packRelease(deployed.id, await deployed.read()));
  if (deployed.isOwn) return kept;
  const files = await deployed.read();
  // Another version may compute its ids differently.
  if (isSameCode(deployed, ownCode()) && !deployed.id.endsWith(await buildHash(files))) throw damagedError(deployed);
  return { ...kept, requirements: nativeRequirements(files) };
}

/**
 * For members that systemd runs.
 * @throws {@link WizardError} `engine-missing`
 */
export async function includedRelease(request: ReleaseRequest): Promise<Release> {
  const { program, service } = request;
  if (program !== undefined) {
    const build = await readBuild(program);
    warnOfOutdatedNode(build.nodeVersion, request);
    const code = { version: build.version, codeId: bytesAt(build.files, codeIdPath).toString().trim() };
    return { ...(await toRelease(build, service)), isChosen: !isSameCode(code, ownCode()) };
  }
  const found = findReusable(request, `/opt/${service}/`);
  if (found?.reuse === 'release') return keepOrCopy(found.deployed);
  const platform = await (found === undefined ? choosePlatform(request) : platformOfDeployed(found.deployed, request));
  const { architecture, nodeVersion } = platform;
  await requireWorkingRelease(platform);
  if (lastBuilt?.platform !== platform || lastBuilt.service !== service) {
    const build = { version: version(), architecture, nodeVersion, files: releaseFiles(platform) };
    lastBuilt = { platform, service, release: toRelease(build, service) };
  }
  return lastBuilt.release;
}

async function toRelease({ files, ...build }: Build, service: string): Promise<Release> {
  const id = `/opt/${service}/${build.version}-${await buildHash(files)}`;
  const archive = memoizeArchive(() => packRelease(id, files));
  return { ...build, id, requirements: nativeRequirements(files), archive };
}

function packRelease(id: string, files: readonly TarEntry[]): Promise<Uint8Array> {
  const entries = placeAtInstallPath(id, files);
  return packCompressedTar([...parentFolderEntries(entries.map(({ path }) => path)), ...entries]);
}

function notARelease(path: string, ending: string, cause?: unknown): WizardError {
  const what = `${path} is not a complete ${ending} created by quorate program`;
  return new WizardError('engine-missing', what, { path, cause, hint: `quorate program quorate${ending} writes one` });
}

async function readEntries(path: string, ending: string): Promise<readonly TarEntry[]> {
  return readArchive(await readVerified(path, 'SHA256SUMS')).catch((cause: unknown) => {
    throw notARelease(path, ending, cause);
  });
}

async function readBuild(path: string): Promise<Build> {
  const entries = await readEntries(path, '.tar.gz');
  const [home = '', found = ''] = /^opt\/quorate\/(\d[\w.+-]*)\//.exec(entries[0]?.path ?? '') ?? [];
  const architecture = readElfArchitecture(bytesAt(entries, `${home}bin/node`));
  if (architecture === undefined || home === '' || !entries.every((entry) => entry.path.startsWith(home)))
    throw notARelease(path, '.tar.gz');
  return {
    version: found,
    nodeVersion: nodeVersionIn(entries),
    architecture,
    files: withoutTokenSupport(entries.map((entry) => ({ ...entry, path: entry.path.slice(home.length) }))),
  };
}

/**
 * For static pods. The kubelet finds the image by the part of its id before the @.
 * @throws {@link WizardError} `engine-missing`
 */
export async function includedImage(request: ReleaseRequest): Promise<Release> {
  const name = imageName(version(), request.service);
  if (request.program !== undefined) return readImage(request.program, name);
  // The manifests name the image of this version, so another version can only pass on its Node.js.
  const { deployed } = request;
  const usable =
    deployed?.version === version()
      ? deployed
      : deployed && { ...deployed, chosenWith: undefined, staysIfNewer: false };
  const found = findReusable({ ...request, deployed: usable }, imageName('', request.service));
  if (found?.reuse === 'release') return releaseOnHost(found.deployed, () => packDeployedImage(found.deployed, name));
  const platform = await (found === undefined
    ? chooseImagePlatform(request)
    : platformOfDeployedImage(found.deployed, request));
  await requireWorkingRelease(platform);
  const id = `${name}@${await buildHash([...releaseFiles(platform), ...sharedLibraryEntries(platform)])}`;
  return {
    id,
    version: version(),
    architecture: platform.architecture,
    nodeVersion: platform.nodeVersion,
    archive: memoizeArchive(() => buildContainerImage(platform, name)),
  };
}

const manifestSchema = z.tuple([z.object({ Config: z.string(), RepoTags: z.tuple([z.string()]) })]);

async function readImage(path: string, name: string): Promise<Release> {
  const entries = await readEntries(path, '.image.tar');
  const [manifest] = parseJson(manifestSchema, bytesAt(entries, 'manifest.json').toString()) ?? [];
  const config = bytesAt(entries, manifest?.Config ?? '').toString();
  const found = parseJson(z.object({ architecture: z.string() }), config)?.architecture;
  if (manifest === undefined || found === undefined) throw notARelease(path, '.image.tar');
  if (manifest.RepoTags[0] !== imageName(version())) {
    const what = `${path} has the image ${manifest.RepoTags[0]}, and the manifests name version ${version()}`;
    throw new WizardError('engine-missing', what, { path, hint: 'write it with this version of quorate' });
  }
  return {
    id: `${name}@${hash('sha256', config).slice(0, 8)}`,
    version: version(),
    isChosen: true,
    architecture: Object.keys(imageArchitectures).find((each) => imageArchitectures[each] === found) ?? found,
    archive: memoizeArchive(() => packImage(name, config, bytesAt(entries, 'layer.tar'))),
  };
}
