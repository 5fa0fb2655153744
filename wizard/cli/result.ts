// The common format of every command's result: a headline, what the user needs to know, and then the warnings.

import type { ExitCode } from '../errors/errors.js';
import { isRefuted, membersOf, reportVerifications, type Verification } from '../probes/verification.js';
import type { Outcome } from './layout.js';
import type { Terminal } from './terminal.js';

export interface Summary extends Outcome {
  readonly verifications?: readonly Verification[];
}

/**
 * Returns a suffix for the headline that names the members at which every verification succeeded. Empty if any
 * verification was refuted, or one could not be made for the cluster as a whole.
 */
function describeVerification(verifications: readonly Verification[]): string {
  const unconfirmed = verifications.filter(({ outcome }) => outcome !== 'confirmed');
  if (unconfirmed.some((each) => isRefuted(each) || each.member === undefined)) return '';
  const members = membersOf(verifications).filter((member) => !membersOf(unconfirmed).includes(member));
  return members.length === 0 ? '' : ` (verified at ${members.join(', ')})`;
}

/** Prints a command's result. Returns its exit code, which indicates failure only if a verification was refuted. */
export function printSummary(terminal: Terminal, { verifications = [], ...outcome }: Summary): ExitCode {
  terminal.holdMessages();
  const code = reportVerifications(terminal, verifications, terminal.detail);
  terminal.conclude({
    ...outcome,
    headline: outcome.headline + describeVerification(verifications),
    isDone: outcome.isDone !== false && !verifications.some(isRefuted),
  });
  return code;
}
