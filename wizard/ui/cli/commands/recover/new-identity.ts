// The edits of the plan that only a restore puts into effect.

import { withUsableEdits } from '../../../../dir/plan-store.ts';
import { wantedEtcdVersion } from '../../../../operations/apply/members/running-version.ts';
import { isAheadOf, listDepartures } from '../../../../plan/departures.ts';
import type { Plan } from '../../../../plan/plan.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { formatNames } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';
import { readPlan } from '../plan-file.ts';

const isOldestEtcd = (plan: Plan): boolean => wantedEtcdVersion(plan)?.startsWith('3.4.') === true;

/** A restore revokes no certificates, so the host of a member that it left out would keep its access. */
function refuseLeavingMembers(applied: Plan, plan: Plan): void {
  const replaced = listDepartures(plan).filter((departure) => isAheadOf(applied, departure));
  const leaving = applied.members
    .map(({ name }) => name)
    .filter((name) => replaced.some((each) => each.name === name) || !plan.members.some((each) => each.name === name));
  if (leaving.length === 0) return;
  throw new WizardError('plan-refused', `a restore can't remove or replace ${formatNames(leaving)}`, {
    fields: ['members'],
    hint: 'restore with the same members, without removed and replaces; then remove or replace them',
  });
}

/**
 * Only a restore can give a cluster with data another engine or run mode, or take it back to etcd 3.4. With such an
 * edit it builds a new cluster, and so applies the pending `cluster` and `members`. Otherwise all edits stay pending.
 */
export async function withNewIdentity(context: Context): Promise<Context> {
  const applied = await readPlan(context);
  const moving = await withUsableEdits(context, [['cluster'], ['members']]);
  const plan = await readPlan(moving);
  const changed = [
    ...(['engine', 'run', 'instance'] as const).filter((field) => plan.cluster[field] !== applied.cluster[field]),
    ...(isOldestEtcd(plan) && !isOldestEtcd(applied) ? ['version'] : []),
  ];
  if (changed.length === 0) return context;
  refuseLeavingMembers(applied, plan);
  context.terminal.say(
    `the restore applies the plan's cluster and members, because of its new ${changed.join(' and ')}`,
  );
  return moving;
}
