// The installers that were written into DIR.

import { join } from 'node:path';
import * as z from 'zod';
import { pathExists } from '#pki';
import type { DirState } from './dir-state.ts';
import { memberFolder } from './layout.ts';
import { StateSection } from './state.ts';

const optionalText = z.string().optional();

const recordSchema = z.object({
  member: z.string(),
  /** A digest of the member's files that the installer contains. */
  digest: z.string(),
  release: z.object({ etcd: optionalText, program: optionalText, node: optionalText, architecture: optionalText }),
});

/** The records, by the installer's path relative to DIR. */
export const installersSection = new StateSection('installers', z.record(z.string(), recordSchema));

/** Whether DIR still has the installer of a member that has not been removed. */
export async function hasInstallers(dirState: DirState): Promise<boolean> {
  const exists = (path: string): Promise<boolean> => pathExists(join(dirState.dir, path));
  for (const [path, { member }] of Object.entries((await installersSection.read(dirState)) ?? {}))
    if ((await exists(path)) && (await exists(memberFolder(member)))) return true;
  return false;
}
