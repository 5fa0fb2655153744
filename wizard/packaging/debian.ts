import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { arch } from 'node:os';
import { join } from 'node:path';
import { scripts } from '../shell-completion.js';
import { version } from '../version.js';
import { foldersOf, programFiles, root } from './contents.js';
import { compressed, compressedTar, contentOf, type Entry } from './tar.js';

// A package for dpkg. Its folders are those of packages; /opt and /usr/local belong to the administrator.

const home = '/usr/lib/quorate';

/** Node.js's names of architectures that have another one in Debian. */
const architectures: Readonly<Record<string, string>> = {
  x64: 'amd64',
  ia32: 'i386',
  arm: 'armhf',
  ppc64: 'ppc64el',
};

const maintainer = 'Quorate <quorate@localhost>';

const copyright = `Quorate is under the Apache License 2.0: /usr/share/common-licenses/Apache-2.0
Copyright: the authors of Quorate

${home}/bin/node is Node.js, under the MIT license and others: https://github.com/nodejs/node/blob/main/LICENSE
The packages in ${home}/node_modules have their licenses beside them.
`;

async function dataEntries(): Promise<Entry[]> {
  const text = (path: string, content: string | Uint8Array): Entry => ({ path, mode: 0o644, content });
  const files: Entry[] = [
    ...programFiles(home),
    { path: 'usr/bin/quorate', mode: 0o777, target: '../lib/quorate/bin/quorate' },
    text('usr/share/man/man1/quorate.1.gz', await compressed(readFileSync(join(root, 'dist/man/quorate.1')))),
    text('usr/share/bash-completion/completions/quorate', scripts.bash),
    text('usr/share/zsh/vendor-completions/_quorate', scripts.zsh),
    text('usr/share/fish/vendor_completions.d/quorate.fish', scripts.fish),
    text('usr/share/doc/quorate/copyright', copyright),
    text('usr/share/doc/quorate/changelog.gz', await compressed(readFileSync(join(root, 'CHANGELOG.md')))),
  ];
  return [...foldersOf(files.map(({ path }) => path)), ...files];
}

/** The version of glibc that a binary needs, from the names of its symbols: 34 for GLIBC_2.34. */
function glibcOf(binary: Uint8Array): number {
  const bytes = Buffer.from(binary.buffer, binary.byteOffset, binary.length);
  const mark = 'GLIBC_2.';
  let newest = 0;
  for (let at = bytes.indexOf(mark); at !== -1; at = bytes.indexOf(mark, at + 1)) {
    const rest = bytes.toString('latin1', at + mark.length, at + mark.length + 4);
    newest = Math.max(newest, Number.parseInt(rest, 10) || 0);
  }
  return newest;
}

/** Debian sorts `~` before the end of a version: 1.0.0~rc.1 is older than 1.0.0. */
const debianVersion = (): string => version().replace('-', '~');

async function controlEntries(data: readonly Entry[]): Promise<Entry[]> {
  let bytes = 0;
  let glibc = 0;
  let needsAtomic = false;
  const sums: string[] = [];
  for (const entry of data) {
    const content = await contentOf(entry);
    if (content === undefined) continue;
    bytes += content.length;
    if (/\.node$|\/node$/.test(entry.path)) {
      glibc = Math.max(glibc, glibcOf(content));
      // Node.js links to it in recent versions.
      needsAtomic ||= Buffer.from(content.buffer, content.byteOffset, content.length).includes('\0libatomic.so.1\0');
    }
    sums.push(`${createHash('md5').update(content).digest('hex')}  ${entry.path}`);
  }
  const control = `Package: quorate
Version: ${debianVersion()}
Architecture: ${architectures[arch()] ?? arch()}
Maintainer: ${maintainer}
Installed-Size: ${Math.ceil(bytes / 1024)}
Depends: libc6 (>= 2.${glibc}), libstdc++6${needsAtomic ? ', libatomic1' : ''}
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
export async function debianPackage(): Promise<Uint8Array> {
  const data = await dataEntries();
  const control = await controlEntries(data);
  const archive = (entries: readonly Entry[]): Promise<Uint8Array> =>
    compressedTar(entries.map((entry) => ({ ...entry, path: `./${entry.path}` })));
  return Buffer.concat([
    Buffer.from('!<arch>\n'),
    arMember('debian-binary', Buffer.from('2.0\n')),
    arMember('control.tar.gz', await archive(control)),
    arMember('data.tar.gz', await archive(data)),
  ]);
}
