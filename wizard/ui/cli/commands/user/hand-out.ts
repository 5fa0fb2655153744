// What commands say and write to get new kits to their users.

import { basename, dirname, join } from 'node:path';
import { checkFreeSpace, ensureFolder, PkiError, pathExists } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { allowsPortal } from '../../../../certificates/plan-edits.ts';
import { kitFolder } from '../../../../dir/layout.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import type { AddedUsers } from '../../../../operations/users/add.ts';
import { isFilesOnly } from '../../../../plan/plan.ts';
import { command } from '../../../../util/errors/hints.ts';
import { formatNames } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';
import { kitExampleLines } from '../next-lines.ts';

/** The output path of each packed kit, by user name. */
export type Packs = ReadonlyMap<string, string>;

export const kitPathsOf = ({ workspace, added }: AddedUsers): readonly string[] =>
  added.flatMap(({ user, isWithheld }) => (isWithheld ? [] : join(workspace.dir, kitFolder(user.name))));

/**
 * Checks that files can be written and overwrite nothing. Call it before anything is changed.
 * @param option - The option that names them.
 */
export async function requireNewFiles(files: Iterable<string>, option: string): Promise<void> {
  for (const path of files) {
    if (await pathExists(path))
      throw new PkiError('file-exists', `${path} already exists`, {
        path,
        hint: `use another path with ${option}`,
      });
    await ensureFolder(dirname(path));
    await checkFreeSpace(path, 1);
  }
}

/** A list may be added again with more rows. Its earlier users then keep their files, which they may have got already. */
export async function withoutEarlierPacks({ plan, report }: Workspace, packs: Packs): Promise<Packs> {
  const earlier = new Set<string>();
  for (const { name } of plan.access.users)
    if (packs.has(name) && (await pathExists(packs.get(name) ?? ''))) earlier.add(name);
  if (earlier.size > 0)
    report.say(
      `kept the packed ${earlier.size === 1 ? 'kit' : 'kits'} of ${formatNames([...earlier])}; to get a new file and passphrase, delete the old file, and repeat this command`,
    );
  return new Map([...packs].filter(([name]) => !earlier.has(name)));
}

/** Writes each kit as an encrypted file, and returns the passphrases by user name. */
export async function packKits({ dir }: Context, packs: Packs): Promise<ReadonlyMap<string, string>> {
  if (packs.size === 0) return new Map();
  const { writePackedKits } = await import('../../../../operations/users/kit-archive.ts');
  return writePackedKits(dir, packs);
}

export function sayPassphrases({ terminal }: Context, passphrases: ReadonlyMap<string, string>): void {
  for (const [name, passphrase] of passphrases)
    terminal.say(`passphrase of ${passphrases.size === 1 ? 'the packed kit' : `${name}.kit`}: ${passphrase}`);
  if (passphrases.size > 0)
    terminal.say('a passphrase is shown only once and not stored: send it separately from the file');
}

export async function suggestHandOut(context: Context, result: AddedUsers, packs: Packs): Promise<void> {
  const { terminal } = context;
  const { workspace, added, after } = result;
  for (const [name, file] of packs)
    terminal.say(
      `send ${terminal.path(file)} to ${name}, who then runs: quorate user kit ${quoteShellIfNeeded(basename(file))}`,
    );
  if (added.some(({ isWithheld }) => isWithheld)) {
    if (isFilesOnly(workspace.plan) && after.unreachable !== undefined)
      terminal.next('new installers start etcd with auth, and come with the kits', command('deploy --script FOLDER'));
    else terminal.next('to enable auth, and write the kits', command('bootstrap'));
    return terminal.next('for an application that has to switch before that, repeat this command with --before-auth');
  }
  const [first, ...others] = added.map(({ user }) => user);
  if (packs.size > 0 || first === undefined) return;
  if (await allowsPortal(context.dir))
    terminal.detail(`to avoid sending a key, invite users instead: ${command('invite NAME')}`);
  terminal.detail(`for a kit in one file: ${command('user export', first.name)}`);
  const advice = `${others.length === 0 ? 'the' : 'each'} kit has a private key, so send it securely`;
  if (first.application !== undefined) terminal.next(`${advice}; its README.md says where to install it`);
  else if (after.unreachable !== undefined) terminal.next(advice);
  else terminal.next(`${advice}. To try it`, ...(await kitExampleLines(workspace.plan, context, first)));
}
