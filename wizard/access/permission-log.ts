// Creates the history events that record changes to the permissions of roles.

import { currentUsername } from '#pki';
import { rootUserAndRole } from '../plan/plan.ts';
import type { AccessFacts } from './desired/facts.ts';
import { type NewAccessEvent, unknownAuthor } from './history/events.ts';
import { permissionEvent, unloggedPermissions } from './history/permissions.ts';
import { type AccessPhase, flattenPhases } from './steps.ts';
import type { UsersAndRoles } from './users-and-roles.ts';

/**
 * Returns the roles whose permissions these steps change. It returns none while the history is still empty, because all
 * roles are recorded when the history begins.
 */
function changedRoles({ log }: AccessFacts, phases: readonly AccessPhase[]): readonly string[] {
  if (log.users.size === 0) return [];
  const roles = flattenPhases(phases).flatMap((step) => ('user' in step ? [] : step.role));
  return [...new Set(roles)].filter((role) => role !== rootUserAndRole);
}

/**
 * Returns events for permissions that the history lacks, to be logged before the steps. A permission that was granted
 * directly in the store and is about to be revoked would otherwise leave no trace.
 */
export const permissionEventsBefore = (facts: AccessFacts, phases: readonly AccessPhase[]): NewAccessEvent[] =>
  changedRoles(facts, phases).flatMap((role) =>
    unloggedPermissions(facts.log, role, facts.store.roles.get(role), unknownAuthor),
  );

/**
 * Returns events with the new permissions of each role that the steps changed.
 * @param facts - The facts from before the steps.
 */
export const permissionEventsAfter = (
  facts: AccessFacts,
  phases: readonly AccessPhase[],
  after: UsersAndRoles,
): NewAccessEvent[] =>
  changedRoles(facts, phases).map((role) => permissionEvent(role, after.roles.get(role) ?? [], currentUsername()));
