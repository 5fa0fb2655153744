// What a change to the plan's portal means for existing kits.

import { join } from 'node:path';
import { ensureFolder, listFolder, pathExists, privateMode, publicMode, readTextIfPresent, replaceFile } from '#pki';
import type { Plan } from '../plan/plan.js';
import { membersFolder, portalFiles, portalFolder } from '../workspace/layout.js';

/** The folder in DIR that has the portal's keys. It differs from the planned one while the portal is being moved. */
export async function findExistingPortalFolder({ portal }: Plan, dir: string): Promise<string | undefined> {
  const members = await listFolder(join(dir, membersFolder));
  for (const folder of [portal?.member, undefined, ...members].map((member) => join(dir, portalFolder(member))))
    if (await pathExists(join(folder, portalFiles.authorityKey))) return folder;
  return undefined;
}

/** Copies the portal's keys to its new place, so that its records stay readable and kits keep renewing. Needs DIR's lock. */
export async function migratePortalKeys(plan: Plan, dir: string): Promise<void> {
  const [from, to] = [await findExistingPortalFolder(plan, dir), join(dir, portalFolder(plan.portal?.member))];
  if (plan.portal === undefined || from === undefined || from === to) return;
  await ensureFolder(to);
  // The key of the CA comes last, because it marks the folder as the present one.
  const { key, certificate, settings, authority, authorityKey } = portalFiles;
  for (const file of [key, certificate, settings, authority, authorityKey]) {
    const content = await readTextIfPresent(join(from, file));
    if (content !== undefined)
      await replaceFile(join(to, file), content, file.endsWith('.crt') ? publicMode : privateMode);
  }
}
