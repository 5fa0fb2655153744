// The times at which this cluster was restored from a snapshot. They explain why a later backup can have a lower
// revision.

import * as z from 'zod';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

const maxRestores = 100;

const restoreSchema = z.object({
  /** In ms since 1970. */
  at: z.int(),
  /** The restored cluster's ID, in hexadecimal. A restore at the same addresses can keep the ID. */
  clusterId: z.string(),
});

export type PastRestore = z.infer<typeof restoreSchema>;

const section = new StateSection('restoreHistory', z.array(restoreSchema));

/** Returns the restores, the oldest first. */
export const readRestoreHistory = async (dirState: DirState): Promise<readonly PastRestore[]> =>
  (await section.read(dirState)) ?? [];

/** Call it after the old members have stopped, and before the restored ones start. */
export const recordRestoredCluster = (dirState: DirState, clusterId: string, now: Date): Promise<void> =>
  section.update(dirState, (history = []) => [...history, { at: now.getTime(), clusterId }].slice(-maxRestores));
