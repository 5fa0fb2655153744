import { join } from 'node:path';
import * as z from 'zod';
import { isTaken } from '#pki';
import { restoredFolder } from './layout.js';
import { readStateFile, writeStateFile } from './state-file.js';

// What later commands need to know about `quorate snapshot restore`.

const shape = z.object({
  /** The highest revision at which a restored cluster has started. */
  revision: z.int(),
  /** Whether users and roles are still those of the snapshot. */
  accessPending: z.boolean(),
});

type RestoreRecord = z.infer<typeof shape>;

const recordPath = (dir: string): string => join(dir, 'last-restore.json');

const remedy = 'delete it, then compare users and roles with the plan: quorate access plan --prune';

export const readRestoreRecord = (dir: string): Promise<RestoreRecord | undefined> =>
  readStateFile(recordPath(dir), shape, remedy);

export const writeRestoreRecord = (dir: string, record: RestoreRecord): Promise<void> =>
  writeStateFile(recordPath(dir), record);

/** Whether members run on restored data whose access was not reconciled yet. Data that awaits `deploy --restore` does not count. */
export const hasRestoredAccess = async (dir: string): Promise<boolean> =>
  (await readRestoreRecord(dir))?.accessPending === true && !(await isTaken(join(dir, restoredFolder)));

export async function recordAccessReconciled(dir: string): Promise<void> {
  const record = await readRestoreRecord(dir);
  if (record !== undefined) await writeRestoreRecord(dir, { ...record, accessPending: false });
}
