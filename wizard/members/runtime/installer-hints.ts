// How messages refer to the installers of `quorate deploy --script`.

import { join } from 'node:path';
import { membersFolder } from '../../dir/layout.ts';
import type { Member } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { type InstallerRelease, releaseWords } from '../packaging/release.ts';

/** Says how to write and run the installers. It names no member, so that identical hints are printed only once. */
export const installerHint = (dir: string): string =>
  `${command('deploy --script', join(dir, membersFolder))}, then run each installer as root on its host, one host at a time`;

/**
 * Returns the shell command that writes one member's installer, with a comment on how to run it.
 * @param isReplaced - Whether an earlier member may have left its data on that host.
 */
export function installerLine({ name, host }: Member, dir: string, isReplaced: boolean, etcdVersion?: string): string {
  const emptied = isReplaced ? ', after you have stopped any old member there and emptied its data folder' : '';
  const release = etcdVersion === undefined ? [] : ['--etcd', etcdVersion];
  const write = command('deploy', name, '--script', join(dir, membersFolder), ...release);
  return `${write}    # then run install-${name}.sh as root on ${host}${emptied}`;
}

/** Returns the words of the command that writes all installers to a folder. */
export function writeInstallersWords(
  folder: string,
  { architecture, ...release }: InstallerRelease,
): readonly string[] {
  const processor = architecture === undefined ? [] : ['--arch', architecture];
  return ['deploy', '--script', folder, ...releaseWords(release), ...processor];
}
