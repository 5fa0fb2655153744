// What DIR knows about whether the cluster enforces permissions, without asking it.

import * as z from 'zod';
import { isFilesOnly, type Plan } from '../plan/plan.ts';
import { isAdopted } from './adoption.ts';
import type { DirState } from './dir-state.ts';
import { isRunRecorded, recordRun } from './has-run.ts';
import { StateSection } from './state.ts';

/** `installers`: the cluster has not been seen yet, but its installers start it with auth. */
const section = new StateSection('auth', z.enum(['enabled', 'disabled', 'installers']));

/** Whether the cluster has auth from its first start on. The included store has; etcd only if Quorate starts it. */
export async function startsWithAuth(plan: Plan, dirState: DirState): Promise<boolean> {
  const { engine, run } = plan.cluster;
  return !(await isAdopted(dirState)) && (engine === 'included' || (run !== 'statefulset' && !isFilesOnly(plan)));
}

/** Whether auth has ever been enabled. Without a record of auth, a cluster that has run counts, unless it is adopted. */
export async function hasHadAuth(plan: Plan, dirState: DirState): Promise<boolean> {
  if (await startsWithAuth(plan, dirState)) return true;
  const state = await section.read(dirState);
  return state === undefined ? !(await isAdopted(dirState)) && isRunRecorded(dirState) : state === 'enabled';
}

/** Whether auth is enabled, or will be when the cluster starts, unless someone has disabled it. */
export const expectsAuth = async (plan: Plan, dirState: DirState): Promise<boolean> =>
  (await hasHadAuth(plan, dirState)) || (await section.read(dirState)) === 'installers';

/** Records what the store has reported. A cluster that has had auth stays recorded as such. */
export async function recordAuth(plan: Plan, dirState: DirState, isEnabled: boolean): Promise<void> {
  if (await hasHadAuth(plan, dirState)) return;
  // `status` records this without DIR's lock, so it may have seen auth since the state was loaded.
  await section.update(dirState, (state) => (isEnabled || state === 'enabled' ? 'enabled' : 'disabled'));
}

export async function recordInstallersWithAuth(plan: Plan, dirState: DirState): Promise<void> {
  if (!(await hasHadAuth(plan, dirState)) && !(await isAdopted(dirState)))
    await section.update(dirState, (state) => state ?? 'installers');
}

export const forgetAuth = (dirState: DirState): Promise<void> => section.write(dirState, undefined);

/**
 * Records that a command saw the store run with auth. A cluster from installers needs no further command, so this may
 * be the only record. Errors are ignored, so that commands that only report still work in a read-only DIR.
 */
export const recordSighting = (plan: Plan, dirState: DirState): Promise<void> =>
  recordAuth(plan, dirState, true)
    .then(() => recordRun(plan, dirState))
    .catch(() => undefined);
