import type { Invitation, InvitationWithId } from '../../access/records/invitations.ts';
import { timeAfterRemoval } from '../../access/records/revocations.ts';
import { dummyCodeHash, newId } from '../codes.ts';
import type { PortalContext } from '../context.ts';

/**
 * A way to get a first certificate: an invitation, an access request, single sign-on, or the token of a CI job. Each
 * ends in the same record, an admission, for which `Enrolment` certifies one key.
 */
export interface EnrolmentMethod<Proof, Result extends Admission = Admission> {
  /** @throws {@link WizardError} `not-invited` unless the proof admits a user */
  authorize(proof: Proof): Promise<Result>;
}

/** The permission to get one certificate. It is stored as an invitation, whichever method created it. */
export type Admission = InvitationWithId;

type Terms = Pick<Invitation, 'name' | 'by'> & Partial<Invitation> & { readonly lifeMs: number; readonly id?: string };

/**
 * Records an admission that the portal has granted. If one with the same id exists already, that one is returned
 * unchanged.
 */
export async function admit(context: PortalContext, { lifeMs, id = newId(), ...terms }: Terms): Promise<Admission> {
  const now = context.now();
  const { records } = await context.connection();
  const at = timeAfterRemoval(terms.name, await context.register.revocations(), now);
  const ends = new Date(now.getTime() + lifeMs).toISOString();
  const fresh: Invitation = { code: dummyCodeHash, approve: false, tries: 0, state: 'open', at, ends, ...terms };
  return { ...(await records.change(id, async (known) => ({ next: known ?? fresh }))), id };
}
