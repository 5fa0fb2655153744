// Chooses the Node.js and the native packages of a release, for any machine that runs the command.

import { readFileSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import { machine } from 'node:os';
import { basename } from 'node:path';
import type { Downloads } from '../../util/cached.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { usageError } from '../../util/errors/usage.ts';
import { nodeLicenseLink, nodeLicensePath, type Platform, packageRoot } from './contents.ts';
import {
  type DownloadOptions,
  downloadNode,
  downloadPackage,
  isVersion,
  readVerified,
  UnavailableError,
} from './downloads.ts';
import { readElfArchitecture } from './elf.ts';
import {
  defaultNodeVersion,
  describeUnpatchedNode,
  isKnownPatchedNode,
  isSupportedNode,
  minNodeVersion,
  satisfiesNode,
  wantedNodeVersion,
} from './node-versions.ts';
import { checkOwnNode, checkSelfContained, ownPlatform } from './own-platform.ts';
import {
  isDevelopmentFile,
  listFileEntries,
  type Package,
  platformSuffix,
  prefixEntryPaths,
  readManifest,
  resolveDependencies,
} from './packages.ts';
import { readArchive, type TarEntry } from './tar.ts';

/** Node.js's names of the processors that releases can be built for, by those of `uname -m`. */
export const cpuNames: Readonly<Record<string, string>> = { x86_64: 'x64', aarch64: 'arm64' };

/**
 * @param given - the value of `--arch`
 * @returns its name in `uname -m`
 * @throws {@link WizardError} `usage`
 */
export function parseArchitecture(given: string): string {
  const [found] = Object.entries(cpuNames).find((names) => names.includes(given === 'amd64' ? 'x64' : given)) ?? [];
  if (found === undefined) throw usageError(`--arch ${given}: unknown processor`, 'use x64 or arm64');
  return found;
}

/** As `uname -m` prints it on Linux: macOS says arm64. */
export const ownArchitecture = (): string => (machine() === 'arm64' ? 'aarch64' : machine());

export interface PlatformOptions extends DownloadOptions {
  /** As `uname -m` prints it. By default that of the archive `node`, or else of this machine. */
  readonly architecture?: string | undefined;
  /** The path of an official archive or of the running Node.js, or a version to download. */
  readonly node?: string | undefined;
  /** The version that the cluster's hosts had. */
  readonly lastNodeVersion?: string | undefined;
  readonly downloads: Downloads;
  /** May be called several times with the same text. */
  readonly warn: (text: string) => void;
}

/** Where this machine's Node.js can stand in, a network that drops packets must not hold up the command. */
const optionalResponseMs = 5_000;

/**
 * The Node.js that is named; or the running one, if it fits and is patched; or else an official one. If that can't be
 * fetched, the running one is used with a warning.
 * @throws {@link WizardError} `engine-missing`
 */
export async function choosePlatform(options: PlatformOptions): Promise<Platform> {
  const { node, architecture = ownArchitecture() } = options;
  if (node !== undefined) return namedPlatform(node, options);
  const wanted = wantedNodeVersion(options.lastNodeVersion);
  const reason = checkOwnNode(architecture);
  if (reason === undefined)
    return satisfiesNode(process.versions.node, wanted) ? ownPlatform() : officialOrOwnPlatform(wanted, options);
  try {
    return await officialPlatform(wanted, options);
  } catch (error) {
    if (!(error instanceof WizardError)) throw error;
    const what = `this Node.js can't be used for Linux on ${architecture}: ${reason}\n${error.message}`;
    throw new WizardError(error.code, what, { hint: error.hint, cause: error });
  }
}

export function warnOfOutdatedNode(version: string, { warn }: Pick<PlatformOptions, 'warn'>): void {
  if (version === 'unknown' || isKnownPatchedNode(version)) return;
  warn(`the release has ${describeUnpatchedNode(version)}; use ${defaultNodeVersion}`);
}

async function namedPlatform(node: string, options: PlatformOptions): Promise<Platform> {
  const platform = await (isVersion(node)
    ? officialPlatform(node.replace(/^v/, ''), options)
    : platformOfFile(node, options));
  warnOfOutdatedNode(platform.nodeVersion, options);
  return platform;
}

async function platformOfFile(path: string, options: PlatformOptions): Promise<Platform> {
  if ((await realpath(path).catch(() => path)) !== process.execPath) return platformOfArchive(path, options);
  const { architecture = ownArchitecture() } = options;
  const reason = checkOwnNode(architecture);
  if (reason === undefined) return ownPlatform();
  const what = `this Node.js can't be used for Linux on ${architecture}: ${reason}`;
  throw new WizardError('engine-missing', what, { path, hint: 'name a version or an archive from https://nodejs.org' });
}

async function officialOrOwnPlatform(wanted: string, options: PlatformOptions): Promise<Platform> {
  try {
    return await officialPlatform(wanted, { ...options, firstResponseMs: optionalResponseMs });
  } catch (error) {
    if (!(error instanceof UnavailableError)) throw error;
    const what = `continuing without Node.js ${wanted}, and this machine's ${process.versions.node} may lack security fixes`;
    options.warn(`${what}: ${error.message}; ${error.hint}`);
    return ownPlatform();
  }
}

function officialPlatform(version: string, options: PlatformOptions): Promise<Platform> {
  const { downloads, firstResponseMs } = options;
  const cpu = cpuOf(options.architecture ?? ownArchitecture());
  const fetch = async () => platformOfArchive(await downloadNode(version, cpu, options), options);
  const isTolerated = (error: unknown) => firstResponseMs !== undefined && error instanceof UnavailableError;
  return downloads.once(`node ${version} ${cpu} ${firstResponseMs}`, fetch, isTolerated);
}

function cpuOf(architecture: string): string {
  const cpu = cpuNames[architecture];
  if (cpu !== undefined) return cpu;
  const hint = `run quorate program FILE.tar.gz on such a machine, then ${command('deploy --program FILE.tar.gz')}`;
  throw new WizardError('engine-missing', `releases can be built for x86_64 and aarch64, not for ${architecture}`, {
    hint,
  });
}

async function platformOfArchive(path: string, options: PlatformOptions): Promise<Platform> {
  const refuse = (why: string, cause?: unknown): never => {
    const hint = 'use a node-vVERSION-linux-CPU.tar.gz from https://nodejs.org';
    throw new WizardError('engine-missing', `${path} can't be used as Node.js: ${why}`, { path, hint, cause });
  };
  const content = await readVerified(path);
  if (readElfArchitecture(content) !== undefined)
    refuse('only an archive is accepted, or the binary that runs this command');
  const entries = await readArchive(content, (name) => /^[^/]+\/(bin\/node|LICENSE)$/.test(name)).catch((cause) =>
    refuse('it is not a complete .tar.gz', cause),
  );
  const [entry, license] = ['/node', '/LICENSE'].map((end) => entries.find((each) => each.path.endsWith(end)));
  if (!(entry?.content instanceof Uint8Array)) return refuse('it has no bin/node');
  const architecture = readElfArchitecture(entry.content) ?? refuse('it is not for Linux');
  if (architecture !== (options.architecture ?? architecture))
    refuse(`it is for ${architecture}, not for ${options.architecture}`);
  const reason = checkSelfContained(entry.content);
  if (reason !== undefined) refuse(reason);
  const [, nodeVersion = 'unknown'] = /^node-v(\d+\.\d+\.\d+)-/.exec(entry.path) ?? [];
  if (nodeVersion !== 'unknown' && !isSupportedNode(nodeVersion))
    refuse(`${nodeVersion} is older than ${minNodeVersion}`);
  const text = license?.content ?? nodeLicenseLink(nodeVersion);
  return platformWithNode({ architecture, nodeVersion, binary: entry.content, license: text }, options);
}

interface NodeBuild extends Pick<Platform, 'architecture' | 'nodeVersion'> {
  readonly binary: Uint8Array;
  readonly license: string | Uint8Array;
}

/** Adds this installation's packages to a Node.js. Their native code is downloaded only for another platform. */
export async function platformWithNode(
  { architecture, nodeVersion, binary, license }: NodeBuild,
  options: DownloadOptions,
): Promise<Platform> {
  const files: TarEntry[] = [
    { path: 'bin/node', mode: 0o755, content: binary },
    { path: nodeLicensePath, mode: 0o644, content: license },
  ];
  for (const each of resolveDependencies(packageRoot))
    files.push(...(await packageFiles(each, cpuOf(architecture), options)));
  return { architecture, nodeVersion, files: [...new Map(files.map((file) => [file.path, file])).values()] };
}

/** Modules for Node-API work with every version of Node.js. */
const isPortable = (path: string): boolean => path.endsWith('.node') && !/musl|abi\d/.test(basename(path));

const isShipped = ({ path }: TarEntry): boolean => isPortable(path) || !isDevelopmentFile(path);

/** Replaces a package of native code for this machine with the one for the target platform. */
async function packageFiles(
  { folder, destination }: Package,
  cpu: string,
  options: DownloadOptions,
): Promise<TarEntry[]> {
  const manifest = readManifest(folder);
  if (manifest.cpu === undefined) {
    const files = listFileEntries(folder).flatMap(({ path, mode, source = '' }): TarEntry[] => {
      if (isPortable(path) && path.startsWith(`prebuilds/linux-${cpu}/`))
        return [{ path, mode, content: readFileSync(source) }];
      return isDevelopmentFile(path) ? [] : [{ path, mode, source }];
    });
    return prefixEntryPaths(destination, files);
  }
  const forHosts = (name: string): string => name.replace(platformSuffix, `-linux-${cpu}`);
  const own = forHosts(manifest.name) === manifest.name ? listFileEntries(folder) : [];
  // This needs no npm, which an installation from the Debian package lacks.
  if (own.some(({ path }) => isPortable(path))) {
    const files = own
      .filter(isShipped)
      .map(({ source = '', ...entry }) => ({ ...entry, content: readFileSync(source) }));
    return prefixEntryPaths(destination, files);
  }
  const entries = await readArchive(await downloadPackage(forHosts(manifest.name), manifest.version, options));
  const files = entries.map((entry) => ({ ...entry, path: entry.path.replace(/^[^/]+\//, ''), mode: 0o644 }));
  return prefixEntryPaths(forHosts(destination), files.filter(isShipped));
}
