// The files of a release: this installation's JavaScript, with a Node.js and native packages for the hosts.

import { readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { semiSpaceFlag } from '../../util/v8-flags.ts';
import { mainScriptPath, version } from '../../version.ts';
import { combinedRequirements, type LibraryRequirements } from './elf.ts';
import { listFileEntries, prefixEntryPaths, readManifest } from './packages.ts';
import type { Code } from './reuse.ts';
import { formatSbom, nodeComponent, noticesName, npmComponent, omitComponent, sbomName } from './sbom.ts';
import { bytesAt, type TarEntry } from './tar.ts';

/** The folder of the package quorate. */
export const packageRoot = resolve(dirname(mainScriptPath), '../..');

/** The part of a release that depends on the CPU architecture. */
export interface Platform {
  /** As `uname -m` prints it. */
  readonly architecture: string;
  readonly nodeVersion: string;
  /** `bin/node`, its license and `node_modules/`. Binaries have their `content`. */
  readonly files: readonly TarEntry[];
  /** The C libraries for an image, if they are not this machine's. */
  readonly libraries?: readonly TarEntry[];
}

/** The file with a digest of the bundle, which the build writes. */
export const codeIdPath = 'dist/bundle/code-id';

export const ownCode = (): Code => ({
  version: version(),
  codeId: readFileSync(join(packageRoot, codeIdPath), 'utf8').trim(),
});

export const mainPath = 'dist/bundle/main.js';

/**
 * Files shipped besides the bundle, for the manual's links, and so that an unpacked release can package itself again.
 */
const carried = ['package.json', 'LICENSE', 'CHANGELOG.md', 'CONTRIBUTING.md', 'bench/README.md', 'dist/man/quorate.1'];

/** In a release, beside Quorate's own `LICENSE`. */
export const nodeLicensePath = 'NODE_LICENSE.txt';

/** For a Node.js that was installed without its license. */
export const nodeLicenseLink = (version: string): string =>
  `Node.js is under the MIT license and others: https://github.com/nodejs/node/blob/v${version}/LICENSE\n`;

/** The packages in the bundle, those in node_modules, and Node.js. */
function releaseSbom({ files, nodeVersion }: Platform): string {
  const { components } = JSON.parse(readFileSync(join(dirname(mainScriptPath), sbomName), 'utf8'));
  const installed = files
    .filter(({ path }) => /(^|\/)node_modules\/(@[^/]+\/)?[^/]+\/package\.json$/.test(path))
    .map(({ content, source = '' }) =>
      npmComponent(JSON.parse(Buffer.from(content ?? readFileSync(source)).toString())),
    );
  return formatSbom(readManifest(packageRoot), [...components, ...installed, nodeComponent(nodeVersion)]);
}

/** With paths relative to the folder of the release. */
export function releaseFiles(platform: Platform): TarEntry[] {
  const bundle = prefixEntryPaths('dist/bundle', listFileEntries(dirname(mainScriptPath))).filter(
    ({ path }) => path !== mainPath,
  );
  const manual = listFileEntries(join(packageRoot, 'docs'));
  return [
    ...platform.files,
    { path: 'bin/quorate', mode: 0o777, target: `../${mainPath}` },
    { path: mainPath, mode: 0o755, content: readFileSync(mainScriptPath) },
    { path: noticesName, mode: 0o777, target: `dist/bundle/${noticesName}` },
    { path: sbomName, mode: 0o644, content: releaseSbom(platform) },
    ...carried.map((path) => ({ path, mode: 0o644, source: join(packageRoot, path) })),
    ...prefixEntryPaths('docs', manual),
    ...bundle,
  ];
}

/**
 * A header of `bin/quorate` that finds the release's Node.js wherever it was unpacked, also through symbolic links. The
 * shell runs the second line, which for Node.js is a string and a comment.
 */
export const relocatableHeader = `#!/bin/sh
':' //; main=$(command -p readlink -f -- "$0") && exec "\${main%/${mainPath}}/bin/node" ${semiSpaceFlag} "$0" "$@"; exit`;

/** A release may be packaged again from any other. */
const anyHeader = /^#!.*(\n':' \/\/.*)?/;

/**
 * Places the files of a release under `home` on the target machine. By default `bin/quorate` refers to its Node.js by
 * absolute path, so it needs no shell, and a running process is unaffected when another version is installed.
 * @param home - absolute
 */
export function placeAtInstallPath(
  home: string,
  files: readonly TarEntry[],
  header = `#!${home}/bin/node ${semiSpaceFlag}`,
): TarEntry[] {
  const withInterpreter = ({ content = '', ...entry }: TarEntry): TarEntry => ({
    ...entry,
    content: header + Buffer.from(content).toString().replace(anyHeader, ''),
  });
  return files
    .map((entry) => (entry.path === mainPath ? withInterpreter(entry) : entry))
    .map((entry) => ({ ...entry, path: join(home, entry.path).slice(1) }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}

/**
 * The optional package for CA keys on tokens. Members never load it. It is compiled when Quorate is installed, so it may
 * need the newer glibc of that machine.
 */
export const tokenPackage = 'pkcs11js';

const isTokenFile = ({ path }: TarEntry): boolean => `/${path}`.includes(`/node_modules/${tokenPackage}/`);

/** Turns the files of an administrator's release into those for a member's host. */
export const withoutTokenSupport = (files: readonly TarEntry[]): TarEntry[] =>
  files
    .filter((file) => !isTokenFile(file))
    .map((file) =>
      file.path === sbomName
        ? { ...file, content: omitComponent(bytesAt(files, sbomName).toString(), tokenPackage) }
        : file,
    );

/** What Node.js and the native modules among these files need, without the optional one. */
export const nativeRequirements = (files: readonly TarEntry[]): LibraryRequirements =>
  combinedRequirements(
    files
      .filter((file) => !isTokenFile(file))
      .flatMap(({ path, content }) =>
        /\.node$|(^|\/)node$/.test(path) && content instanceof Uint8Array ? [content] : [],
      ),
  );
