import { join } from 'node:path';
import { isFolder } from '#pki';
import { kitFolder } from '../dir/layout.ts';
import type { Workspace } from '../members/workspace.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { type ApplyStep, applyArtifacts } from './apply.ts';
import { findUnissuedKits } from './withheld-kits.ts';

/**
 * Completes the kits that have waited for auth, if they no longer have to. A kit whose folder was moved away is not one
 * of them.
 * @param authIsOn - What the store has just reported.
 */
export async function writeWithheldKits(workspace: Workspace, authIsOn?: boolean): Promise<readonly ApplyStep[]> {
  const { plan, dir } = workspace;
  const waiting = await mapConcurrent(await findUnissuedKits(plan, dir), async (name) =>
    (await isFolder(join(dir, kitFolder(name)))) ? name : [],
  );
  const users = waiting.flat();
  return users.length === 0 ? [] : applyArtifacts(workspace, { scope: { users, authIsOn } });
}
