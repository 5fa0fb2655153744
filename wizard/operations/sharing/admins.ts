// Decides for whom the copies of DIR and the backups are encrypted while an edit of `admins` is pending. Adding a key
// gives access to everything, so it waits for a command that applies the plan. Removing a key is a revocation, so it
// does not wait.

import * as z from 'zod';
import { StateSection } from '../../dir/state.js';
import type { Plan } from '../../plan/plan.js';
import { lastDirCopySection } from './contents.js';

const appliedKeys = new StateSection('admins', z.array(z.string()));

/** Lets the plan's keys receive copies and backups from now on. */
export const recordAdmins = ({ admins }: Plan, dir: string): Promise<void> =>
  appliedKeys.write(
    dir,
    admins?.map(({ key }) => key),
  );

/** The plan's administrators, without those whose key has not been applied. */
export async function appliedAdmins({ admins = [] }: Plan, dir: string): Promise<NonNullable<Plan['admins']>> {
  if (admins.length === 0) return [];
  const recorded = await appliedKeys.read(dir);
  const last = await lastDirCopySection.read(dir);
  // The earliest releases recorded no keys at all. A colleague's older release records only the copy's recipients.
  if (recorded === undefined && last !== undefined && last.recipients === undefined) return admins;
  const known = new Set([...(recorded ?? []), ...(last?.recipients ?? [])]);
  return admins.filter(({ key }) => known.has(key));
}

/**
 * The plan from which to take the recipients of backups. If all its keys are new, they stay, because backups without a
 * recipient are not encrypted.
 */
export async function withAppliedAdmins(plan: Plan, dir: string): Promise<Plan> {
  const admins = await appliedAdmins(plan, dir);
  return admins.length === 0 ? plan : { ...plan, admins };
}
