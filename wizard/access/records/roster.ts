import { join } from 'node:path';
import type * as z from 'zod';
import { authorityState, type Ledger, listSubfolders, pathExists, stateOf } from '#pki';
import { withDirLedger } from '../../dir/authority.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { kitFiles, kitsFolder, pkiFolder } from '../../dir/layout.ts';
import { type rosterSchema, rosterSection } from '../../dir/roster-section.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Plan, rootUserAndRole, usersOf } from '../../plan/plan.ts';

// The roster: DIR's list of current and former users. It is needed because the plan alone can't distinguish a removed
// user from one who never existed.

export type UserRoster = z.infer<typeof rosterSchema>;
export type RemovedUser = UserRoster['removed'][number];

export const plannedUsers = (plan: Plan): UserRoster['users'] =>
  usersOf(plan)
    .filter(({ name }) => name !== rootUserAndRole)
    .map(({ name, roles, password }) => ({ name, roles: [...roles], password }));

/**
 * Reads the roster from DIR's state file. Returns undefined if none was recorded.
 * @throws {@link WizardError} `files-refused` if the file is damaged.
 */
export const recordedRoster = (dirState: DirState): Promise<UserRoster | undefined> => rosterSection.read(dirState);

/**
 * Returns the recorded roster. If there is none, it is reconstructed from the plan, the client kits and the ledger.
 * @throws {@link WizardError} `files-refused` if the state file is damaged.
 */
export async function readRoster(plan: Plan, dirState: DirState, now: Date): Promise<UserRoster> {
  const { dir } = dirState;
  const recorded = await recordedRoster(dirState);
  if (recorded !== undefined) return recorded;
  const users = plannedUsers(plan);
  if ((await authorityState(join(dir, pkiFolder))).state !== 'whole') return { users, removed: [] };
  const planned = new Set(usersOf(plan).map(({ name }) => name));
  for (const name of await listSubfolders(join(dir, kitsFolder))) {
    const files = kitFiles(name);
    if (!planned.has(name) && (await pathExists(join(dir, files.certificate))))
      users.push({ name, roles: [], password: await pathExists(join(dir, files.password)) });
  }
  const removed = await withDirLedger({ dir }, (ledger) => removedInLedger(ledger, now));
  return { users, removed: removed.filter(({ name }) => !planned.has(name)) };
}

/** Users whose entries were deleted from the plan. They keep their access until the whole plan is applied. */
export async function usersMissingFromPlan(workspace: Workspace, now = workspace.now()): Promise<readonly string[]> {
  const { plan, dirState } = workspace;
  const planned = new Set(usersOf(plan).map(({ name }) => name));
  return (await readRoster(plan, dirState, now)).users.flatMap(({ name }) => (planned.has(name) ? [] : name));
}

/**
 * Finds removed users in the ledger. `quorate user remove` revokes all certificates of a name with the reason
 * `cessation-of-operation`, so these are the names with such a revocation and no valid certificate.
 */
function removedInLedger(ledger: Ledger, now: Date): RemovedUser[] {
  const times = new Map<string, string>();
  for (const { subject, revocation } of ledger.select({ now, states: ['revoked'], profiles: ['client'] }))
    if (revocation?.reason === 'cessation-of-operation' && revocation.at > (times.get(subject) ?? ''))
      times.set(subject, revocation.at);
  return [...times]
    .filter(([subject]) => [...ledger.select({ now, subject })].every((entry) => stateOf(entry, now) !== 'issued'))
    .map(([name, at]) => ({ name, at, roles: [], password: false, fromStore: true }));
}

/** Saves the roster. The caller must hold the lock of DIR. */
export const writeRoster = (dirState: DirState, roster: UserRoster): Promise<void> =>
  rosterSection.write(dirState, roster);
