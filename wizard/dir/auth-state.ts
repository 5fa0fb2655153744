// What DIR knows about whether the cluster enforces permissions, without asking it.

import * as z from 'zod';
import { isFilesOnly, type Plan } from '../plan/plan.ts';
import { isAdopted } from './adoption.ts';
import { isRunRecorded, recordRun } from './has-run.ts';
import { StateSection } from './state.ts';

/** `installers`: the cluster has not been seen yet, but its installers start it with auth. */
const section = new StateSection('auth', z.enum(['enabled', 'disabled', 'installers']));

/** Whether the cluster has auth from its first start on. The included store has; etcd only if Quorate starts it. */
export async function startsWithAuth(plan: Plan, dir: string): Promise<boolean> {
  const { engine, run } = plan.cluster;
  return !(await isAdopted(dir)) && (engine === 'included' || (run !== 'statefulset' && !isFilesOnly(plan)));
}

/** Whether auth has ever been enabled. Without a record of auth, a cluster that has run counts, unless it is adopted. */
export async function hasHadAuth(plan: Plan, dir: string): Promise<boolean> {
  if (await startsWithAuth(plan, dir)) return true;
  const state = await section.read(dir);
  return state === undefined ? !(await isAdopted(dir)) && isRunRecorded(dir) : state === 'enabled';
}

/** Whether auth is enabled, or will be when the cluster starts, unless someone has disabled it. */
export const expectsAuth = async (plan: Plan, dir: string): Promise<boolean> =>
  (await hasHadAuth(plan, dir)) || (await section.read(dir)) === 'installers';

/** Records what the store has reported. A cluster that has had auth stays recorded as such. */
export async function recordAuth(plan: Plan, dir: string, isEnabled: boolean): Promise<void> {
  if (!(await hasHadAuth(plan, dir))) await section.write(dir, isEnabled ? 'enabled' : 'disabled');
}

export async function recordInstallersWithAuth(plan: Plan, dir: string): Promise<void> {
  if (!(await hasHadAuth(plan, dir)) && !(await isAdopted(dir)))
    await section.update(dir, (state) => state ?? 'installers');
}

export const forgetAuth = (dir: string): Promise<void> => section.write(dir, undefined);

/**
 * Records that a command saw the store run with auth. A cluster from installers needs no further command, so this may
 * be the only record. Errors are ignored, so that commands that only report still work in a read-only DIR.
 */
export const recordSighting = (plan: Plan, dir: string): Promise<void> =>
  recordAuth(plan, dir, true)
    .then(() => recordRun(plan, dir))
    .catch(() => undefined);
