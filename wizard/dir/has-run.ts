// Records that a files-only cluster or a StatefulSet has run. Quorate does not start its members, so nothing else distinguishes an
// outage from a cluster that is not installed yet.

import * as z from 'zod';
import { isFilesOnly, type Plan } from '../plan/plan.ts';
import { StateSection } from './state.ts';

const section = new StateSection('hasRun', z.boolean());

export const isRunRecorded = async (dir: string): Promise<boolean> => (await section.read(dir)) === true;

/** Call it once the plan's users have been written to the store. */
export async function recordRun(plan: Plan, dir: string): Promise<void> {
  if (isFilesOnly(plan) || plan.cluster.run === 'statefulset') await section.write(dir, true);
}

export const forgetRun = (dir: string): Promise<void> => section.write(dir, undefined);
