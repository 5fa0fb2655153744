import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

/** A package of the installation. */
export interface Package {
  /** Where it is on this machine. */
  readonly folder: string;
  /** Where it belongs, relative to the program's folder: node_modules/… */
  readonly destination: string;
}

interface Manifest {
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

const readManifest = (folder: string): Manifest => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

const namesIn = (code: string, pattern: RegExp): Set<string> =>
  new Set([...code.matchAll(pattern)].map(([, name = '']) => name));

/**
 * The names of the packages that the bundle in `root` loads: those it imports, optional ones, and native parts of packages that are
 * in the bundle themselves. Other calls of require() are for features of bundled packages that the program does not use.
 */
export function loadedPackages(root: string): readonly string[] {
  const bundle = join(root, 'dist/bundle');
  const scripts = readdirSync(bundle).filter((file) => file.endsWith('.js'));
  const code = scripts.map((file) => readFileSync(join(bundle, file), 'utf8')).join('\n');
  const imported = namesIn(code, /\b(?:from|import)\s*\(?\s*"([^"\s]+)"/g);
  const { dependencies = {}, optionalDependencies = {} } = readManifest(root);
  const require = createRequire(join(bundle, 'main.js'));
  const isNative = (name: string): boolean => {
    try {
      return !name.startsWith('.') && require.resolve(name).endsWith('.node');
    } catch {
      return false;
    }
  };
  return [
    ...Object.keys(dependencies).filter((name) => imported.has(name)),
    ...Object.keys(optionalDependencies),
    ...[...namesIn(code, /require\("([^"\s]+)"\)/g)].filter(isNative),
  ];
}

/** Finds a package as Node.js does for code in `folder`. */
function findPackage(name: string, folder: string): string | undefined {
  const found = join(folder, 'node_modules', name);
  if (existsSync(join(found, 'package.json'))) return realpathSync(found);
  return dirname(folder) === folder ? undefined : findPackage(name, dirname(folder));
}

/** Where code in `destination` finds a package among those that have their place already. */
function placedFor(name: string, destination: string, placed: ReadonlyMap<string, string>): string | undefined {
  const found = placed.get(join(destination, 'node_modules', name));
  return found !== undefined || destination === '.' ? found : placedFor(name, dirname(destination), placed);
}

/**
 * The packages that the program loads, with all that they need, in the layout of npm: on top, or, in another version than the one there,
 * inside of what needs it. What is not installed is for another platform.
 */
export function packagesOf(root: string): readonly Package[] {
  const placed = new Map<string, string>();
  const waiting = [{ folder: root, destination: '.', names: loadedPackages(root) }];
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
