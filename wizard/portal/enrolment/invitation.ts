import { setTimeout as delay } from 'node:timers/promises';
import { applyDecisions } from '../../access/records/decisions.js';
import {
  type Invitation,
  invitationDigest,
  maxCodeTries,
  type PortalRecords,
} from '../../access/records/invitations.js';
import { predatesRemoval } from '../../access/records/revocations.js';
import { codeMatches, dummyCodeHash, ticketMatches } from '../codes.js';
import type { PortalContext } from '../context.js';
import { EnrolmentError, invitationEndedError } from '../errors.js';
import type { Admission, EnrolmentMethod } from './method.js';
import type { SerialQueue } from './serial-queue.js';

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
 * @throws {@link WizardError} `not-invited`
 */
async function checkCode(records: PortalRecords, id: string, code: string): Promise<Invitation> {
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
  if (counted === undefined) throw new EnrolmentError('an unknown link');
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
      if (invitation === undefined) throw this.#rejection(id) ?? new EnrolmentError('an unknown link');
      if (!ticketMatches(ticket ?? '', invitation.ticket)) throw new EnrolmentError('a wrong ticket');
      return this.#current({ ...invitation, id });
    }
    try {
      return await this.#turns.take(async () => this.#current({ ...(await checkCode(records, id, code)), id }));
    } catch (error) {
      if (error instanceof EnrolmentError) await delay(wrongCodeDelayMs);
      throw error;
    }
  }

  /** The error for a rejected request. The id is secret, so its holder may be told the reason. */
  #rejection(id: string): EnrolmentError | undefined {
    const digest = invitationDigest(id);
    const event = this.#context.history.events.findLast(
      ({ kind, invitation }) => kind === 'rejected' && invitation === digest,
    );
    if (event === undefined) return undefined;
    const what = `an administrator has rejected your request${event.reason ? ` (${event.reason})` : ''}`;
    return new EnrolmentError(`the request of ${event.user} was rejected`, what, 'ask them before you try again');
  }

  async #current(stored: Admission): Promise<Admission> {
    const { history, register } = this.#context;
    const { id, name, ends } = stored;
    const [admission] = applyDecisions([stored], history.events);
    if (admission === undefined)
      throw (
        this.#rejection(id) ??
        invitationEndedError(`the invitation of ${name} was withdrawn`, 'this invitation was withdrawn')
      );
    if (Date.parse(ends) <= this.#context.now().getTime())
      throw invitationEndedError(
        `the invitation of ${name} expired ${ends}`,
        `this ${stored.request ? 'request' : 'invitation'} has expired`,
      );
    if (predatesRemoval(admission, await register.revocations())) throw userRemovedError(`${name} was removed`);
    return admission;
  }
}

export const userRemovedError = (reason: string): EnrolmentError =>
  invitationEndedError(reason, 'the user of this invitation was removed');
