// The revocations that some member has not been seen to enforce. Each is stored with a test certificate, so that
// `status` can test it again without the CA key.

import * as z from 'zod';
import type { DirState } from './dir-state.ts';
import { StateSection } from './state.ts';

const revocationSchema = z.object({
  serial: z.string(),
  /** The common name of the revoked certificate; empty if it has none, or is unknown. */
  subject: z.string(),
  notAfter: z.string(),
  /** A certificate with the same serial number and no user, and its key, in PEM. */
  cert: z.string(),
  key: z.string(),
  /**
   * The result of the tests: `accepted` if any member has ever accepted the certificate, and `unanswered` if some have
   * only failed to respond. Absent before the first test.
   */
  probe: z.enum(['accepted', 'unanswered']).optional(),
});

export type UnconfirmedRevocation = z.infer<typeof revocationSchema>;

const section = new StateSection('unconfirmedRevocations', z.array(revocationSchema));

/** Returns the revocations whose certificates have not expired, the latest first. */
export async function readUnconfirmedRevocations(
  dirState: DirState,
  now: Date,
): Promise<readonly UnconfirmedRevocation[]> {
  return ((await section.read(dirState)) ?? []).filter(({ notAfter }) => Date.parse(notAfter) > now.getTime());
}

/** Call it with DIR's lock. */
export async function updateUnconfirmedRevocations(
  dirState: DirState,
  now: Date,
  change: (present: readonly UnconfirmedRevocation[]) => readonly UnconfirmedRevocation[],
): Promise<void> {
  const changed = change(await readUnconfirmedRevocations(dirState, now));
  await section.write(dirState, changed.length === 0 ? undefined : [...changed]);
}
