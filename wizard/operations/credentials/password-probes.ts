// Probes that test whether a new password works and whether the old password is rejected.

import { hasCode } from '#cluster';
import type { Probe, ProbedMember } from '../../access/probes/members.ts';
import { confirmed, type Outcome, refuted, unverified } from '../../access/probes/verification.ts';
import { quoteIfNeeded } from '../../util/format.ts';

type Outcomes = Readonly<Record<'accepted' | 'rejected', Outcome>>;

async function signIn(
  { root, call }: ProbedMember,
  user: string,
  password: string,
  outcomes: Outcomes,
): Promise<Outcome> {
  try {
    await root.auth.authenticate(user, password, call);
    return outcomes.accepted;
  } catch (error) {
    if (hasCode(error, 'auth-failed')) return outcomes.rejected;
    if (hasCode(error, 'auth-not-enabled')) return unverified('auth is disabled');
    throw error;
  }
}

const refutation = (user: string, found: string): Outcome =>
  refuted(found, [{ text: 'to set another one', command: ['user', 'passwd', user] }]);

export function newPasswordProbe(user: string, password: string): Probe {
  const rejected = refutation(user, `the new password of ${quoteIfNeeded(user)} is rejected`);
  return {
    statement: { claim: 'password-works', subject: user },
    run: (at) => signIn(at, user, password, { accepted: confirmed, rejected }),
  };
}

export function oldPasswordProbe(user: string, password: string): Probe {
  const accepted = refutation(user, `the old password of ${quoteIfNeeded(user)} still works`);
  return {
    statement: { claim: 'password-ended', subject: user },
    run: (at) => signIn(at, user, password, { accepted, rejected: confirmed }),
  };
}
