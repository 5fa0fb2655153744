// Finds the portal that DIR has files for. It may differ from the portal in the plan during an apply, after an
// interrupted one, or in a DIR without a record.

import { join } from 'node:path';
import * as z from 'zod';
import { listSubfolders, pathExists } from '#pki';
import { membersFolder, portalFiles, portalFolder } from '../../dir/layout.ts';
import type { Plan, PortalSettings } from '../../plan/plan.ts';
import { defaultPortal } from '../../plan/values.ts';
import { command } from '../../util/errors/hints.ts';
import { readJsonFile } from './json-file.ts';

/**
 * Finds the folder in DIR that has the portal's keys. While the portal is being moved, this is not the planned folder.
 */
export async function findExistingPortalFolder({ portal }: Plan, dir: string): Promise<string | undefined> {
  const members = await listSubfolders(join(dir, membersFolder));
  for (const folder of [portal?.member, undefined, ...members].map((member) => join(dir, portalFolder(member))))
    if (await pathExists(join(folder, portalFiles.authorityKey))) return folder;
  return undefined;
}

/**
 * Returns the plan with the portal settings that were last applied. A portal that was deleted or moved in the plan
 * still runs at its old address, and its users and their certificates still exist.
 */
export async function withExistingPortal(plan: Plan, dir: string): Promise<Plan> {
  const folder = await findExistingPortalFolder(plan, dir);
  if (folder === undefined) return plan;
  const remedy = `add the section portal to the plan again, and run ${command('apply')}, which rewrites it`;
  const read = readJsonFile(join(folder, portalFiles.settings), z.looseObject({ host: z.string() }), remedy);
  const isPlanned = plan.portal !== undefined && folder === join(dir, portalFolder(plan.portal.member));
  // If the settings file is damaged but the plan has the same portal, use the plan's settings.
  const written = await (isPlanned ? read.catch(() => undefined) : read);
  if (written === undefined) return plan;
  const { cluster, endpoints, revocationList, nameConstraints, ...settings } = written;
  return { ...plan, portal: { ...defaultPortal, ...settings } as PortalSettings };
}
