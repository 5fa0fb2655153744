// Release 0.1.0 had no state.json. It kept its state in separate files, and former users only as retired kits.

import { basename, join } from 'node:path';
import { listFolder, listSubfolders, readTextIfPresent } from '#pki';
import { WizardError } from '../../util/errors/errors.ts';
import { asRecord } from '../../util/input.ts';
import { manualPath } from '../../version.ts';
import { kitsFolder, runFolder } from '../layout.ts';
import { rethrowWithOwnerHint } from '../ownership.ts';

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

/** Returns the paths of the separate files that exist, relative to DIR. */
export async function findStateFiles(dir: string): Promise<readonly string[]> {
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

/** Release 0.1.0 did not revoke the certificate of a user who was deleted from the plan, so the name must stay known. */
async function withFormerUsers(dir: string, history: unknown): Promise<unknown> {
  const kits = await listSubfolders(join(dir, 'retired', kitsFolder));
  const names = new Set(kits.flatMap((kit) => /^(.+)-\d{8}T\d{6}Z$/.exec(kit)?.[1] ?? []));
  if (names.size === 0) return history;
  const { roles = [], users = [] } = asRecord(history);
  if (!Array.isArray(users)) return history;
  for (const user of users) names.delete(String(asRecord(user).name));
  return { roles, users: [...users, ...[...names].map((name) => ({ name, roles: [] }))] };
}

/**
 * Returns the sections of a DIR that has no state.json. Writes nothing, so a read-only DIR works too.
 * @throws {@link WizardError} `files-refused` if a file is damaged.
 */
export async function importStateFiles(dir: string): Promise<Readonly<Record<string, unknown>>> {
  const sections: Record<string, unknown> = {};
  for (const file of await findStateFiles(dir)) {
    const value = await readJson(join(dir, file));
    const section = sectionOfFile[file];
    if (value === undefined) continue;
    if (section !== undefined) sections[section] = value;
    else sections.localMembers = { ...asRecord(sections.localMembers), [basename(file, memberSuffix)]: value };
  }
  return { ...sections, accessHistory: await withFormerUsers(dir, sections.accessHistory) };
}
