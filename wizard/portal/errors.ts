import { WizardError } from '../util/errors/errors.ts';

/** A response header for clients, which must not depend on a message's wording. */
export const refusalHeader = 'quorate-refusal';

/** The values of that header. With `ended`, no code can help, so a client should not ask for it again. */
export type Refusal = 'ended' | 'ca-replaced';

const newInvitationHint = 'ask the administrator for a new invitation';

/** A rejected request. Unauthenticated callers all get the same response; only the log has the reason. */
export class EnrolmentError extends WizardError {
  constructor(
    reason: string,
    what = 'this link or code is not valid, or was used',
    hint = 'check the code for typing mistakes, or ask the administrator for a new invitation',
    refusal?: Refusal,
  ) {
    super('not-invited', what, { reason, hint, refusal });
  }
}

/** The error for the holder of an invitation that has ended, who may be told the reason. */
export const invitationEndedError = (reason: string, what: string, hint = newInvitationHint): EnrolmentError =>
  new EnrolmentError(reason, what, hint, 'ended');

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
    'ca-replaced',
  );
