import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { readTextIfPresent } from '#pki';
import { parsePlanText } from '../../plan/parse.js';
import type { Plan } from '../../plan/plan.js';
import { planFile } from '../../workspace/layout.js';
import type { Invitation, KnownInvitation } from './invitations.js';
import { allPeople, type Person } from './people.js';
import { hasPortal, synchronizePortal, withRecords } from './synchronize.js';

// What an administrator sees and decides of the portal, from DIR.

/**
 * Like `synchronizePortal`.
 * @returns the invitations; none without a portal, undefined if the cluster does not answer
 */
export const syncPortalRecords = async (
  plan: Plan,
  dir: string,
  now: Date,
): Promise<readonly KnownInvitation[] | undefined> => (await synchronizePortal(plan, dir, now)).store?.invitations;

/** The same for the plan in DIR. It is parsed only if it may have a portal: a large one takes a second. */
export async function matchPortalOf(dir: string, now: Date): Promise<void> {
  const text = (await readTextIfPresent(join(dir, planFile))) ?? '';
  if (text.includes('portal')) await syncPortalRecords(parsePlanText(text, planFile).plan, dir, now);
}

/** Who signed in with the company's account; nobody if the cluster does not answer. */
export async function signedInPeople(plan: Plan, dir: string): Promise<readonly Person[]> {
  if (!(await hasPortal(plan, dir))) return [];
  return withRecords(plan, dir, (_records, store) => allPeople(store)).catch((error: unknown) => {
    if (error instanceof ClusterError) return [];
    throw error;
  });
}

export const recordInvitation = (plan: Plan, dir: string, id: string, invitation: Invitation): Promise<void> =>
  withRecords(plan, dir, (records) => records.invite(id, invitation));

/** The key of an invited user that waits for approval; undefined if none does. */
export const waitingKey = (plan: Plan, dir: string, name: string): Promise<KnownInvitation | undefined> =>
  withRecords(plan, dir, async (records) =>
    (await records.invitations()).find((invitation) => invitation.name === name && invitation.state === 'waiting'),
  );

/** Approves exactly the key that was shown. @throws WizardError `answer-refused` if there is another one now */
export const approveKey = (plan: Plan, dir: string, { id, key }: KnownInvitation): Promise<unknown> =>
  withRecords(plan, dir, (records) => records.approve(id, key));
