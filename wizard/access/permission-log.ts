// Records in the history what roles allow.

import { currentUsername } from '#pki';
import { rootUserAndRole } from '../plan/plan.js';
import type { AccessFacts } from './desired/facts.js';
import { type NewAccessEvent, unknownAuthor } from './history/events.js';
import { permissionEvent, unloggedPermissions } from './history/permissions.js';
import { type AccessPhase, flattenPhases } from './steps.js';
import type { UsersAndRoles } from './users-and-roles.js';

/** The roles whose permissions these steps change. None before the history has begun, which records all roles. */
function changedRoles({ log }: AccessFacts, phases: readonly AccessPhase[]): readonly string[] {
  if (log.users.size === 0) return [];
  const roles = flattenPhases(phases).flatMap((step) => ('user' in step ? [] : step.role));
  return [...new Set(roles)].filter((role) => role !== rootUserAndRole);
}

/** Permissions that were granted directly, and are about to be revoked, would otherwise leave no trace. */
export const permissionEventsBefore = (facts: AccessFacts, phases: readonly AccessPhase[]): NewAccessEvent[] =>
  changedRoles(facts, phases).flatMap((role) =>
    unloggedPermissions(facts.log, role, facts.store.roles.get(role), unknownAuthor),
  );

/** @param facts before the steps */
export const permissionEventsAfter = (
  facts: AccessFacts,
  phases: readonly AccessPhase[],
  after: UsersAndRoles,
): NewAccessEvent[] =>
  changedRoles(facts, phases).map((role) => permissionEvent(role, after.roles.get(role) ?? [], currentUsername()));
