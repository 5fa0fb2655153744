// Checks the image of pods before they get a new cluster.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { isAdopted } from '../../dir/adoption.ts';
import { membersFolder } from '../../dir/layout.ts';
import { readAppliedPlan } from '../../dir/plan-store.ts';
import type { Session } from '../../dir/session.ts';
import type { Plan } from '../../plan/plan.ts';
import { unrecordedImageVersion } from '../../plan/values.ts';
import { defaultEtcdVersion } from '../engine/etcd-versions.ts';
import { refuseFlawedEtcd } from '../engine/flawed-etcd.ts';

/** Quorate may never see the pods start, so a cluster is new until its files have been written. */
async function isNewCluster(plan: Plan, dir: string): Promise<boolean> {
  const applied = await readAppliedPlan(dir);
  if (applied !== undefined) return applied.cluster.engine !== plan.cluster.engine;
  return !(await pathExists(join(dir, membersFolder))) && !(await isAdopted(dir));
}

/**
 * A plan that names no version selects an old image, for the sake of existing clusters.
 * @throws The error of `refuseFlawedEtcd`
 */
export async function checkNewPods(plan: Plan, session: Pick<Session, 'dir' | 'confirmRisk'>): Promise<void> {
  const { engine, image, etcdVersion } = plan.cluster;
  if (engine !== 'etcd' || (image ?? etcdVersion) !== undefined || !(await isNewCluster(plan, session.dir))) return;
  const remedy = `set cluster.etcdVersion to ${defaultEtcdVersion}`;
  await refuseFlawedEtcd({ ...session, plan }, unrecordedImageVersion, remedy);
}
