// The Node.js and the native packages that run this command, for hosts like this machine. It needs no network.

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { machine, tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { mainScriptPath } from '../../version.ts';
import { nodeLicenseLink, nodeLicensePath, type Platform, packageRoot, tokenPackage } from './contents.ts';
import { readElfRequirements } from './elf.ts';
import {
  externalPackageNames,
  isDevelopmentFile,
  listFileEntries,
  prefixEntryPaths,
  resolveDependencies,
} from './packages.ts';
import type { TarEntry } from './tar.ts';

/** Libraries that each Linux with glibc has. */
const isCommonLibrary = (name: string): boolean =>
  /^(?:ld-linux.*|ld64|lib(?:c|m|dl|rt|pthread|gcc_s|stdc\+\+|atomic))\.so/.test(name);

/**
 * Why a Node.js binary can't be copied to hosts; undefined if it can. Some distributions split it into several
 * packages.
 */
export function checkSelfContained(node: Uint8Array): string | undefined {
  const own = readElfRequirements(node).libraries.find((name) => !isCommonLibrary(name));
  return own && `it does not run on other machines without ${own}`;
}

/** Why the running Node.js can't be used for such hosts; undefined if it can. */
export function checkOwnNode(architecture: string): string | undefined {
  if (process.platform !== 'linux' || machine() !== architecture)
    return `it is for ${process.platform} on ${machine()}`;
  return checkSelfContained(readFileSync(process.execPath));
}

/**
 * A binary without its symbol table and debug information, where `strip` is installed: Node.js gets a tenth smaller,
 * LMDB two thirds.
 */
function stripped(path: string): Uint8Array {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-'));
  try {
    const result = join(folder, 'stripped');
    execFileSync('strip', ['--strip-unneeded', '-o', result, path], { stdio: 'ignore' });
    return readFileSync(result);
  } catch {
    return readFileSync(path);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * Loads the native modules, since packages ship several variants.
 * @returns the paths of all that the dynamic linker has loaded
 */
function loadNativeModules(names = externalPackageNames(packageRoot)): readonly string[] {
  const require = createRequire(mainScriptPath);
  for (const name of names) {
    try {
      require(name);
    } catch {
      // The module is for another platform.
    }
  }
  // Otherwise the report does a reverse DNS lookup for every connection.
  const report = Object.assign(process.report, { excludeNetwork: true }).getReport();
  const { sharedObjects } = report as { sharedObjects: readonly string[] };
  return sharedObjects.filter((path) => path.startsWith('/'));
}

/** Before 2.34, glibc loads these when the first name is looked up. */
const nameServices = ['libnss_files.so.2', 'libnss_dns.so.2', 'libresolv.so.2'];

/**
 * This machine's shared libraries, for a container image.
 * @param needed - by another Node.js than the running one
 */
export function ownLibraries(needed: readonly string[]): TarEntry[] {
  const linked = loadNativeModules().filter((path) => isCommonLibrary(basename(path)));
  const folder = dirname(linked.find((path) => basename(path).startsWith('libc.so')) ?? '/lib/');
  const unlinked = needed.filter((name) => !linked.some((path) => basename(path) === name));
  const late = [...nameServices, ...unlinked].map((name) => join(folder, name)).filter((path) => existsSync(path));
  return [...new Set([...linked, ...late])].sort().map((path) => ({ path: path.slice(1), mode: 0o755, source: path }));
}

/**
 * Where a release of ours, an official archive and distributions keep the license of Node.js, relative to its prefix.
 */
const licensePaths = [
  nodeLicensePath,
  'LICENSE',
  'share/doc/nodejs/LICENSE',
  'share/doc/nodejs/copyright',
  'share/licenses/nodejs/LICENSE',
];

function ownNodeLicense(): string {
  const found = licensePaths.map((path) => join(process.execPath, '../..', path)).filter((path) => existsSync(path));
  const texts = found.map((path) => readFileSync(path, 'utf8'));
  return texts.find((text) => text.includes('Node.js')) ?? nodeLicenseLink(process.versions.node);
}

let cached: Platform | undefined;

/** Call `checkOwnNode` first. */
export function ownPlatform(): Platform {
  cached ??= readOwnPlatform();
  return cached;
}

/** The files of these packages and their dependencies, with the native modules that this machine loads. */
function ownPackageFiles(names: readonly string[]): TarEntry[] {
  const loaded = loadNativeModules(names);
  return resolveDependencies(packageRoot, names).flatMap(({ folder, destination }) => {
    const files = listFileEntries(folder).flatMap(({ path, mode, source = '' }): TarEntry[] => {
      if (loaded.includes(source)) return [{ path, mode, content: stripped(source) }];
      return isDevelopmentFile(path) ? [] : [{ path, mode, source }];
    });
    return prefixEntryPaths(destination, files);
  });
}

function readOwnPlatform(): Platform {
  return {
    architecture: machine(),
    nodeVersion: process.versions.node,
    files: [
      { path: 'bin/node', mode: 0o755, content: stripped(process.execPath) },
      { path: nodeLicensePath, mode: 0o644, content: ownNodeLicense() },
      ...ownPackageFiles(externalPackageNames(packageRoot)),
    ],
  };
}

/** Adds the module for CA keys on tokens, if this machine has compiled one that fits. It is for administrators only. */
export function withTokenSupport(platform: Platform): Platform {
  if (checkOwnNode(platform.architecture) !== undefined) return platform;
  return { ...platform, files: [...platform.files, ...ownPackageFiles([tokenPackage])] };
}
