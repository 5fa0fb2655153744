// Checks the etcd on this machine before it gets a new cluster.

import { isAdopted } from '../../../dir/adoption.ts';
import { readAppliedPlan } from '../../../dir/plan-store.ts';
import type { Session } from '../../../dir/session.ts';
import type { Plan } from '../../../plan/plan.ts';
import { engineFor } from '../../engine/engines.ts';
import { fixedLocalEtcd, refuseFlawedEtcd } from '../../engine/flawed-etcd.ts';
import { wasMember } from './known-members.ts';
import { dataState } from './member-data.ts';

type Site = Pick<Session, 'dir' | 'confirmRisk'> & { readonly plan: Plan };

/** A cluster that has lost its data is not new, so nothing here stops its restore. One that changes its engine is. */
async function isNewCluster({ plan, dir }: Site): Promise<boolean> {
  const applied = await readAppliedPlan(dir);
  if (applied !== undefined && applied.cluster.engine !== plan.cluster.engine) return true;
  for (const member of plan.members)
    if ((await dataState(plan, dir, member)) === 'there' || (await wasMember(dir, member.name))) return false;
  return !(await isAdopted(dir));
}

/**
 * @param startsAnew - Whether the cluster counts as new although it has run before.
 * @throws The error of `refuseFlawedEtcd`
 */
export async function checkNewLocalCluster(site: Site, startsAnew = false): Promise<void> {
  if (site.plan.cluster.engine !== 'etcd' || !(startsAnew || (await isNewCluster(site)))) return;
  await refuseFlawedEtcd(site, await engineFor(site.plan).localVersion(), fixedLocalEtcd);
}
