import * as z from 'zod';
import { WizardError } from '../util/errors/errors.ts';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

// What later commands need to know after the store's data was rolled back, by a restore or by a recovery from a member
// that lagged.

const shape = z.object({
  /** The highest revision at which a restored cluster has started. */
  revision: z.int(),
  /** The revision of the data that was restored last. */
  restoredRevision: z.int().exactOptional(),
  /** When that data was restored. */
  at: z.string().exactOptional(),
  /** The snapshot of the data that the last restore has replaced, relative to DIR. */
  replaced: z.string().exactOptional(),
  /** Whether the survivor of a recovery runs on its own data, whose revision and access may lag. */
  revisionPending: z.boolean().exactOptional(),
});

export type RestoreRecord = z.infer<typeof shape>;

const section = new StateSection('lastRestore', shape);

export const readRestoreRecord = (dirState: DirState): Promise<RestoreRecord | undefined> => section.read(dirState);

export const writeRestoreRecord = (dirState: DirState, record: RestoreRecord | undefined): Promise<void> =>
  section.write(dirState, record);

/** Call it before a recovery continues from a member that may lack the last changes. */
export const recordRollback = (dirState: DirState): Promise<void> =>
  section.update(dirState, (record) => ({ revision: record?.revision ?? 0, revisionPending: true }));

/**
 * Call it before a member starts on its own data. The survivor of a recovery alone is a majority, and may lack the
 * last revocations until its data is replaced.
 */
export async function refuseUnsettledSurvivor(dirState: DirState): Promise<void> {
  if ((await readRestoreRecord(dirState))?.revisionPending === true)
    throw new WizardError(
      'member-failed',
      'a recovery was interrupted, so a member may still have access that has ended',
      {
        hint: [{ command: ['recover'] }],
      },
    );
}

export const recordRevisionSettled = (dirState: DirState): Promise<void> =>
  section.update(dirState, (record) =>
    record?.revisionPending === true ? { ...record, revisionPending: false } : record,
  );
