// Tries at every member what `endCredentials` has ended.

import type { Plan } from '../../plan/plan.js';
import type { Probe } from '../../probes/members.js';
import { confirmRevocations } from '../../probes/revocations.js';
import { confirmed, unverified, type Verification } from '../../probes/verification.js';
import { withLock } from '../../workspace/lock.js';
import type { Session } from '../../workspace/session.js';
import type { EndedCredentials } from './end.js';

export async function verifyEndedCredentials(
  session: Session,
  plan: Plan,
  { names, serials, passwords }: Pick<EndedCredentials, 'names' | 'serials' | 'passwords'>,
  more: readonly Probe[] = [],
): Promise<readonly Verification[]> {
  const { dir, signal, now } = session;
  if (names.length + serials.length === 0) return [];
  const certificates = await withLock(dir, { signal }, () =>
    confirmRevocations(
      { plan, dir, signal, now },
      ({ serial, subject }) => serials.includes(serial) || names.includes(subject),
      more,
    ),
  );
  return [
    ...certificates,
    ...passwords.map(
      ({ user, failure }): Verification => ({
        claim: 'password-ended',
        subject: user,
        ...(failure === undefined ? confirmed : unverified(failure)),
      }),
    ),
  ];
}

/** For commands that apply the whole plan: tries every revocation that is not confirmed yet. */
export const verifyAllRevocations = (session: Session, plan: Plan): Promise<readonly Verification[]> =>
  withLock(session.dir, { signal: session.signal }, () => confirmRevocations({ ...session, plan }, () => true));
