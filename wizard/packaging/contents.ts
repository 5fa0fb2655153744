// What a machine without Node.js needs to run quorate: taken from the installation that runs this.

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { WizardError } from '../errors.js';
import { program } from '../version.js';
import { loadedPackages, type Package, packagesOf } from './packages.js';
import type { Entry } from './tar.js';

/** The folder of the package quorate. */
export const root = resolve(dirname(program), '../..');

/** The files that the dynamic linker has loaded into this process, by the paths where it found them: libraries, and native parts of packages. */
function linkedFiles(): readonly string[] {
  // Otherwise the report looks up the names of all connections.
  const report = Object.assign(process.report, { excludeNetwork: true }).getReport();
  const { sharedObjects } = report as { sharedObjects: readonly string[] };
  return sharedObjects.filter((path) => path.startsWith('/'));
}

/** Libraries that each Linux with glibc has. */
const isCommonLibrary = (path: string): boolean =>
  /^(?:ld-linux.*|lib(?:c|m|dl|rt|pthread|gcc_s|stdc\+\+|atomic))\.so/.test(basename(path));

/** Some distributions split Node.js into several packages. Its binary alone does not run elsewhere. */
function refuseSplitNode(): void {
  const own = linkedFiles().find((path) => !path.endsWith('.node') && !isCommonLibrary(path));
  if (own === undefined) return;
  const hint = 'install Node.js from https://nodejs.org, and run this command with it';
  const what = `this Node.js does not run on other machines without ${own}`;
  throw new WizardError('engine-missing', what, { library: own, hint });
}

/** A binary without its symbol table and debug information, where `strip` is installed: Node.js gets a tenth smaller, LMDB two thirds. */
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

/** What the program's native parts link to, and they themselves: packages have them for several platforms and versions of Node.js. */
function linkedByProgram(): readonly string[] {
  const require = createRequire(program);
  for (const name of loadedPackages(root)) {
    try {
      require(name);
    } catch {
      // Not native: an ES module, which Node.js 20 refuses to require().
    }
  }
  return linkedFiles();
}

/** Before 2.34, glibc loads these when the first name is looked up. */
const nameServices = ['libnss_files.so.2', 'libnss_dns.so.2', 'libresolv.so.2'];

/** The libraries of this machine that the program needs, for a system that has none. */
export function libraries(): Entry[] {
  const linked = linkedByProgram().filter((path) => !path.endsWith('.node'));
  const folder = dirname(linked.find((path) => basename(path).startsWith('libc.so')) ?? '/lib/');
  const late = nameServices.map((name) => join(folder, name)).filter((path) => existsSync(path));
  return [...new Set([...linked, ...late])].map((path) => ({ path: path.slice(1), mode: 0o755, source: path }));
}

/** Sources, types, manuals, and native parts for all platforms. Licenses stay. */
const isForDevelopers = (path: string): boolean =>
  /(?:^|\/)\.|\.(?:map|[cm]?ts|c|cc|cpp|h|o|gypi?|md|node)$|^node_modules\//.test(path);

function filesIn(folder: string, destination: string): Entry[] {
  const found = readdirSync(folder, { recursive: true, withFileTypes: true });
  const paths = found.filter((file) => file.isFile()).map((file) => join(file.parentPath, file.name));
  return paths.map((source) => ({ path: join(destination, relative(folder, source)), mode: 0o644, source }));
}

function packageFiles({ folder, destination }: Package, natives: readonly string[]): Entry[] {
  const files = filesIn(folder, destination);
  return [
    ...files.filter(({ path }) => !isForDevelopers(relative(destination, path))),
    ...files
      .filter(({ source = '' }) => natives.includes(source))
      .map(({ path, mode, source = '' }) => ({ path, mode, content: stripped(source) })),
  ];
}

/** The folders above these paths, each once. */
export function foldersOf(paths: readonly string[]): Entry[] {
  const above = (path: string): string[] => (dirname(path) === '.' ? [] : [...above(dirname(path)), dirname(path)]);
  return [...new Set(paths.flatMap(above))].map((path) => ({ path, mode: 0o755 }));
}

/** Besides the bundle. The program can write packages of itself from where it is unpacked, too. */
const carried = ['package.json', 'LICENSE', 'CHANGELOG.md', 'dist/man/quorate.1'];

/**
 * The program for the folder `home` of another machine. `bin/quorate` names its Node.js by its whole path: it needs no shell,
 * and a running program keeps to its own folder when another version is installed.
 * @param home absolute
 * @throws WizardError `engine-missing` if this Node.js can't be copied
 */
export function programFiles(home: string): Entry[] {
  refuseSplitNode();
  const main = readFileSync(program, 'utf8').replace(/^#!.*/, `#!${home}/bin/node`);
  const natives = linkedByProgram();
  const files: Entry[] = [
    { path: 'bin/node', mode: 0o755, content: stripped(process.execPath) },
    { path: 'bin/quorate', mode: 0o777, target: '../dist/bundle/main.js' },
    { path: 'dist/bundle/main.js', mode: 0o755, content: main },
    ...carried.map((path) => ({ path, mode: 0o644, source: join(root, path) })),
    ...filesIn(dirname(program), 'dist/bundle').filter(({ source }) => source !== program),
    ...packagesOf(root).flatMap((each) => packageFiles(each, natives)),
  ];
  return files
    .map((entry) => ({ ...entry, path: join(home, entry.path).slice(1) }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}
