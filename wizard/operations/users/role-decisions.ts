// What `role add`, `role grant`, `role revoke` and `role remove` change, or why they are refused. Pure.

import { arePermissionsEqual, type Permission, toEffectivePermissions } from '../../members/client/permissions.ts';
import { type Role, rootUserAndRole } from '../../plan/plan.ts';
import type { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { pluralize, quoteIfNeeded } from '../../util/format.ts';
import { AccessDecision } from './decision.ts';
import { conflictHint, describePermissions, findConflicts, rightsIn } from './prefixes.ts';
import { invalidAnswerError, requireRole } from './refusals.ts';
import { type AccessState, holdersOf, isPlanEnough, requireStore } from './state.ts';

const maxHoldersShown = 10;

const describeHolders = (holders: readonly string[], role: string): string =>
  `${pluralize(holders.length, 'user has', 'users have')} the role ${quoteIfNeeded(role)}: ${holders.slice(0, maxHoldersShown).map(quoteIfNeeded).join(', ')}`;

const givenByPortal = (name: string): WizardError =>
  invalidAnswerError(
    `the portal gives the role ${quoteIfNeeded(name)}`,
    `first delete it from portal.requests and portal.signIn in the plan, and run ${command('apply')}`,
  );

/**
 * Decides the changes for `role add`. It refuses a role that users hold in the store with other permissions, because
 * adding it would change what they may do.
 */
export function decideRoleAddition(state: AccessState, role: Role): AccessDecision {
  const { name, permissions } = role;
  const decision = new AccessDecision(state);
  const differs = (other: readonly Permission[] | undefined): boolean =>
    other !== undefined &&
    name !== rootUserAndRole &&
    !arePermissionsEqual(toEffectivePermissions(other), rightsIn(permissions));
  if (differs(state.facts.plan?.roles.get(name)))
    throw invalidAnswerError(
      `the plan already has the role ${quoteIfNeeded(name)}, with other permissions`,
      `${command('role grant')} and ${command('role revoke')} change them`,
    );
  const holders = decision.role(name) === undefined ? holdersOf(state.facts, name) : [];
  if (holders.length > 0 && differs(state.facts.store.roles.get(name)))
    throw invalidAnswerError(
      `the store already has this role with other permissions, and ${describeHolders(holders, name)}`,
      `choose another name, or add the role with the permissions that ${command('role list')} shows`,
    );
  decision.allow([], permissions);
  decision.createRole(role);
  return decision;
}

/** Decides the changes for `role grant`. A role that the store lacks is created with all its planned permissions. */
export function decideRoleWidening(state: AccessState, { name, permissions }: Role): AccessDecision {
  requireRole(state.plan, name);
  const decision = new AccessDecision(state);
  decision.allow(state.facts.store.roles.has(name) ? [] : [name], permissions);
  decision.widenRole(name, permissions);
  return decision;
}

/**
 * Checks that the role exists. It need not be in the plan, because any role in the store can be narrowed or removed.
 */
function requireKnownRole({ plan, facts }: AccessState, name: string): void {
  if (!facts.store.roles.has(name) || name === rootUserAndRole) requireRole(plan, name);
}

export function decideRoleNarrowing(state: AccessState, { name, permissions }: Role): AccessDecision {
  requireKnownRole(state, name);
  const decision = new AccessDecision(state);
  const conflicts = findConflicts(decision.permissionsInEffect(name), permissions);
  if (conflicts.length > 0)
    throw invalidAnswerError(
      `the role ${quoteIfNeeded(name)} would still have ${describePermissions(conflicts)}`,
      conflictHint(conflicts),
    );
  decision.narrowRole(name, permissions);
  return decision;
}

export function decideRoleRemoval(state: AccessState, name: string): AccessDecision {
  const { plan, facts } = state;
  if (!isPlanEnough(state, { endsAccess: true })) requireStore(state);
  requireKnownRole(state, name);
  const planned = plan.access.users.filter(({ roles }) => roles.includes(name)).map((user) => user.name);
  const holders = [...new Set([...planned, ...holdersOf(facts, name)])];
  const ofGroups = Object.values(plan.portal?.signIn?.roles ?? {}).flat();
  if (ofGroups.includes(name)) throw givenByPortal(name);
  if (holders.length > 0)
    throw invalidAnswerError(describeHolders(holders, name), `first, for each: ${command('user revoke NAME', name)}`);
  if (plan.portal?.requests?.roles.includes(name)) throw givenByPortal(name);
  const decision = new AccessDecision(state);
  decision.deleteRole(name);
  return decision;
}
