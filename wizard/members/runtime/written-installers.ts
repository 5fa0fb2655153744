// Records the installers that were written into DIR, so that commands can tell when a change has outdated them.

import { dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { pathExists } from '#pki';
import type { DirState } from '../../dir/dir-state.ts';
import { installersSection, packagedSection } from '../../dir/installers.ts';
import { formatNames } from '../../util/format.ts';
import { relativeToCwd } from '../../util/paths.ts';
import { isVersion } from '../packaging/downloads.ts';
import type { InstallerRelease } from '../packaging/release.ts';
import { type FileContents, readMemberTree, sha256 } from './hosts/tree.ts';
import { writeInstallersWords } from './installer-hints.ts';

export interface WrittenInstaller {
  readonly member: string;
  /** The absolute path of its folder. */
  readonly folder: string;
  /** The options with which it was written. */
  readonly release: InstallerRelease;
  /** Whether the member's files have changed since then. */
  readonly isOutdated: boolean;
}

const digestOf = (files: FileContents): string =>
  sha256([...files].map(([path, content]) => `${path} ${sha256(content)}\n`).join(''));

const withAbsolutePath = (source: string | undefined): string | undefined =>
  source === undefined || isVersion(source) ? source : resolve(source);

/** Records an installer that was just written. Of one outside DIR, only that fact is recorded. */
export async function recordInstaller(
  dirState: DirState,
  member: string,
  path: string,
  { etcd, program, node, architecture }: InstallerRelease,
): Promise<void> {
  const { dir } = dirState;
  await packagedSection.write(dirState, true);
  const key = relative(dir, path);
  if (key.startsWith('..') || isAbsolute(key)) return;
  const release = {
    etcd: withAbsolutePath(etcd),
    program: withAbsolutePath(program),
    node: withAbsolutePath(node),
    architecture,
  };
  const record = { member, digest: digestOf(await readMemberTree(dir, member)), release };
  await installersSection.update(dirState, (known) => ({ ...known, [key]: record }));
}

/** Lists the installers in DIR that still exist, without those of removed members. */
export async function findWrittenInstallers(dirState: DirState): Promise<readonly WrittenInstaller[]> {
  const { dir } = dirState;
  const found: WrittenInstaller[] = [];
  for (const [key, { member, digest, release }] of Object.entries((await installersSection.read(dirState)) ?? {})) {
    const path = join(dir, key);
    if (!(await pathExists(path))) continue;
    const files = await readMemberTree(dir, member);
    if (files.size > 0) found.push({ member, folder: dirname(path), release, isOutdated: digest !== digestOf(files) });
  }
  return found;
}

export interface OutdatedInstallers {
  readonly what: string;
  /** The words of the command that writes them again, with the same release. */
  readonly command: readonly string[];
}

/** Describes the outdated installers in DIR. If several folders have some, it describes the first folder's. */
export async function findOutdatedInstallers(dirState: DirState): Promise<OutdatedInstallers | undefined> {
  const outdated = (await findWrittenInstallers(dirState)).filter(({ isOutdated }) => isOutdated);
  const [first] = outdated;
  if (first === undefined) return undefined;
  const names = outdated.filter(({ folder }) => folder === first.folder).map(({ member }) => member);
  const what =
    names.length === 1
      ? `the installer of ${first.member} is outdated`
      : `the installers of ${formatNames(names)} are outdated`;
  return { what, command: writeInstallersWords(relativeToCwd(first.folder), first.release) };
}
