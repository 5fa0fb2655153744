// The state of invitations and access requests after the administrators' decisions.

import type { AccessHistory, NewAccessEvent } from '../history/events.js';
import { type InvitationWithId, invitationDigest, maxCodeTries, type PortalRecords } from './invitations.js';
import type { Revocations } from './revocations.js';
import type { EncryptedStore } from './sealed.js';

/** Where decisions are recorded. */
export interface DecisionContext {
  readonly store: EncryptedStore;
  readonly revocations: Revocations;
  readonly now: Date;
  readonly by: string;
  /** @returns the whole history */
  record(events: readonly NewAccessEvent[], at: Date): Promise<AccessHistory>;
}

/** A request that a revoked device has signed may be a thief's. Portals record only the name of that device. */
const isFromLostDevice = ({ name, at, deviceName, request }: InvitationWithId, revocations: AccessHistory): boolean =>
  request?.proof === 'kit' &&
  revocations.some((event) => event.user === name && event.deviceName === deviceName && event.at >= at);

/** Reapplies the decisions in the history to the invitations, since a restore may have undone them in the store. */
export function applyDecisions(
  invitations: readonly InvitationWithId[],
  history: AccessHistory,
): readonly InvitationWithId[] {
  const decisions = new Map<string, string>();
  for (const { kind, invitation } of history)
    if (invitation !== undefined && ['withdrawn', 'rejected', 'approved', 'role-approved'].includes(kind))
      decisions.set(invitation, kind);
  const lostDevices = history.filter(({ kind }) => kind === 'device-revoked');
  return invitations.flatMap((each) => {
    if (isFromLostDevice(each, lostDevices)) return [];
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

/** The access requests and keys that an administrator has to decide on, the newest first. @throws ClusterError */
export const readWaitingRequests = async (
  records: PortalRecords,
  history: AccessHistory,
  now: Date,
): Promise<readonly InvitationWithId[]> =>
  applyDecisions(await records.invitations(), history).filter((each) => isAwaitingApproval(each, now));
