// DIR/restored: the data that a restore has created for each member, until all of them have it.

import { cp, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ensureFolder, listSubfolders, pathExists } from '#pki';
import { replacingDataMarker, restoredFolder, runFolder } from './layout.ts';

/**
 * Records that the members' data is being replaced. From then on, members with old and with restored data must not be
 * started together.
 */
export const markReplacingData = (dir: string): Promise<void> => writeFile(join(dir, replacingDataMarker), '');

export const isReplacingData = (dir: string): Promise<boolean> => pathExists(join(dir, replacingDataMarker));

/** Deletes atomically, so that partial data is never mistaken for complete data. */
export async function deleteRestoredData(dir: string): Promise<void> {
  if (!(await pathExists(join(dir, restoredFolder)))) return;
  const used = join(dir, runFolder, 'restored-data');
  await ensureFolder(join(dir, runFolder));
  await rm(used, { recursive: true, force: true });
  await rename(join(dir, restoredFolder), used);
  await rm(used, { recursive: true });
}

/** Copies one member's restored data to `folder`. Any member will do, because all have the same keys. */
export async function copyStagedData(dir: string, folder: string): Promise<void> {
  const [member = ''] = (await listSubfolders(join(dir, restoredFolder))).filter((name) => !name.startsWith('.'));
  await cp(join(dir, restoredFolder, member), folder, { recursive: true });
}

/** Replaces DIR/restored with what `create` writes into a new folder. The marker of an unfinished restore is kept. */
export async function stageData<Result>(dir: string, create: (folder: string) => Promise<Result>): Promise<Result> {
  const next = join(dir, runFolder, 'staging');
  await rm(next, { recursive: true, force: true });
  await ensureFolder(join(next, restoredFolder));
  try {
    const result = await create(join(next, restoredFolder));
    if (await isReplacingData(dir)) await markReplacingData(next);
    if (await pathExists(join(dir, restoredFolder))) await rename(join(dir, restoredFolder), join(next, 'previous'));
    await rename(join(next, restoredFolder), join(dir, restoredFolder));
    return result;
  } finally {
    await rm(next, { recursive: true, force: true });
  }
}
