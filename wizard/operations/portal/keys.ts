// What a change to the plan's portal means for existing kits.

import { join } from 'node:path';
import { ensureFolder, privateMode, publicMode, readTextIfPresent, replaceFile } from '#pki';
import { findExistingPortalFolder } from '../../access/records/existing-portal.js';
import type { Plan } from '../../plan/plan.js';
import { portalFiles, portalFolder } from '../../workspace/layout.js';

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
