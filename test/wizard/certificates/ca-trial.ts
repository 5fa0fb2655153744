import type { ExecutionContext } from 'ava';
import type { EngineName } from '../../../wizard/plan/plan.ts';
import { canWrite, copyKit, exits } from '../../support/kit-copies.ts';
import { plannedCluster } from '../../support/local-cluster.ts';
import { createHierarchy, type Hierarchy } from './ca-hierarchy.ts';

/** Starts a member under this CA. etcdctl must be able to write with a kit, until that is revoked. */
export async function runUnderCa(t: ExecutionContext, hierarchy: Hierarchy, engine: EngineName): Promise<void> {
  const cluster = await plannedCluster(t, { engine });
  const { certificate, key, issuers } = createHierarchy(cluster.at('..'), hierarchy);
  await exits(t, cluster, 0, 'cert', 'ca-import', certificate, key, '--root', issuers);
  await exits(t, cluster, 0, 'apply');
  await exits(t, cluster, 0, 'up', '-d');
  const kit = copyKit(cluster, 'app');
  t.true(await canWrite(cluster, kit));
  await exits(t, cluster, 0, 'cert', 'revoke', kit.cert, '--yes');
  t.false(await canWrite(cluster, kit));
}
