import { join } from 'node:path';
import { currentUsername, readTextIfPresent } from '#pki';
import { planFile } from '../../dir/layout.js';
import { parseDirPlan } from '../../dir/plan-store.js';
import { WizardError } from '../../errors/errors.js';
import { command } from '../../errors/hints.js';
import { beginWork } from '../../errors/work.js';
import type { Plan } from '../../plan/plan.js';
import { planInEffect } from '../../runtime/in-effect.js';
import { stampEvents } from '../history/events.js';
import { openHistoryFile } from '../history/file.js';
import { type DecisionContext, isPending } from './decisions.js';
import { storeEvents } from './history.js';
import type { InvitationWithId } from './invitations.js';
import { type PortalView, synchronizeHistory, synchronizePortal, withPortalRecords } from './synchronize.js';

// Administrative access to the portal's records from DIR.

/**
 * Like `synchronizePortal`.
 * @returns the invitations; none without a portal, undefined if the cluster does not answer
 */
export const syncPortalRecords = async (
  plan: Plan,
  dir: string,
  now: Date,
): Promise<readonly InvitationWithId[] | undefined> => (await synchronizePortal(plan, dir, now)).store?.invitations;

/** The same for the plan in DIR. It is parsed only if it may have a portal: a large one takes a second. */
export async function syncPortalRecordsInDir(dir: string, now: Date): Promise<void> {
  const text = (await readTextIfPresent(join(dir, planFile))) ?? '';
  if (text.includes('portal'))
    await syncPortalRecords(
      await planInEffect((await parseDirPlan({ dir, planView: 'tolerant' }, text)).plan, dir),
      dir,
      now,
    );
}

/** Makes decisions about invitations from DIR, and sends them to the portal. @throws ClusterError */
export async function withDecisionContext<Result>(
  plan: Plan,
  dir: string,
  { revocations, now }: Pick<DecisionContext, 'revocations' | 'now'>,
  work: (desk: DecisionContext) => Promise<Result>,
): Promise<Result> {
  const result = await withPortalRecords(plan, dir, (_records, store) => {
    const record: DecisionContext['record'] = async (events, at) => {
      beginWork();
      const file = openHistoryFile(dir);
      const stamped = stampEvents(await file.read(), events, at);
      const history = await file.merge(stamped);
      await storeEvents(store, stamped);
      return history;
    };
    return work({ store, revocations, now, by: currentUsername(), record });
  });
  await synchronizeHistory(plan, dir);
  return result;
}

/** The invitations that are neither used nor expired. @throws WizardError `not-running` */
export function pendingInvitations({ store }: PortalView, now: Date): readonly InvitationWithId[] {
  if (store === undefined)
    throw new WizardError('not-running', 'the cluster does not answer', { hint: `${command('status')} shows why` });
  return store.invitations.filter((each) => isPending(each, now));
}
