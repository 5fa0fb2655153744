// Carries out what an administrator submits on the portal's page. A form may arrive twice, as after a double click.

import * as z from 'zod';
import type { AccessEvent, AccessHistory } from '../../access/history/events.ts';
import { describeEvent } from '../../access/history/format.ts';
import { type ApprovalContext, currentInvitations, findDecision, isPending } from '../../access/records/decisions.ts';
import type { InvitationWithId } from '../../access/records/invitations.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { approveInvitation, withdrawInvitation } from '../decisions.ts';
import { sanitizeText } from '../enrolment/enrolment.ts';
import { maxReasonLength, parseEndDate } from '../enrolment/request.ts';
import type { Portal } from './portal.ts';

export const decisionSchema = z.object({
  id: z.string(),
  /** The public key that was shown to the administrator. Browsers submit forms with CRLF line endings. */
  key: z
    .string()
    .default('')
    .transform((key) => key.replaceAll('\r', '')),
  action: z.enum(['approve', 'reject']).default('approve'),
  until: z.string().default(''),
  /** The end date that the page proposed, whose time a date field can't show. */
  proposed: z.string().default(''),
  reason: z.string().default(''),
});

type DecisionForm = z.infer<typeof decisionSchema>;

/** Reads the invitations and access requests, as they are after all decisions. */
export async function readInvitations(portal: Portal): Promise<readonly InvitationWithId[]> {
  const invitations = await (await portal.connection()).records.invitations();
  return currentInvitations(invitations, await portal.history.synchronize());
}

/** Whether an administrator can withdraw, approve or reject it. */
export const isDecidable = (invitation: InvitationWithId, now: Date): boolean =>
  isPending(invitation, now) && (invitation.method === undefined || invitation.state === 'waiting');

const chosenEndDate = ({ until, proposed }: DecisionForm, now: Date): string | undefined =>
  parseEndDate(until === proposed.slice(0, 10) ? proposed : until, now);

/** Returns the event that shows the result of the last decision: the grant for an approved request. */
function findOutcome(history: AccessHistory, id: string): AccessEvent | undefined {
  const decision = findDecision(history, id);
  if (decision?.role === undefined || decision.kind === 'rejected' || decision.kind === 'withdrawn') return decision;
  return history
    .slice(history.indexOf(decision))
    .find(({ kind, user, role }) => kind === 'granted' && user === decision.user && role === decision.role);
}

/** Returns the invitation that a user got after this event. */
const findNextInvitation = (history: AccessHistory, event: AccessEvent): AccessEvent | undefined =>
  history.slice(history.indexOf(event)).findLast(({ kind, user }) => kind === 'invited' && user === event.user);

/**
 * Whether an earlier decision has done what the form asks for. An approval of another key or end date has not, and
 * neither has a withdrawal after which the user was invited again.
 */
function isDone(portal: Portal, form: DecisionForm, invitation: InvitationWithId | undefined): boolean {
  const { events } = portal.history;
  const outcome = findOutcome(events, form.id);
  if (form.action === 'reject')
    return (outcome?.kind === 'rejected' || outcome?.kind === 'withdrawn') && !findNextInvitation(events, outcome);
  if (invitation !== undefined && invitation.request === undefined)
    return invitation.approve && invitation.key === form.key && invitation.state !== 'waiting';
  if (outcome?.kind !== 'granted') return false;
  const digest = findDecision(events, form.id)?.invitation;
  const requested = events.find(({ id }) => id === `request-${digest}`);
  return outcome.role === requested?.role && outcome.until === (chosenEndDate(form, portal.now()) ?? requested?.until);
}

async function carryOut(portal: Portal, form: DecisionForm, invitation: InvitationWithId, by: string): Promise<void> {
  const { store } = await portal.connection();
  const desk: ApprovalContext = {
    store,
    by,
    now: portal.now(),
    revocations: await portal.register.revocations(),
    record: (events, at) => portal.history.record(events, at),
  };
  if (form.action === 'reject')
    await withdrawInvitation(desk, invitation, sanitizeText(form.reason, maxReasonLength) || undefined);
  else {
    const terms = {
      offered: portal.files.settings.requests?.roles ?? [],
      until: chosenEndDate(form, desk.now) ?? invitation.request?.until,
    };
    await portal.access.exclusively(() => approveInvitation(desk, invitation, terms));
  }
  portal.log(form.action === 'approve' ? 'approved' : 'rejected', { name: invitation.name, by });
}

function describeChange(
  history: AccessHistory,
  id: string,
  invitation: InvitationWithId | undefined,
): string | undefined {
  if (invitation?.state === 'joined')
    return `${invitation.name} has already joined, and the page has the command that revokes the device`;
  if (invitation?.retracted === true) return `${invitation.name} has withdrawn the request`;
  const outcome = findOutcome(history, id);
  const last = outcome && (findNextInvitation(history, outcome) ?? outcome);
  return last && `${last.user}: ${last === outcome ? describeEvent(last) : 'invited again'}, by ${last.by}`;
}

const changedError = (change: string | undefined): WizardError =>
  new WizardError(
    'answer-refused',
    `this was answered or changed in the meantime${change === undefined ? '' : ` (${change})`}`,
    {
      hint: 'go back to see the present state',
    },
  );

/**
 * Approves, rejects or withdraws. It runs one decision at a time, because two administrators may decide the same request.
 * @returns The event that shows the result.
 * @throws {@link WizardError} `answer-refused`, `usage`
 */
export const decide = (portal: Portal, form: DecisionForm, by: string): Promise<AccessEvent | undefined> =>
  portal.enrolment.turns.take(async () => {
    const invitation = (await readInvitations(portal)).find(({ id }) => id === form.id);
    const isAsShown =
      form.action === 'reject' || (invitation?.state === 'waiting' && (invitation.key ?? '') === form.key);
    if (invitation !== undefined && isDecidable(invitation, portal.now()) && isAsShown)
      await carryOut(portal, form, invitation, by);
    else if (!isDone(portal, form, invitation))
      throw changedError(describeChange(portal.history.events, form.id, invitation));
    // The first approval may have been interrupted after it was recorded.
    else if (form.action === 'approve') await portal.access.enforce();
    return findOutcome(portal.history.events, form.id);
  });
