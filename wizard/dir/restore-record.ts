import { join } from 'node:path';
import * as z from 'zod';
import { pathExists } from '#pki';
import { restoredFolder } from './layout.js';
import { StateSection } from './state.js';

// What later commands need to know after the store's data was rolled back, by a restore or by a recovery from a member
// that lagged.

const shape = z.object({
  /** The highest revision at which a restored cluster has started. */
  revision: z.int(),
  /** Whether users and roles are still those of the snapshot. */
  accessPending: z.boolean(),
  /** The revision of the data that was restored last. */
  restoredRevision: z.int().exactOptional(),
  /** Whether Kubernetes may have seen later revisions than the survivor of a recovery has. */
  revisionPending: z.boolean().exactOptional(),
});

type RestoreRecord = z.infer<typeof shape>;

const section = new StateSection('lastRestore', shape);

export const readRestoreRecord = (dir: string): Promise<RestoreRecord | undefined> => section.read(dir);

export const writeRestoreRecord = (dir: string, record: RestoreRecord | undefined): Promise<void> =>
  section.write(dir, record);

/**
 * Whether members run on restored data to which the plan's users and roles have not been applied yet. Data that awaits
 * `deploy --restore` does not count.
 */
export const hasRestoredAccess = async (dir: string): Promise<boolean> =>
  (await readRestoreRecord(dir))?.accessPending === true && !(await pathExists(join(dir, restoredFolder)));

export const recordAccessReconciled = (dir: string): Promise<void> =>
  section.update(dir, (record) => record && { ...record, accessPending: false });

/** Call it before a recovery continues from a member that may lack the last changes. */
export const recordRollback = (dir: string, revisionPending: boolean): Promise<void> =>
  section.update(dir, (record) => ({ revision: record?.revision ?? 0, accessPending: true, revisionPending }));

export const recordRevisionSettled = (dir: string): Promise<void> =>
  section.update(dir, (record) => (record?.revisionPending === true ? { ...record, revisionPending: false } : record));
