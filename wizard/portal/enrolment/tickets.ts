// The tickets of an invitation. Each entry of the correct code gets one, so several clients may hold one at a time.

import type { Invitation } from '../../access/records/invitations.ts';
import { hashTicket, ticketMatches } from '../codes.ts';
import { endedError, wrongProofError } from '../errors.ts';

const maxTickets = 20;

const validTickets = ({ earlierTickets = [], ticket }: Invitation): readonly string[] =>
  ticket === undefined ? earlierTickets : [...earlierTickets, ticket];

/** Adds a ticket. The earlier ones stay valid, because their holders may be waiting for a kit. */
export const withTicket = (invitation: Invitation, ticket: string): Invitation => ({
  ...invitation,
  ticket: hashTicket(ticket),
  earlierTickets: validTickets(invitation).slice(-maxTickets),
});

/**
 * Invalidates all tickets but that of the client whose key replaces the waiting key. Otherwise two polling clients
 * would keep replacing each other's key.
 * @param ticket - Undefined if the client has sent the code instead.
 */
export function withOnlyTicket(invitation: Invitation, ticket: string | undefined): Invitation {
  const kept = ticket === undefined ? undefined : hashTicket(ticket);
  const replaced = [...(invitation.replacedTickets ?? []), ...validTickets(invitation)].filter((each) => each !== kept);
  return { ...invitation, ticket: kept, earlierTickets: [], replacedTickets: replaced.slice(-maxTickets) };
}

/** @throws {@link WizardError} `not-invited` unless the ticket is valid for this invitation. */
export function checkTicket(invitation: Invitation, ticket: string): void {
  const isTicket = (known: string): boolean => ticketMatches(ticket, known);
  if (validTickets(invitation).some(isTicket)) return;
  if (!invitation.replacedTickets?.some(isTicket)) throw wrongProofError('a wrong ticket');
  throw endedError('invitation', 'superseded', `the waiting key of ${invitation.name} was replaced`);
}
