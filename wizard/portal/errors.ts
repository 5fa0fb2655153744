import { WizardError } from '../util/errors/errors.ts';
import { type Ending, explainEnding, type Way } from './endings.ts';

/** A response header for clients, which must not depend on a message's wording. */
export const refusalHeader = 'quorate-refusal';

/** The values of that header. With `ended`, no code can help, so a client should not ask for it again. */
export type Refusal = 'ended' | 'ca-replaced';

const newInvitationHint = 'ask the administrator for a new invitation';

/** A rejected request. Only the log has the reason. */
export class EnrolmentError extends WizardError {
  constructor(
    reason: string,
    what: string,
    hint: string | undefined,
    more: { readonly refusal?: Refusal; readonly ending?: Ending; readonly detail?: string | undefined } = {},
  ) {
    super('not-invited', what, { reason, hint, ...more });
  }
}

/** The error for a wrong link, code or ticket. It does not reveal which of them is wrong. */
export const wrongProofError = (reason: string): EnrolmentError =>
  new EnrolmentError(
    reason,
    'this link or code is not valid, or was used',
    `check the code for typing mistakes, or ${newInvitationHint}`,
    { ending: 'unknown' },
  );

/**
 * The error for an enrolment that has ended. Its id is secret, so its holder may be told the state.
 * @param detail - for the user, such as an administrator's reason
 */
export function endedError(way: Way, ending: Ending, reason: string, detail?: string): EnrolmentError {
  const { what, hint } = explainEnding(way, ending);
  return new EnrolmentError(reason, detail ? `${what} (${detail})` : what, hint, { refusal: 'ended', ending, detail });
}

/** The error for a rejected client certificate, whose holder may know the reason. */
export const certificateRejectedError = (reason: string): WizardError =>
  new WizardError('not-invited', 'this certificate has expired, was revoked, or its user does not exist', {
    reason,
    hint: `${newInvitationHint}; the portal's log has the reason`,
  });

export const caReplacedText = 'the CA that issued this certificate was replaced, or belongs to another cluster';

/** The error for a kit that has missed a rotation of the portal's CA. */
export const caReplacedError = (name: string): EnrolmentError =>
  new EnrolmentError(
    `the certificate of ${name} is from another CA`,
    caReplacedText,
    `${newInvitationHint}, or sign in again if you use single sign-on`,
    { refusal: 'ca-replaced' },
  );
