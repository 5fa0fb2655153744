// The guard that limits a command's effect to its arguments, whatever else the plan says. Pure.

import { effectiveRolePermissions, effectiveUserPermissions } from '../../access/users-and-roles.ts';
import {
  coversPermissions,
  type EffectivePermissions,
  type Permission,
  toEffectivePermissions,
  unionPermissions,
} from '../../members/client/permissions.ts';
import { rootUserAndRole } from '../../plan/plan.ts';
import type { AccessDecision } from './decision.ts';
import { rightsIn } from './prefixes.ts';
import { holdersOf } from './state.ts';

/**
 * Removes from the decision every permission and grant that would give a user access beyond `decision.allowed`. Access
 * that a user already has may move to another role. The plan can grant more than the store does after a change with
 * etcdctl, a restore or an interrupted command, or in a DIR without a record. That difference is left to an apply.
 */
export function dropUnstatedAccess(decision: AccessDecision): void {
  const { state, allowed, storedRoles, granted, events } = decision;
  const { facts, unreachable } = state;
  if (unreachable !== undefined) return;
  const stated = rightsIn(allowed.permissions);
  const addsNothing = (present: EffectivePermissions, permissions: readonly Permission[]): boolean =>
    coversPermissions(unionPermissions(present, stated), toEffectivePermissions(permissions));
  const mayHave = (user: string, permissions: readonly Permission[]): boolean =>
    addsNothing(effectiveUserPermissions(facts.store, user), permissions);

  for (const [role, permissions] of storedRoles) {
    if (permissions === undefined || allowed.roles.has(role)) continue;
    const recipients = [...granted].flatMap(([user, roles]) => (roles.includes(role) ? user : []));
    const holders = [...holdersOf(facts, role), ...recipients];
    const isAllowed = (permission: Permission): boolean =>
      addsNothing(effectiveRolePermissions(facts.store, role), [permission]) ||
      (holders.length > 0 && holders.every((user) => mayHave(user, [permission])));
    storedRoles.set(role, permissions.filter(isAllowed));
  }

  const mayGet = (user: string, role: string): boolean =>
    allowed.roles.has(role) || (role !== rootUserAndRole && mayHave(user, decision.permissionsInEffect(role)));
  for (const [user, roles] of granted)
    granted.set(
      user,
      roles.filter((role) => mayGet(user, role)),
    );
  const kept = events.filter(({ kind, user, role = '' }) => kind !== 'granted' || mayGet(user, role));
  events.splice(0, events.length, ...kept);
}
