import { setTimeout as delay } from 'node:timers/promises';
import { dayMs } from '#pki';
import type { AccessHistory } from '../../access/history/events.ts';
import { applyDecisions, findDecision } from '../../access/records/decisions.ts';
import {
  type Invitation,
  invitationDigest,
  maxCodeTries,
  type PortalRecords,
} from '../../access/records/invitations.ts';
import { predatesRemoval } from '../../access/records/revocations.ts';
import { codeMatches, dummyCodeHash } from '../codes.ts';
import type { PortalContext } from '../context.ts';
import { replacementReason } from '../decisions.ts';
import type { Way } from '../endings.ts';
import { EnrolmentError, endedError, wrongProofError } from '../errors.ts';
import { Sessions } from '../sessions.ts';
import type { Admission, EnrolmentMethod } from './method.ts';
import type { SerialQueue } from './serial-queue.ts';
import { checkTicket } from './tickets.ts';

/** The delay before responding to a wrong code. */
const wrongCodeDelayMs = 1_000;
const maxRemembered = 10_000;

/** What the holder of a link sends: the code, or the ticket that they got for it. */
export interface InvitationProof {
  readonly code?: string | undefined;
  readonly ticket?: string | undefined;
}

export const wayOf = ({ method }: Pick<Invitation, 'method'>): Way =>
  method === 'request' || method === 'sign-in' ? method : 'invitation';

/** Throws if an invitation has disappeared since it was read. */
export function requireInvitation(invitation: Invitation | undefined): Invitation {
  if (invitation === undefined) throw wrongProofError('the invitation was withdrawn');
  return invitation;
}

/** The response is the same for every code, so that it does not confirm a guess. */
function noTriesLeftError(invitation: Invitation): EnrolmentError {
  const ending = ({ open: 'cancelled', waiting: 'superseded', approved: 'superseded', joined: 'used' } as const)[
    invitation.state
  ];
  return endedError(wayOf(invitation), ending, `${maxCodeTries} wrong codes`);
}

/**
 * Counts a try, and checks the code of an invitation.
 * @returns undefined if the store has no such invitation
 * @throws {@link WizardError} `not-invited`
 */
async function checkCode(records: PortalRecords, id: string, code: string): Promise<Invitation | undefined> {
  if (code.length > 64) throw wrongProofError('a wrong code');
  // Count the try before checking the code, so that several portals or a lost connection give no extra tries.
  const counted = await records.find(id).then((found) =>
    found === undefined
      ? undefined
      : records.change(id, async (known) => {
          const invitation = requireInvitation(known);
          if (invitation.tries >= maxCodeTries) throw noTriesLeftError(invitation);
          return { next: { ...invitation, tries: invitation.tries + 1 } };
        }),
  );
  const isRight = codeMatches(code, counted?.code ?? dummyCodeHash);
  if (counted === undefined) return undefined;
  if (!isRight) throw wrongProofError(`wrong code number ${counted.tries} for ${counted.name}`);
  return counted;
}

/**
 * Admits the holder of a link and its code. The other enrolment methods give their user a ticket, and then continue
 * here.
 */
export class InvitationMethod implements EnrolmentMethod<InvitationProof & { readonly id: string }> {
  readonly #context: PortalContext;
  readonly #turns: SerialQueue;
  /** The recent sign-ins by their id, which the history does not have. They only explain why a record is gone. */
  readonly #signIns = new Sessions<Pick<Invitation, 'name' | 'at' | 'ends'>>(dayMs, maxRemembered);
  /** The ids for which a client has recently sent the right code or ticket. */
  readonly #inUse = new Sessions<true>(dayMs, maxRemembered);

  constructor(context: PortalContext, turns: SerialQueue) {
    this.#context = context;
    this.#turns = turns;
  }

  async authorize({ id, code, ticket }: InvitationProof & { readonly id: string }): Promise<Admission> {
    const { records } = await this.#context.connection();
    if (code === undefined) {
      const invitation = await records.find(id);
      if (invitation === undefined) throw await this.#missingError(id);
      checkTicket(invitation, ticket ?? '');
      return this.#current({ ...invitation, id });
    }
    try {
      return await this.#turns.take(async () => {
        const invitation = await checkCode(records, id, code);
        if (invitation === undefined) throw await this.#missingError(id);
        return this.#current({ ...invitation, id });
      });
    } catch (error) {
      if (error instanceof EnrolmentError) await delay(wrongCodeDelayMs);
      throw error;
    }
  }

  /** Explains why the store has no record. It is deleted after a decision, a removal or its expiry. */
  async #missingError(id: string): Promise<EnrolmentError> {
    const { history, register, now } = this.#context;
    // A command writes its decision to the store and deletes the record before it notifies the portal, and a waiting
    // client may poll in between. Unknown ids cause no such read, because anyone can send them.
    if (this.#inUse.find(id, now()) && findDecision(history.events, id) === undefined) await history.synchronize();
    const signIn = this.#signIns.find(id, now());
    const digest = invitationDigest(id);
    const event = history.events.find(({ invitation }) => invitation === digest);
    const way = signIn === undefined ? wayInHistory(history.events, id) : 'sign-in';
    const decided = decisionError(history.events, id);
    if (decided !== undefined) return decided;
    const origin = signIn ?? (event && { name: event.user, at: event.at });
    if (origin === undefined) return wrongProofError('an unknown link');
    const { name } = origin;
    if (predatesRemoval(origin, await register.revocations())) return endedError(way, 'removed', `${name} was removed`);
    if (register.issued.some(({ invitation }) => invitation === id))
      return endedError(way, 'used', `the invitation of ${name} was used`);
    const hasExpired = signIn !== undefined && Date.parse(signIn.ends) <= now().getTime();
    return hasExpired
      ? endedError(way, 'expired', `the sign-in of ${name} expired`)
      : wrongProofError('an unknown link');
  }

  async #current(stored: Admission): Promise<Admission> {
    const { history, register, now } = this.#context;
    const { id, name, at, ends, state } = stored;
    const way = wayOf(stored);
    this.#inUse.add(true, now(), id);
    if (way === 'sign-in') this.#signIns.add({ name, at, ends }, now(), id);
    const [admission] = applyDecisions([stored], history.events);
    if (admission === undefined)
      throw (
        decisionError(history.events, id) ?? endedError(way, 'withdrawn', `the invitation of ${name} was withdrawn`)
      );
    if (admission.retracted === true) throw endedError(way, 'retracted', `${name} has withdrawn the request`);
    if (predatesRemoval(admission, await register.revocations()))
      throw endedError(way, 'removed', `${name} was removed`);
    if (Date.parse(ends) <= now().getTime())
      throw endedError(way, state === 'joined' ? 'used' : 'expired', `the invitation of ${name} expired ${ends}`);
    return admission;
  }
}

function wayInHistory(history: AccessHistory, id: string): Way {
  const requested = `request-${invitationDigest(id)}`;
  return history.some((event) => event.id === requested) ? 'request' : 'invitation';
}

/** The error for a withdrawal or a rejection. */
export function decisionError(history: AccessHistory, id: string): EnrolmentError | undefined {
  const event = findDecision(history, id);
  if (event === undefined) return undefined;
  const { kind, user, reason } = event;
  const way = wayInHistory(history, id);
  if (reason === replacementReason || kind === 'withdrawn') {
    const ending = reason === replacementReason && way === 'invitation' ? 'replaced' : 'withdrawn';
    return endedError(way, ending, `the invitation of ${user} was withdrawn`);
  }
  return kind === 'rejected' ? endedError(way, kind, `the request of ${user} was rejected`, reason) : undefined;
}
