import { join } from 'node:path';
import { ClusterError, within } from '#cluster';
import { isTaken } from '#pki';
import type { Plan } from '../plan/plan.js';
import { asRoot } from '../store/client.js';
import { accepts } from '../store/health.js';
import { adminFiles } from '../workspace/admin-files.js';
import { readAccess } from './live.js';
import { differingPasswords, type PasswordDifference, withPasswords } from './passwords.js';
import type { AccessChange } from './plan-access.js';
import { planAccess } from './plan-access.js';
import type { UsersAndRoles } from './users-and-roles.js';

const connectTimeoutMs = 1_000;
const readTimeoutMs = 5_000;

/** Users and roles of a running cluster, or why they are unknown. */
export type Live =
  | { readonly access: UsersAndRoles; readonly authIsOn: boolean; readonly passwords: readonly PasswordDifference[] }
  | { readonly unknown: string };

/** How users and roles of the running cluster differ from the plan, or why that is unknown. */
export type Drift =
  | { readonly changes: readonly AccessChange[]; readonly authIsOn: boolean }
  | { readonly unknown: string };

/** Returns undefined before root has a certificate. */
export async function accessDrift(plan: Plan, dir: string, signal: AbortSignal): Promise<Drift | undefined> {
  if (!(await isTaken(join(dir, (await adminFiles(dir)).certificate)))) return undefined;
  return driftOf(plan, await liveAccess(plan, dir, signal, plan.access.users));
}

export function driftOf(plan: Plan, live: Live): Drift {
  if ('unknown' in live) return live;
  const { changes } = planAccess(live.access, plan.access, false, undefined);
  return { authIsOn: live.authIsOn, changes: withPasswords(changes, live.passwords) };
}

/**
 * Reads users and roles of the running cluster.
 * @param asked the users whose passwords are compared, which takes up to 0.1 s for each
 * @throws WizardError `files-refused`
 */
export async function liveAccess(
  plan: Plan,
  dir: string,
  signal: AbortSignal,
  asked: Plan['access']['users'] = [],
): Promise<Live> {
  // The etcd client would wait for members that are starting.
  const reachable = await Promise.all(plan.members.map((member) => accepts(member, connectTimeoutMs)));
  if (!reachable.includes(true)) return { unknown: 'no member is reachable' };
  try {
    return await asRoot(plan, dir, async (client) => {
      const [{ enabled }, access] = await within(readTimeoutMs, signal, (late) =>
        Promise.all([client.auth.status({ signal: late }), readAccess(client, late)]),
      );
      const passwords = await differingPasswords(client.auth, asked, dir, signal);
      return { authIsOn: enabled, access, passwords };
    });
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof ClusterError)) throw error;
    return { unknown: error.message };
  }
}

export const isDrifted = (drift: Drift | undefined): boolean =>
  drift !== undefined &&
  !('unknown' in drift) &&
  (!drift.authIsOn || drift.changes.some(({ action }) => action !== 'keep'));
