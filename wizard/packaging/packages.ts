import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { TarEntry } from './tar.js';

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

/** The names of the packages that the bundle in `root` loads, as the build has recorded them, and the optional ones. */
export function externalPackageNames(root: string): readonly string[] {
  const externals: readonly string[] = JSON.parse(readFileSync(join(root, 'dist/bundle/externals.json'), 'utf8'));
  return [...externals, ...Object.keys(readManifest(root).optionalDependencies ?? {})];
}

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

/**
 * The runtime dependencies, transitively, in npm's layout: hoisted to the top, or nested if versions conflict. Packages
 * that are not installed are for other platforms.
 */
export function resolveDependencies(root: string, wanted = externalPackageNames(root)): readonly Package[] {
  const placed = new Map<string, string>();
  const waiting = [{ folder: root, destination: '.', names: wanted }];
  for (const { folder, destination, names } of waiting) {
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
