// Refuses a new cluster on an etcd that does not enforce permissions.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { isAdopted } from '../../dir/adoption.ts';
import { membersFolder } from '../../dir/layout.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import type { Session } from '../../dir/session.ts';
import type { Plan } from '../../plan/plan.ts';
import { unrecordedImageVersion } from '../../plan/values.ts';
import { engineFor } from '../engine/engines.ts';
import { defaultEtcdVersion } from '../engine/etcd-versions.ts';
import { fixedLocalEtcd, refuseFlawedEtcd } from '../engine/flawed-etcd.ts';
import { wasMember } from './local/known-members.ts';
import { dataState } from './local/member-data.ts';

type Site = Pick<Session, 'dir' | 'dirState' | 'confirmRisk'> & { readonly plan: Plan };

/** A cluster that has lost its data is not new, so nothing here stops its restore. One that changes its engine is. */
async function isNewLocalCluster({ plan, dir, dirState }: Site): Promise<boolean> {
  const applied = await readAppliedPlan(dirState);
  if (applied !== undefined && applied.cluster.engine !== plan.cluster.engine) return true;
  for (const member of plan.members)
    if ((await dataState(plan, dir, member)) === 'there' || (await wasMember(dirState, member.name))) return false;
  return !(await isAdopted(dirState));
}

/**
 * Checks the etcd on this machine.
 * @param startsAnew - Whether the cluster counts as new although it has run before.
 * @throws The error of `refuseFlawedEtcd`
 */
export async function checkNewLocalCluster(site: Site, startsAnew = false): Promise<void> {
  if (site.plan.cluster.engine !== 'etcd' || !(startsAnew || (await isNewLocalCluster(site)))) return;
  await refuseFlawedEtcd(site, await engineFor(site.plan).localVersion(), fixedLocalEtcd(site.plan));
}

/** Quorate may never see the pods start, so a cluster is new until its files have been written. */
async function arePodsNew({ plan, dir, dirState }: Site): Promise<boolean> {
  const applied = await readAppliedPlan(dirState);
  if (applied !== undefined) return applied.cluster.engine !== plan.cluster.engine;
  return !(await pathExists(join(dir, membersFolder))) && !(await isAdopted(dirState));
}

/** A plan that names no version selects an old image, for the sake of existing clusters. */
async function checkNewPods(site: Site): Promise<void> {
  const { engine, image, etcdVersion } = site.plan.cluster;
  if (engine !== 'etcd' || (image ?? etcdVersion) !== undefined || !(await arePodsNew(site))) return;
  await refuseFlawedEtcd(site, unrecordedImageVersion, `set cluster.etcdVersion to ${defaultEtcdVersion}`);
}

/**
 * Checks the version if this machine knows it. With systemd only the hosts do, so a rollout checks it there.
 * @throws The error of `refuseFlawedEtcd`
 */
export async function checkNewCluster(site: Site): Promise<void> {
  const { run } = site.plan.cluster;
  if (run === 'local') await checkNewLocalCluster(site);
  else if (run === 'static-pod' || run === 'statefulset') await checkNewPods(site);
}
