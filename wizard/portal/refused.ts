import { WizardError } from '../errors.js';

/** A rejected request. The caller gets the same response in all cases; only the log has the reason. */
export class Refused extends WizardError {
  constructor(reason: string, what = 'this link or code is not valid, or was used') {
    const hint = 'check the code for typing mistakes, or ask the administrator for a new invitation';
    super('not-invited', what, { reason, hint });
  }
}

/** The same for a client certificate. */
export const certificateRefused = (reason: string): WizardError =>
  new WizardError('not-invited', 'this certificate has expired, was revoked, or its user does not exist', {
    reason,
    hint: 'ask the administrator, who finds the reason in the log of the portal',
  });
