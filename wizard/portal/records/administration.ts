import { join } from 'node:path';
import { operator, readTextIfPresent } from '#pki';
import { stampEvents } from '../../access/history/events.js';
import { historyOf } from '../../access/history/file.js';
import { WizardError } from '../../errors.js';
import { parsePlanText } from '../../plan/parse.js';
import type { Plan } from '../../plan/plan.js';
import { planFile } from '../../workspace/layout.js';
import { type Desk, isPending } from './decisions.js';
import { storeEvents } from './history.js';
import type { KnownInvitation } from './invitations.js';
import { type PortalView, synchronizeHistory, synchronizePortal, withRecords } from './synchronize.js';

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

/** Makes decisions about invitations from DIR, and sends them to the portal. @throws ClusterError */
export async function atDesk<Result>(
  plan: Plan,
  dir: string,
  { revocations, now }: Pick<Desk, 'revocations' | 'now'>,
  work: (desk: Desk) => Promise<Result>,
): Promise<Result> {
  const result = await withRecords(plan, dir, (_records, store) => {
    const record: Desk['record'] = async (events, at) => {
      const file = historyOf(dir);
      const stamped = stampEvents(await file.read(), events, at);
      const history = await file.merge(stamped);
      await storeEvents(store, stamped);
      return history;
    };
    return work({ store, revocations, now, by: operator(), record });
  });
  await synchronizeHistory(plan, dir);
  return result;
}

/** The invitations that are neither used nor expired. @throws WizardError `not-running` */
export function pendingInvitations({ store }: PortalView, now: Date): readonly KnownInvitation[] {
  if (store === undefined)
    throw new WizardError('not-running', 'the cluster does not answer', { hint: 'quorate status shows why' });
  return store.invitations.filter((each) => isPending(each, now));
}
