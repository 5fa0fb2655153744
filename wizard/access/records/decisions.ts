// The state of invitations and access requests after the administrators' decisions.

import type { AccessEvent, AccessHistory, NewAccessEvent } from '../history/events.ts';
import { groupByUser } from '../history/grants.ts';
import { type InvitationWithId, invitationDigest, maxCodeTries, type PortalRecords } from './invitations.ts';
import type { Revocations } from './revocations.ts';
import type { EncryptedStore } from './sealed.ts';

/** What is needed to record a decision about an invitation or an access request. */
export interface ApprovalContext {
  readonly store: EncryptedStore;
  readonly revocations: Revocations;
  readonly now: Date;
  readonly by: string;
  /** Adds events to the access history, and returns the whole history. */
  record(events: readonly NewAccessEvent[], at: Date): Promise<AccessHistory>;
}

/**
 * Whether an access request was signed by a device that has since been revoked, and so may come from a thief. Devices
 * are compared by name, because portals record only the name in a request.
 */
const isFromLostDevice = ({ name, at, deviceName, request }: InvitationWithId, revocations: AccessHistory): boolean =>
  request?.proof === 'kit' &&
  revocations.some((event) => event.user === name && event.deviceName === deviceName && event.at >= at);

const decisionKinds: readonly string[] = ['withdrawn', 'rejected', 'approved', 'role-approved'];

/** Returns the last decision about an invitation or an access request. It outlasts the record in the store. */
export function findDecision(history: AccessHistory, id: string): AccessEvent | undefined {
  const digest = invitationDigest(id);
  return history.findLast(({ kind, invitation }) => invitation === digest && decisionKinds.includes(kind));
}

/** Reapplies the decisions in the history to the invitations, since a restore may have undone them in the store. */
export function applyDecisions(
  invitations: readonly InvitationWithId[],
  history: AccessHistory,
): readonly InvitationWithId[] {
  const decisions = new Map<string, string>();
  for (const { kind, invitation } of history)
    if (invitation !== undefined && decisionKinds.includes(kind)) decisions.set(invitation, kind);
  const lostDevices = history.filter(({ kind }) => kind === 'device-revoked');
  return invitations.flatMap((each) => {
    if (isFromLostDevice(each, lostDevices)) return [];
    const decision = decisions.get(invitationDigest(each.id));
    if (decision === undefined) return [each];
    if (decision !== 'approved') return [];
    // Restore the approval only for access requests. An invitation may now have a different public key than the one
    // that was approved.
    return each.request !== undefined && each.state === 'waiting' ? [{ ...each, state: 'approved' as const }] : [each];
  });
}

/** Returns how the id of a `device-added` event ends. It identifies the invitation that the device used. */
export const invitationSuffix = ({ at }: Pick<InvitationWithId, 'at'>): string => `-${at.replace(/\D/g, '')}`;

/**
 * Like `applyDecisions`, and also marks the invitations that a device has used. A restore reopens those in the store,
 * but the portal still rejects them.
 */
export function currentInvitations(
  invitations: readonly InvitationWithId[],
  history: AccessHistory,
): readonly InvitationWithId[] {
  const additions = groupByUser(history.filter(({ kind }) => kind === 'device-added'));
  const isUsed = (invitation: InvitationWithId): boolean =>
    additions.get(invitation.name)?.some(({ id }) => id.endsWith(invitationSuffix(invitation))) === true;
  return applyDecisions(invitations, history).map((each) => (isUsed(each) ? { ...each, state: 'joined' } : each));
}

export const isPending = ({ state, ends, tries, retracted }: InvitationWithId, now: Date): boolean =>
  retracted !== true &&
  state !== 'joined' &&
  (state !== 'open' || tries < maxCodeTries) &&
  Date.parse(ends) > now.getTime();

export const isAwaitingApproval = (invitation: InvitationWithId, now: Date): boolean =>
  invitation.state === 'waiting' && isPending(invitation, now);

/**
 * Returns the access requests and keys that await an administrator's decision, newest first.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export const readWaitingRequests = async (
  records: PortalRecords,
  history: AccessHistory,
  now: Date,
): Promise<readonly InvitationWithId[]> =>
  currentInvitations(await records.invitations(), history).filter((each) => isAwaitingApproval(each, now));
