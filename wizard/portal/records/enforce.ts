// Enforces the history in the store for access outside the plan: grants expire, and approved requests survive a
// restore. The portal does this continuously, and DIR whenever it reconciles users.

import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import type { EtcdClient } from '#cluster';
import type { AccessHistory, NewAccessEvent } from '../../access/history/events.js';
import { approvedUsers, grantsFromHistory, groupByUser, isOverdue } from '../../access/history/grants.js';
import { reconcileRoles } from '../../access/reconcile.js';
import { rootUserAndRole } from '../../plan/plan.js';
import { isFromAccessRequest, listPortalUsers, requestIssuer, savePortalUser } from './people.js';
import { predatesRemoval, type Revocations } from './revocations.js';
import { type EncryptedStore, storeCallOptions } from './sealed.js';

/** Revokes the roles whose end date has passed. @returns the events to record */
export async function expireGrants(
  { auth }: EtcdClient,
  history: AccessHistory,
  now: Date,
): Promise<readonly NewAccessEvent[]> {
  const events: NewAccessEvent[] = [];
  for (const { user, role, from, until } of grantsFromHistory(history).filter((grant) => isOverdue(grant, now))) {
    await reconcileRoles(auth, user, (held) => held.filter((each) => each !== role));
    const id = hash('sha256', JSON.stringify([user, role, from]), 'base64url').slice(0, 16);
    events.push({ id, kind: 'expired', user, role, until, by: 'end date' });
  }
  return events;
}

/**
 * Gives users whose request was approved the roles that the history has. One whose record agrees with the history is left alone, so
 * a change made directly in the store stays.
 * @returns the names of those who were changed
 */
export async function reconcileRequestedUsers(
  store: EncryptedStore,
  history: AccessHistory,
  revocations: Revocations,
  now: Date,
): Promise<readonly string[]> {
  const approvals = [...approvedUsers(history).values()].filter(
    ({ user, at }) => !predatesRemoval({ name: user, at }, revocations),
  );
  if (approvals.length === 0) return [];
  const { auth } = store.client;
  const people = new Map((await listPortalUsers(store)).map((person) => [person.name, person]));
  const existing = new Set([rootUserAndRole, ...(await auth.roleList(storeCallOptions))]);
  const grantsByUser = groupByUser(grantsFromHistory(history));
  const changed: string[] = [];
  for (const { user: name, id: subject, at } of approvals) {
    const grants = grantsByUser.get(name) ?? [];
    const open = grants.filter((grant) => grant.to === undefined && !isOverdue(grant, now) && existing.has(grant.role));
    const roles = open.flatMap(({ role, source }) => (source === 'request' ? [role] : [])).sort();
    const person = people.get(name);
    if (person !== undefined && !isFromAccessRequest(person) && person.at > at) continue;
    if (person?.subject === subject && isDeepStrictEqual(person.roles, roles)) continue;
    const hasEnded = (role: string): boolean =>
      grants.some((grant) => grant.role === role) && !open.some((grant) => grant.role === role);
    const choose = (held: readonly string[]) => [...new Set([...held.filter((role) => !hasEnded(role)), ...roles])];
    await reconcileRoles(auth, name, choose, { create: true });
    // Last, because it marks the change as complete.
    await savePortalUser(store, { name, issuer: requestIssuer, subject, roles, at });
    changed.push(name);
  }
  return changed;
}
