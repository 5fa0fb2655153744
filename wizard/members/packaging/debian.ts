import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { completionScripts } from '#templates';
import { version } from '../../version.ts';
import type { Platform } from './contents.ts';
import { nativeRequirements, nodeLicensePath, packageRoot, placeAtInstallPath, releaseFiles } from './contents.ts';
import { noticesName } from './sbom.ts';
import { packCompressedTar, parentFolderEntries, readEntryContent, type TarEntry } from './tar.ts';

// Builds a Debian package. It installs under /usr, because /opt and /usr/local belong to the administrator.

const home = '/usr/lib/quorate';

/** Debian's architecture names, where they differ from `uname -m`. */
const architectures: Readonly<Record<string, string>> = {
  x86_64: 'amd64',
  aarch64: 'arm64',
  i686: 'i386',
  armv7l: 'armhf',
  ppc64le: 'ppc64el',
};

const maintainer = 'Quorate <quorate@localhost>';

const copyright = `Quorate is under the Apache License 2.0: /usr/share/common-licenses/Apache-2.0
Copyright 2026 the authors of Quorate

${home}/bin/node is Node.js, under the MIT license and others: ${home}/${nodeLicensePath}
The licenses of the bundled packages are in ${home}/${noticesName}
The packages in ${home}/node_modules have their licenses beside them.
`;

const lintianOverrides = `# Node.js is included as its project builds it, so that hosts need no other package.
quorate: embedded-library *
quorate: unstripped-binary-or-object *
quorate: hardening-no-pie *
quorate: missing-dep-for-interpreter *
quorate: wrong-path-for-interpreter *
# Scripts that are sent to other hosts, and npm packages as they are published.
quorate: script-not-executable *
quorate: windows-devel-file-in-package *
quorate: syntax-error-in-debian-changelog *
# The package is built by its user, and has no maintainer to write to.
quorate: bogus-mail-host *
`;

/** Debian's policy asks for the best compression of manuals. */
const gzipBest = (path: string): Uint8Array => gzipSync(readFileSync(join(packageRoot, path)), { level: 9 });

function dataEntries(platform: Platform): TarEntry[] {
  const text = (path: string, content: string | Uint8Array): TarEntry => ({ path, mode: 0o644, content });
  const files: TarEntry[] = [
    ...placeAtInstallPath(home, releaseFiles(platform)),
    { path: 'usr/bin/quorate', mode: 0o777, target: '../lib/quorate/bin/quorate' },
    text('usr/share/man/man1/quorate.1.gz', gzipBest('dist/man/quorate.1')),
    text('usr/share/bash-completion/completions/quorate', completionScripts.bash),
    text('usr/share/zsh/vendor-completions/_quorate', completionScripts.zsh),
    text('usr/share/fish/vendor_completions.d/quorate.fish', completionScripts.fish),
    text('usr/share/lintian/overrides/quorate', lintianOverrides),
    text('usr/share/doc/quorate/copyright', copyright),
    text('usr/share/doc/quorate/changelog.gz', gzipBest('CHANGELOG.md')),
  ];
  return [...parentFolderEntries(files.map(({ path }) => path)), ...files];
}

/** Debian sorts `~` before the end of a version: 1.0.0~rc.1 is older than 1.0.0. */
const debianVersion = (): string => version().replace('-', '~');

async function controlEntries(data: readonly TarEntry[], { architecture, files }: Platform): Promise<TarEntry[]> {
  let bytes = 0;
  const { glibcMinor, libraries } = nativeRequirements(files);
  const sums: string[] = [];
  for (const entry of data) {
    const content = await readEntryContent(entry);
    if (content === undefined) continue;
    bytes += content.length;
    sums.push(`${createHash('md5').update(content).digest('hex')}  ${entry.path}`);
  }
  const control = `Package: quorate
Version: ${debianVersion()}
Architecture: ${architectures[architecture] ?? architecture}
Maintainer: ${maintainer}
Installed-Size: ${Math.ceil(bytes / 1024)}
Depends: libc6 (>= 2.${glibcMinor}), libstdc++6${libraries.includes('libatomic.so.1') ? ', libatomic1' : ''}
Section: database
Priority: optional
Description: secured clusters of etcd, or of the included store
 Creates certificates, units and permissions for the members from one plan,
 and runs members of the included store, which speak the etcd v3 API.
 Node.js is included.
`;
  return [
    { path: 'control', mode: 0o644, content: control },
    { path: 'md5sums', mode: 0o644, content: `${sums.join('\n')}\n` },
  ];
}

/** A file in an archive of ar(1). */
function arMember(name: string, content: Uint8Array): Buffer {
  const header = [
    name.padEnd(16),
    '0'.padEnd(12),
    '0'.padEnd(6),
    '0'.padEnd(6),
    '100644'.padEnd(8),
    String(content.length).padEnd(10),
    '`\n',
  ];
  return Buffer.concat([Buffer.from(header.join('')), content, Buffer.from(content.length % 2 === 0 ? '' : '\n')]);
}

/**
 * The bytes of a Debian package.
 * @see deb(5)
 */
export async function buildDebianPackage(platform: Platform): Promise<Uint8Array> {
  const data = dataEntries(platform);
  const control = await controlEntries(data, platform);
  const archive = (entries: readonly TarEntry[]): Promise<Uint8Array> =>
    packCompressedTar(entries.map((entry) => ({ ...entry, path: `./${entry.path}` })));
  return Buffer.concat([
    Buffer.from('!<arch>\n'),
    arMember('debian-binary', Buffer.from('2.0\n')),
    arMember('control.tar.gz', await archive(control)),
    arMember('data.tar.gz', await archive(data)),
  ]);
}
