// Records that a files-only cluster or a StatefulSet has run. Quorate does not start its members, so nothing else distinguishes an
// outage from a cluster that is not installed yet.

import * as z from 'zod';
import { isFilesOnly, type Plan } from '../plan/plan.ts';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

const section = new StateSection('hasRun', z.boolean());

export const isRunRecorded = async (dirState: DirState): Promise<boolean> => (await section.read(dirState)) === true;

/** Call it once the plan's users have been written to the store. */
export async function recordRun(plan: Plan, dirState: DirState): Promise<void> {
  if (isFilesOnly(plan) || plan.cluster.run === 'statefulset') await section.write(dirState, true);
}

export const forgetRun = (dirState: DirState): Promise<void> => section.write(dirState, undefined);
