import { WizardError } from '../errors/errors.js';

/** A rejected request. Unauthenticated callers all get the same response; only the log has the reason. */
export class EnrolmentError extends WizardError {
  constructor(
    reason: string,
    what = 'this link or code is not valid, or was used',
    hint = 'check the code for typing mistakes, or ask the administrator for a new invitation',
  ) {
    super('not-invited', what, { reason, hint });
  }
}

/** For a caller with the right code, who may know the reason. */
export const invitationEndedError = (reason: string, what: string): EnrolmentError =>
  new EnrolmentError(reason, what, 'ask the administrator for a new invitation');

/** The error for a rejected client certificate, whose holder may know the reason. */
export const certificateRejectedError = (reason: string): WizardError =>
  new WizardError('not-invited', 'this certificate has expired, was revoked, or its user does not exist', {
    reason,
    hint: 'ask the administrator to check the portal log for the reason',
  });
