// Tells how a cluster was set up, for a DIR that has no record of the applied plan.

import { join } from 'node:path';
import { authorityState, pathExists } from '#pki';
import { authorityArtifact } from '../../artifacts/desired.js';
import { memberFiles, memberFolder, pkiFolder } from '../../dir/layout.js';
import type { Plan } from '../../plan/plan.js';
import { readWrittenMember } from '../../runtime/written.js';

/** Earlier releases wrote an edited name into the members' files. The CA keeps the original one. */
export async function hasOriginalName(plan: Plan, dir: string): Promise<boolean> {
  const ca = await authorityState(join(dir, pkiFolder));
  return ca.state === 'whole' && ca.certificate.commonName === authorityArtifact(plan).commonName;
}

/** Returns the plan with the name, engine and run mode in the members' files. Undefined if DIR has none. */
export async function withWrittenIdentity(plan: Plan, dir: string): Promise<Plan | undefined> {
  for (const member of plan.members) {
    const { variables } = (await readWrittenMember(dir, member.name)) ?? {};
    if (variables === undefined) continue;
    const name = variables.get('ETCD_INITIAL_CLUSTER_TOKEN') ?? plan.cluster.name;
    const engine = variables.has('ETCD_INITIAL_ACCESS_FILE') ? 'included' : 'etcd';
    const isPod = !(await pathExists(join(dir, memberFolder(member.name), memberFiles.environment)));
    const service = variables.has('ETCD_LISTEN_METRICS_URLS') ? 'systemd' : 'local';
    return { ...plan, cluster: { ...plan.cluster, name, engine, run: isPod ? 'static-pod' : service } };
  }
  return undefined;
}
