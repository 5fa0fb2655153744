import { setTimeout as delay } from 'node:timers/promises';
import type { AccessHistory } from '../../access/history/events.ts';
import { applyDecisions, findDecision } from '../../access/records/decisions.ts';
import { type Invitation, maxCodeTries, type PortalRecords } from '../../access/records/invitations.ts';
import { predatesRemoval } from '../../access/records/revocations.ts';
import { codeMatches, dummyCodeHash } from '../codes.ts';
import type { PortalContext } from '../context.ts';
import { replacementReason } from '../decisions.ts';
import { EnrolmentError, invitationEndedError } from '../errors.ts';
import type { Admission, EnrolmentMethod } from './method.ts';
import type { SerialQueue } from './serial-queue.ts';
import { checkTicket } from './tickets.ts';

/** The delay before responding to a wrong code. */
const wrongCodeDelayMs = 1_000;

/** What the holder of a link sends: the code, or the ticket that they got for it. */
export interface InvitationProof {
  readonly code?: string | undefined;
  readonly ticket?: string | undefined;
}

/** Throws if an invitation has disappeared since it was read. */
export function requireInvitation(invitation: Invitation | undefined): Invitation {
  if (invitation === undefined) throw new EnrolmentError('the invitation was withdrawn');
  return invitation;
}

/**
 * Counts a try, and checks the code of an invitation.
 * @returns undefined if the store has no such invitation
 * @throws {@link WizardError} `not-invited`
 */
async function checkCode(records: PortalRecords, id: string, code: string): Promise<Invitation | undefined> {
  if (code.length > 64) throw new EnrolmentError('a wrong code');
  // Count the try before checking the code, so that several portals or a lost connection give no extra tries.
  const counted = await records.find(id).then((found) =>
    found === undefined
      ? undefined
      : records.change(id, async (known) => {
          const invitation = requireInvitation(known);
          if (invitation.tries >= maxCodeTries) throw new EnrolmentError(`${maxCodeTries} wrong codes`);
          return { next: { ...invitation, tries: invitation.tries + 1 } };
        }),
  );
  const isRight = codeMatches(code, counted?.code ?? dummyCodeHash);
  if (counted === undefined) return undefined;
  if (!isRight) throw new EnrolmentError(`wrong code number ${counted.tries} for ${counted.name}`);
  return counted;
}

/**
 * Admits the holder of a link and its code. The other enrolment methods give their user a ticket, and then continue
 * here.
 */
export class InvitationMethod implements EnrolmentMethod<InvitationProof & { readonly id: string }> {
  readonly #context: PortalContext;
  readonly #turns: SerialQueue;

  constructor(context: PortalContext, turns: SerialQueue) {
    this.#context = context;
    this.#turns = turns;
  }

  async authorize({ id, code, ticket }: InvitationProof & { readonly id: string }): Promise<Admission> {
    const { records } = await this.#context.connection();
    if (code === undefined) {
      const invitation = await records.find(id);
      if (invitation === undefined) throw this.#missingError(id);
      checkTicket(invitation, ticket ?? '');
      return this.#current({ ...invitation, id });
    }
    try {
      return await this.#turns.take(async () => {
        const invitation = await checkCode(records, id, code);
        if (invitation === undefined) throw this.#missingError(id);
        return this.#current({ ...invitation, id });
      });
    } catch (error) {
      if (error instanceof EnrolmentError) await delay(wrongCodeDelayMs);
      throw error;
    }
  }

  #missingError(id: string): EnrolmentError {
    return decisionError(this.#context.history.events, id) ?? new EnrolmentError('an unknown link');
  }

  async #current(stored: Admission): Promise<Admission> {
    const { history, register } = this.#context;
    const { id, name, ends } = stored;
    const [admission] = applyDecisions([stored], history.events);
    if (admission === undefined) throw decisionError(history.events, id) ?? withdrawnError(name);
    if (Date.parse(ends) <= this.#context.now().getTime())
      throw invitationEndedError(
        `the invitation of ${name} expired ${ends}`,
        `this ${stored.request ? 'request' : 'invitation'} has expired`,
      );
    if (predatesRemoval(admission, await register.revocations())) throw userRemovedError(`${name} was removed`);
    return admission;
  }
}

/** The error for a withdrawal or a rejection. The id is secret, so its holder may be told about it. */
export function decisionError(history: AccessHistory, id: string): EnrolmentError | undefined {
  const event = findDecision(history, id);
  if (event?.reason === replacementReason) return withdrawnError(event.user, 'use the newer one that replaced it');
  if (event?.kind === 'withdrawn') return withdrawnError(event.user);
  if (event?.kind !== 'rejected') return undefined;
  const what = `an administrator has rejected your request${event.reason ? ` (${event.reason})` : ''}`;
  return invitationEndedError(`the request of ${event.user} was rejected`, what, 'ask them before you try again');
}

const withdrawnError = (name: string, hint?: string): EnrolmentError =>
  invitationEndedError(`the invitation of ${name} was withdrawn`, 'this invitation was withdrawn', hint);

export const userRemovedError = (reason: string): EnrolmentError =>
  invitationEndedError(reason, 'the user of this invitation was removed');
