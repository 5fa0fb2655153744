import { join, sep } from 'node:path';
import { writeOutputFiles } from '#pki';
import { interimPkiFolder, nextPkiFolder, oldPkiFolder, pkiFolder, requestedPkiFolder } from '../../dir/layout.ts';
import { keepOutOfGit, realPath } from '../../dir/secret-outputs.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { ExportedFile } from './formats.ts';

interface WriteOptions {
  /** The output folder, or the path of a single file. */
  readonly out: string;
  readonly single: boolean;
  readonly force: boolean;
  /** DIR, absolute. */
  readonly dir: string;
}

/** Folders of DIR in which no file is overwritten: only apply changes them. */
const protectedFolders: readonly string[] = [
  pkiFolder,
  nextPkiFolder,
  oldPkiFolder,
  interimPkiFolder,
  requestedPkiFolder,
  'members',
  'users',
  'issued',
  'data',
  'run',
];

/**
 * Writes the files and returns their paths.
 * @throws {@link WizardError} `usage`, `files-refused`
 * @throws {@link PkiError} `file-exists` or a file system error
 */
export async function writeExport(files: readonly ExportedFile[], options: WriteOptions): Promise<string[]> {
  const { out, single, force, dir } = options;
  const placed = files.map(({ name, ...file }) => ({ ...file, path: single ? out : join(out, name) }));
  if (force) for (const { path } of placed) await refuseProtected(path, dir);
  await keepOutOfGit(placed.filter(({ secret }) => secret).map(({ path }) => path));
  await writeOutputFiles(placed, { replace: force });
  return placed.map(({ path }) => path);
}

/** @throws {@link WizardError} `usage` if the file is in a folder that Quorate manages */
export async function refuseProtected(path: string, dir: string): Promise<void> {
  const [real, kept] = await Promise.all([realPath(path), realPath(dir)]);
  const folder = protectedFolders.find((each) => real.startsWith(join(kept, each) + sep));
  if (folder === undefined) return;
  const hint = `choose a folder outside ${join(dir, folder)}`;
  throw new WizardError('usage', `${path} belongs to quorate and is not overwritten`, { path, hint });
}
