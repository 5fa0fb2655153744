import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { reconcileRoles } from '../../access/reconcile.js';
import { readPortalFile } from '../../artifacts/portal.js';
import { type Plan, rootUserAndRole } from '../../plan/plan.js';
import { changeRoles, type PortalUser, rolesOfGroups } from '../../portal/records/people.js';
import { type EncryptedStore, storeCallOptions } from '../../portal/records/sealed.js';
import { withPortalRecords } from '../../portal/records/synchronize.js';
import { portalFolder } from '../../workspace/layout.js';

export interface GroupRoleSyncResult {
  /** Signed-in users whose roles were changed. */
  readonly changed: readonly { readonly name: string; readonly roles: readonly string[] }[];
  /** Signed-in users whose groups are not recorded: they lose only roles that no group gives. */
  readonly uncertain: readonly string[];
  /** Whether the plan has changes to `portal.signIn` that were not applied. */
  readonly unapplied: boolean;
}

export const emptyGroupRoleSync: GroupRoleSyncResult = { changed: [], uncertain: [], unapplied: false };

/** Gives signed-in users the roles that their groups have in the applied `portal.signIn.roles`, without waiting for a renewal. */
export async function applyGroupRoles(
  plan: Plan,
  dir: string,
  people: readonly PortalUser[],
): Promise<GroupRoleSyncResult> {
  if (people.length === 0) return emptyGroupRoleSync;
  const { signIn } = await readPortalFile(join(dir, portalFolder(plan.portal?.member)));
  const settings = signIn ?? { roles: {} };
  const offered = new Set(Object.values(settings.roles).flat());
  const rolesOf = ({ name, groups, roles }: PortalUser): string[] =>
    groups === undefined && !signIn?.blocked?.includes(name)
      ? roles.filter((role) => offered.has(role))
      : rolesOfGroups(name, groups ?? [], settings);
  const outdated = people.filter((person) => !isDeepStrictEqual(person.roles, rolesOf(person)));
  const changed: GroupRoleSyncResult['changed'][number][] = [];
  if (outdated.length > 0)
    await withPortalRecords(plan, dir, async (_records, store) => {
      for (const person of outdated) {
        const roles = await setRoles(store, person.name, rolesOf(person));
        if (!isDeepStrictEqual(roles, person.roles)) changed.push({ name: person.name, roles });
      }
    });
  return {
    changed,
    uncertain: people.filter(({ groups }) => groups === undefined).map(({ name }) => name),
    unapplied: !isDeepStrictEqual(
      [signIn?.roles, signIn?.blocked],
      [plan.portal?.signIn?.roles, plan.portal?.signIn?.blocked],
    ),
  };
}

/** A role that the store lacks is granted by a later call, after `quorate access apply`. @returns the roles that the user has now */
async function setRoles(store: EncryptedStore, name: string, wanted: readonly string[]): Promise<readonly string[]> {
  const { auth } = store.client;
  const existing = new Set([rootUserAndRole, ...(await auth.roleList(storeCallOptions))]);
  const roles = wanted.filter((role) => existing.has(role));
  await reconcileRoles(auth, name, () => roles);
  await changeRoles(store, name, roles);
  return roles;
}
