// Administrators' decisions on invitations and access requests, made in the browser or with a command.

import type { AccessHistory, NewAccessEvent } from '../../access/history/events.js';
import { WizardError } from '../../errors.js';
import { rootUserAndRole } from '../../plan/plan.js';
import { reconcileRequestedUsers } from './enforce.js';
import { type InvitationWithId, invitationDigest, maxCodeTries, PortalRecords } from './invitations.js';
import { checkNameIsFree } from './names.js';
import { type Revocations, timeAfterRemoval } from './revocations.js';
import { type EncryptedStore, storeCallOptions } from './sealed.js';

/** Where decisions are recorded. */
export interface DecisionContext {
  readonly store: EncryptedStore;
  readonly revocations: Revocations;
  readonly now: Date;
  readonly by: string;
  /** @returns the whole history */
  record(events: readonly NewAccessEvent[], at: Date): Promise<AccessHistory>;
}

/** Reapplies the decisions in the history to the invitations, since a restore may have undone them in the store. */
export function applyDecisions(
  invitations: readonly InvitationWithId[],
  history: AccessHistory,
): readonly InvitationWithId[] {
  const decisions = new Map<string, string>();
  for (const { kind, invitation } of history)
    if (invitation !== undefined && ['withdrawn', 'rejected', 'approved'].includes(kind))
      decisions.set(invitation, kind);
  return invitations.flatMap((each) => {
    const decision = decisions.get(invitationDigest(each.id));
    if (decision === undefined) return [each];
    if (decision !== 'approved') return [];
    // Only requests get their approval back: an invitation may now have a different public key than the approved one.
    return each.request !== undefined && each.state === 'waiting' ? [{ ...each, state: 'approved' as const }] : [each];
  });
}

export const isPending = ({ state, ends, tries }: InvitationWithId, now: Date): boolean =>
  state !== 'joined' && (state !== 'open' || tries < maxCodeTries) && Date.parse(ends) > now.getTime();

export const isAwaitingApproval = (invitation: InvitationWithId, now: Date): boolean =>
  invitation.state === 'waiting' && isPending(invitation, now);

/** A request is recorded in the history only once it is decided, so that anonymous clients can't flood it. */
const requestEvent = (
  { id, name }: InvitationWithId,
  { role, reason }: { role: string; reason: string },
): NewAccessEvent => ({
  id: `request-${invitationDigest(id)}`,
  kind: 'requested',
  user: name,
  by: name,
  role,
  reason,
});

/**
 * Approves the key that was shown. For a request it also creates the user.
 * @param terms of a request: the roles that may be requested now, another role than the requested one, and the end of the grant
 * @throws WizardError `answer-refused`
 */
export async function approveInvitation(
  desk: DecisionContext,
  invitation: InvitationWithId,
  terms: {
    readonly offered: readonly string[];
    readonly role?: string | undefined;
    readonly until?: string | undefined;
  },
): Promise<void> {
  const { store, revocations, now, by } = desk;
  const { id, name: user, key, request } = invitation;
  const records = new PortalRecords(store);
  const event = { kind: 'approved', user, by, invitation: invitationDigest(id) } as const;
  if (request === undefined) {
    await records.approve(id, key);
    await desk.record([event], now);
    return;
  }
  const { role = request.role, until } = terms;
  if (terms.role === undefined && !terms.offered.includes(role))
    throw new WizardError('answer-refused', `the role ${role} can't be requested any more`, {
      hint: 'reject this request',
    });
  await checkNameIsFree(store, user).catch((cause: unknown) => {
    if (!(cause instanceof WizardError)) throw cause;
    throw new WizardError('answer-refused', String(cause.details.reason), { hint: 'reject this request', cause });
  });
  if (role !== rootUserAndRole && !(await store.client.auth.roleList(storeCallOptions)).includes(role))
    throw new WizardError('answer-refused', `the store has no role ${role}`, {
      hint: 'quorate role list shows the roles',
    });
  const granted = { kind: 'granted', user, role, until, by, source: 'request', reason: request.reason } as const;
  // Record the approval first, so that an interrupted one can be completed from the history.
  const history = await desk.record(
    [requestEvent(invitation, request), { ...event, role }, granted],
    new Date(timeAfterRemoval(user, revocations, now)),
  );
  await reconcileRequestedUsers(store, history, revocations, now);
  await records.approve(id, key);
}

/** Withdraws an invitation, or rejects what waits for approval. */
export async function withdrawInvitation(
  desk: DecisionContext,
  invitation: InvitationWithId,
  reason?: string,
): Promise<void> {
  const { id, name: user, state, request } = invitation;
  const kind = state === 'waiting' ? 'rejected' : 'withdrawn';
  const asked = request === undefined ? [] : [requestEvent(invitation, request)];
  await desk.record(
    [...asked, { kind, user, by: desk.by, role: request?.role, invitation: invitationDigest(id), reason }],
    desk.now,
  );
  await new PortalRecords(desk.store).withdraw(id);
}
