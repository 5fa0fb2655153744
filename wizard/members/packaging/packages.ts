import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { WizardError } from '../../util/errors/errors.ts';
import type { TarEntry } from './tar.ts';

/** A package of the installation. */
export interface Package {
  /** Where it is on this machine. */
  readonly folder: string;
  /** Where it belongs, relative to the release's folder: node_modules/… */
  readonly destination: string;
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  /** Set only for platform-specific packages that hold another package's native code. */
  readonly cpu?: readonly string[];
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

export const readManifest = (folder: string): Manifest =>
  JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

/** The names of the packages that the bundle in `root` loads, as the build has recorded them. */
export const externalPackageNames = (root: string): readonly string[] =>
  JSON.parse(readFileSync(join(root, 'dist/bundle/externals.json'), 'utf8'));

/** Finds a package as Node.js does for code in `folder`. */
function findPackage(name: string, folder: string): string | undefined {
  const found = join(folder, 'node_modules', name);
  if (existsSync(join(found, 'package.json'))) return realpathSync(found);
  return dirname(folder) === folder ? undefined : findPackage(name, dirname(folder));
}

/** Resolves a package from `destination`, among the packages that are already placed. */
function placedFor(name: string, destination: string, placed: ReadonlyMap<string, string>): string | undefined {
  const found = placed.get(join(destination, 'node_modules', name));
  return found !== undefined || destination === '.' ? found : placedFor(name, dirname(destination), placed);
}

/** Matches a package that holds another package's native code for one platform. */
export const platformSuffix = /-(linux|darwin|win32|freebsd|android)-[^/]+$/;

/** @throws {@link WizardError} `engine-missing` if a dependency is not installed, or the native code of all platforms */
function requireInstalled(folder: string, names: readonly string[]): void {
  const { name: owner, optionalDependencies = {} } = readManifest(folder);
  const isMissing = (name: string): boolean => findPackage(name, folder) === undefined;
  const missing = names.filter((name) => !Object.hasOwn(optionalDependencies, name) && isMissing(name));
  const native = names.filter((name) => platformSuffix.test(name));
  if (native.length > 0 && native.every(isMissing)) missing.push('its native code');
  if (missing.length === 0) return;
  throw new WizardError('engine-missing', `can't build a release: ${owner} lacks ${missing.join(', ')}`, {
    path: folder,
    hint: 'install Quorate again, with its optional dependencies',
  });
}

/**
 * The runtime dependencies, transitively, in npm's layout: hoisted to the top, or nested if versions conflict.
 * @throws {@link WizardError} `engine-missing` if the installation lacks one that a member needs
 */
export function resolveDependencies(root: string, wanted = externalPackageNames(root)): readonly Package[] {
  const placed = new Map<string, string>();
  const waiting = [{ folder: root, destination: '.', names: wanted, isRequired: true }];
  for (const { folder, destination, names, isRequired } of waiting) {
    // A package works without an optional dependency, and so also with an incomplete one.
    if (isRequired) requireInstalled(folder, names);
    const optional = readManifest(folder).optionalDependencies ?? {};
    for (const name of names) {
      const found = findPackage(name, folder);
      const present = placedFor(name, destination, placed);
      if (found === undefined || found === present) continue;
      const goesTo = join(present === undefined ? '.' : destination, 'node_modules', name);
      placed.set(goesTo, found);
      const { dependencies, optionalDependencies } = readManifest(found);
      waiting.push({
        folder: found,
        destination: goesTo,
        names: Object.keys({ ...dependencies, ...optionalDependencies }),
        isRequired: isRequired && !Object.hasOwn(optional, name),
      });
    }
  }
  return [...placed].map(([destination, folder]) => ({ destination, folder }));
}

/** Sources, types, manuals, and native parts, which are chosen by platform. Licenses stay. */
export const isDevelopmentFile = (path: string): boolean =>
  !/^(licen[cs]e|notice)[^/]*$/i.test(path) &&
  /(?:^|\/)\.|\.(?:map|[cm]?ts|c|cc|cpp|h|o|gypi?|md|node)$|^node_modules\//.test(path);

/** The files below a folder, with paths relative to it. */
export function listFileEntries(folder: string): TarEntry[] {
  const found = readdirSync(folder, { recursive: true, withFileTypes: true });
  const paths = found.filter((file) => file.isFile()).map((file) => join(file.parentPath, file.name));
  return paths.map((source) => ({ path: relative(folder, source), mode: 0o644, source }));
}

export const prefixEntryPaths = (folder: string, entries: readonly TarEntry[]): TarEntry[] =>
  entries.map((entry) => ({ ...entry, path: join(folder, entry.path) }));
