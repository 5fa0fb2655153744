// The one shape in which commands report their result: a headline, what the user needs to know, and then the warnings.

import type { ExitCode } from '../errors/errors.js';
import { isRefuted, membersOf, reportVerifications, type Verification } from '../probes/verification.js';
import type { Outcome } from './layout.js';
import type { Terminal } from './terminal.js';

export interface Result extends Outcome {
  readonly verifications?: readonly Verification[];
}

/** Names the members that have confirmed every claim. Empty if a claim is refuted, or unverified for the whole cluster. */
function describeVerification(verifications: readonly Verification[]): string {
  const unconfirmed = verifications.filter(({ outcome }) => outcome !== 'confirmed');
  if (unconfirmed.some((each) => isRefuted(each) || each.member === undefined)) return '';
  const members = membersOf(verifications).filter((member) => !membersOf(unconfirmed).includes(member));
  return members.length === 0 ? '' : ` (verified at ${members.join(', ')})`;
}

/** @returns the command's exit code, which only a refuted claim changes */
export function printResult(terminal: Terminal, { verifications = [], ...outcome }: Result): ExitCode {
  terminal.holdMessages();
  const code = reportVerifications(terminal, verifications, terminal.detail);
  terminal.conclude({
    ...outcome,
    headline: outcome.headline + describeVerification(verifications),
    isDone: outcome.isDone !== false && !verifications.some(isRefuted),
  });
  return code;
}
