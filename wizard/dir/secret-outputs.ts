// Keeps the keys, passwords and snapshots that commands write to a path of the user's choice out of git.

import { realpath } from 'node:fs/promises';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { ensureFolder, pathExists, publicMode, writeNewFile } from '#pki';
import { WizardError } from '../util/errors/errors.ts';
import { gitStatus, ignoresEntry } from './gitignore.ts';

const ignoreEverything = '# Created by quorate. This folder contains keys or data, which do not belong in git.\n*\n';

/** Resolves links in the folder of a file, as far as it exists, but not a link at the file's own path. */
export async function realPath(path: string): Promise<string> {
  const above = dirname(resolve(path));
  if (above === resolve(path)) return above;
  const folder = await realpath(above).catch(() => realPath(above));
  return join(folder, basename(path));
}

/** The root of the innermost work tree that contains a path. `.git` is a file in submodules and linked work trees. */
export async function findWorkTree(path: string): Promise<string | undefined> {
  const folder = dirname(path);
  if (folder === path) return undefined;
  return (await pathExists(join(folder, '.git'))) ? folder : findWorkTree(folder);
}

/**
 * Returns the work tree in which `git add -A` would take a file, or undefined. If git is missing or does not trust the
 * repository, only a plain pattern in a .gitignore on the way counts.
 */
async function findExposingWorkTree(file: string): Promise<string | undefined> {
  const path = await realPath(file);
  const root = await findWorkTree(path);
  if (root === undefined) return undefined;
  // A tracked file is never reported as ignored. Without "./", a leading colon would select git's pathspec magic.
  const status = await gitStatus(root, ['check-ignore', '--quiet', `./${relative(root, path)}`]);
  if (status === 0) return undefined;
  if (status === 1) return root;
  for (let entry = path; entry !== root; entry = dirname(entry))
    if (await ignoresEntry(dirname(entry), basename(entry))) return undefined;
  return root;
}

/**
 * Refuses to write secrets to paths that git would pick up. It changes nothing.
 * @param instead - A way to write them elsewhere, for the hint.
 * @throws {@link WizardError} `files-refused`
 */
export async function refuseGitPaths(paths: readonly string[], instead = 'name a path outside it'): Promise<void> {
  for (const path of paths) {
    const root = await findExposingWorkTree(path);
    if (root === undefined) continue;
    throw new WizardError('files-refused', `${path} would hold secrets, and the git repository ${root} would take it`, {
      path,
      hint: `${instead}; or add the file to .gitignore, and untrack it if git has it`,
    });
  }
}

/**
 * Prepares paths for secrets. A folder that does not exist yet gets its own .gitignore if it needs one. Call it before
 * the first change.
 * @throws {@link WizardError} `files-refused` if git would pick up a file in an existing folder.
 */
export async function keepOutOfGit(paths: readonly string[], instead?: string): Promise<void> {
  const inNewFolders: string[] = [];
  for (const path of paths) {
    if (await pathExists(dirname(path))) await refuseGitPaths([path], instead);
    else inNewFolders.push(path);
  }
  for (const path of inNewFolders) {
    if ((await findExposingWorkTree(path)) === undefined) continue;
    await ensureFolder(dirname(path));
    const file = join(dirname(path), '.gitignore');
    if (!(await pathExists(file))) await writeNewFile(file, ignoreEverything, publicMode);
    // git may still track the path from before the folder was deleted.
    await refuseGitPaths([path], instead);
  }
}
