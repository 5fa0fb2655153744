// The members that did not reject a revoked certificate when it was first tried. etcd keeps serving the connections that
// such a member accepted after the revocation, so the time of the revocation does not say which restart closes them.

import * as z from 'zod';
import { StateSection } from './state.js';

const lateRejectionSchema = z.object({
  user: z.string(),
  member: z.string(),
  /** When the member was first seen to reject the user's revoked certificates. Until that happens, their expiry. */
  acceptsUntil: z.string(),
});

export type LateRejection = z.infer<typeof lateRejectionSchema>;

/** The result of trying a revoked certificate at a member. */
export interface RejectionTest {
  readonly user: string;
  readonly member: string;
  readonly notAfter: string;
  readonly isRejected: boolean;
}

const section = new StateSection('lateRejections', z.array(lateRejectionSchema));

export const readLateRejections = async (dir: string): Promise<readonly LateRejection[]> =>
  (await section.read(dir)) ?? [];

/** Whether the member has not been seen to reject the certificate yet. */
export const isStillAccepted = ({ acceptsUntil }: LateRejection, now: Date): boolean =>
  Date.parse(acceptsUntil) > now.getTime();

const keyOf = ({ user, member }: LateRejection | RejectionTest): string => `${member} ${user}`;

/**
 * Adds test results to the entries, keeping one entry for each user and member. A member that rejects a certificate at
 * the first test gets no entry.
 */
export function withRejectionTests(
  present: readonly LateRejection[],
  tests: readonly RejectionTest[],
  now: Date,
): LateRejection[] {
  const tested = new Set(tests.map(keyOf));
  const entries = new Map<string, LateRejection>();
  for (const entry of present) {
    const ends = tested.has(keyOf(entry)) && isStillAccepted(entry, now);
    entries.set(keyOf(entry), ends ? { ...entry, acceptsUntil: now.toISOString() } : entry);
  }
  for (const test of tests.filter(({ isRejected }) => !isRejected)) {
    const { user, member, notAfter } = test;
    const known = entries.get(keyOf(test));
    if (known === undefined || Date.parse(known.acceptsUntil) < Date.parse(notAfter))
      entries.set(keyOf(test), { user, member, acceptsUntil: notAfter });
  }
  return [...entries.values()];
}

export const recordRejectionTests = (dir: string, tests: readonly RejectionTest[], now: Date): Promise<void> =>
  section.update(dir, (present) => {
    const entries = withRejectionTests(present ?? [], tests, now);
    return entries.length === 0 ? undefined : entries;
  });
