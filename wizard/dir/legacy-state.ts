// The separate files in which earlier releases kept their state.

import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { listFolder, readTextIfPresent } from '#pki';
import { WizardError } from '../errors/errors.js';
import { asRecord } from '../util/input.js';
import { manualPath } from '../version.js';
import { runFolder } from './layout.js';
import { rethrowWithOwnerHint } from './ownership.js';

/** The section of state.json that each file becomes. */
const sectionOfFile: Readonly<Record<string, string>> = {
  'access-history.json': 'accessHistory',
  'adopted-clients.json': 'adoptedClients',
  'deployment.json': 'lineage',
  'last-restore.json': 'lastRestore',
  'run/adopted.json': 'adoptedMembers',
  'run/deployed.json': 'hosts',
  'run/portal-seals.json': 'portalKeys',
  'run/revision.json': 'compaction',
  'run/upkeep.json': 'upkeep',
  'run/users.json': 'users',
};

/** run/NAME.member, which becomes an entry of `localMembers`. */
const memberSuffix = '.member';

/**
 * Returns the paths of the legacy files that exist, relative to DIR.
 * @returns paths relative to DIR
 */
export async function findLegacyFiles(dir: string): Promise<readonly string[]> {
  const [top, run] = await Promise.all([listFolder(dir), listFolder(join(dir, runFolder))]).catch((error: unknown) =>
    rethrowWithOwnerHint(dir, error),
  );
  return [
    ...top.filter((name) => Object.hasOwn(sectionOfFile, name)),
    ...run
      .map((name) => `${runFolder}/${name}`)
      .filter((path) => Object.hasOwn(sectionOfFile, path) || path.endsWith(memberSuffix)),
  ];
}

async function readJson(path: string): Promise<unknown> {
  const text = await readTextIfPresent(path);
  try {
    return text === undefined ? undefined : JSON.parse(text);
  } catch (cause) {
    const hint = `restore it from a backup of this folder, or delete it; ${manualPath('reference/plan-file')} explains what is lost`;
    throw new WizardError('files-refused', `${path} is damaged`, { path, cause, hint });
  }
}

/**
 * Returns `sections` with the contents of the legacy files added. A section that exists already is kept.
 * @throws {@link WizardError} `files-refused`
 */
export async function importLegacyFiles(
  dir: string,
  files: readonly string[],
  sections: Readonly<Record<string, unknown>>,
): Promise<Readonly<Record<string, unknown>>> {
  const all = { ...sections };
  for (const file of files) {
    const value = await readJson(join(dir, file));
    const section = sectionOfFile[file];
    if (value === undefined) continue;
    if (section === undefined)
      all.localMembers = { [basename(file, memberSuffix)]: value, ...asRecord(all.localMembers) };
    else all[section] ??= value;
  }
  return all;
}

export async function deleteLegacyFiles(dir: string, files: readonly string[]): Promise<void> {
  for (const file of files) await rm(join(dir, file), { force: true });
}
