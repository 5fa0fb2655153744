// Quorate does not start the members of a files-only cluster, so only this record tells an outage from a new cluster.

import * as z from 'zod';
import { isFilesOnly, type Plan } from '../plan/plan.js';
import { StateSection } from './state.js';

const section = new StateSection('hasRun', z.boolean());

export const isRunRecorded = async (dir: string): Promise<boolean> => (await section.read(dir)) === true;

/** Call it when the store has got its users. */
export async function recordRun(plan: Plan, dir: string): Promise<void> {
  if (isFilesOnly(plan)) await section.write(dir, true);
}

export const forgetRun = (dir: string): Promise<void> => section.write(dir, undefined);

/**
 * Records that a command saw the store run with auth. The included store needs no `bootstrap`, so this may be the only
 * record. A DIR that can't be written stays usable for commands that only report.
 */
export const recordSighting = (plan: Plan, dir: string): Promise<void> => recordRun(plan, dir).catch(() => undefined);
