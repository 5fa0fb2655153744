// Tells how a cluster was set up, for a DIR that has no record of the applied plan.

import { join } from 'node:path';
import { pathExists } from '#pki';
import { memberFiles, memberFolder } from '../../dir/layout.ts';
import { readWrittenMember } from '../../members/runtime/written.ts';
import type { Plan } from '../../plan/plan.ts';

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
