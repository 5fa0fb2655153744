// A user name has one owner: the plan, single sign-on or an approved request. Two owners would share one user's roles.

import { activeGrants } from '../../access/history/grants.ts';
import { approvedUsers } from '../../access/history/log.ts';
import { isFromAccessRequest } from '../../access/records/people.ts';
import { predatesRemoval } from '../../access/records/revocations.ts';
import { recordedRoster } from '../../access/records/roster.ts';
import { type PortalView, synchronizePortal } from '../../access/records/synchronize.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { confusableSkeleton } from '../../plan/look-alikes.ts';
import { type Plan, rootUserAndRole, usersOf } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';

type Owner = 'sign-in' | 'request';

/**
 * Maps each user name outside the plan to its owner. It also uses the history and the portal's certificates, because
 * the store may be down or restored from a backup.
 */
export function ownersOutsidePlan(plan: Plan, view: PortalView): ReadonlyMap<string, Owner> {
  const { store, history, renewable, revocations } = view;
  const signedIn = [
    ...(store?.people ?? []).filter((person) => !isFromAccessRequest(person)),
    ...renewable.filter(({ account }) => account !== undefined),
    ...activeGrants(history).flatMap(({ user, from, source }) =>
      source === 'sign-in' ? { name: user, at: from } : [],
    ),
  ];
  const approved = [...approvedUsers(history)].map(([name, { at }]) => ({ name, at }));
  const planned = new Set(usersOf(plan).map(({ name }) => name));
  const owned = (users: typeof approved, owner: Owner) =>
    users
      .filter((user) => !planned.has(user.name) && !predatesRemoval(user, revocations))
      .map(({ name }) => [name, owner] as const);
  return new Map([...owned(signedIn, 'sign-in'), ...owned(approved, 'request')]);
}

export function nameOwnedError(name: string, owner: Owner): WizardError {
  const [user, remedy] =
    owner === 'sign-in'
      ? ['a user of single sign-on', `For another device, ${name} signs in at the portal again`]
      : [
          'a user whose access request was approved',
          `For another device: ${command('invite', name)}; for another role: ${command('user grant', name, 'ROLE')}`,
        ];
  return new WizardError('answer-refused', `the name ${name} belongs to ${user}`, {
    hint: `for another person, choose another name. ${remedy}`,
  });
}

/**
 * Extends the plan's rule against confusable names to users outside the plan. It throws `answer-refused` if a new name
 * looks like the name of such a user.
 */
export function refuseLookAlikes(plan: Plan, names: readonly string[], owners: ReadonlyMap<string, Owner>): void {
  const existing = new Set([...owners.keys(), ...plan.access.users.map(({ name }) => name)]);
  const bySkeleton = new Map([...owners.keys()].map((name) => [confusableSkeleton(name), name]));
  for (const name of names.filter((each) => !existing.has(each))) {
    const other = bySkeleton.get(confusableSkeleton(name));
    if (other !== undefined)
      throw new WizardError('answer-refused', `the name ${name} looks like that of the user ${other}`, {
        hint: `for another person, choose another name; for the same one, write ${other}`,
      });
  }
}

/**
 * Refuses new users in the plan whose names belong to users of the portal. Such an entry may have been added by hand,
 * or may have come back with an older plan.
 */
export async function refuseTakenNames(plan: Plan, dirState: DirState, now: Date): Promise<void> {
  const roster = await recordedRoster(dirState);
  const known = new Set(roster?.users.map(({ name }) => name));
  const added = plan.access.users.filter(({ name }) => !known.has(name) && name !== rootUserAndRole);
  if (roster === undefined || added.length === 0) return;
  const before = {
    ...plan,
    access: { ...plan.access, users: plan.access.users.filter(({ name }) => known.has(name)) },
  };
  const owners = ownersOutsidePlan(before, await synchronizePortal(before, dirState, now));
  refuseLookAlikes(
    before,
    added.map(({ name }) => name),
    owners,
  );
  const names = added.flatMap(({ name }) => (owners.has(name) ? [name] : [])).join(', ');
  if (names === '') return;
  throw new WizardError('plan-refused', `the plan has new users whose names belong to users of the portal: ${names}`, {
    hint: `use the current plan, or delete or rename these entries; to move a user into the plan, first run ${command('user remove NAME')} without the entry`,
  });
}
