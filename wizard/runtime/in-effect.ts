// The cluster as it runs while edits of the plan wait for `quorate apply`.

import { join } from 'node:path';
import { listSubfolders } from '#pki';
import { acceptsConnections } from '../client/health.js';
import { membersFolder } from '../dir/layout.js';
import { clientUrl, type Member, type Plan, peerUrl } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import { allowTunnels } from './hosts/allow-tunnels.js';
import { deployedInstanceSuffix } from './hosts/deployed.js';
import { runtimeFor } from './runtimes.js';
import { hasMemberTree, readWrittenMember, type WrittenMember, withWrittenAddress, writtenEngine } from './written.js';

const peerUrlIn = (written: WrittenMember | undefined): string =>
  written?.variables.get('ETCD_INITIAL_ADVERTISE_PEER_URLS') ?? '';

async function readWrittenMembers(dir: string): Promise<ReadonlyMap<string, WrittenMember>> {
  const found = await mapConcurrent(await listSubfolders(join(dir, membersFolder)), async (name) => {
    const written = await readWrittenMember(dir, name);
    return written === undefined ? [] : [[name, written] as const];
  });
  return new Map(found.flat());
}

/** `up` moves a member without rewriting its files, so their address counts only while it accepts connections. */
async function withAddressInEffect(plan: Plan, dir: string, member: Member): Promise<Member> {
  const previous = await withWrittenAddress(dir, member);
  if (clientUrl(previous) === clientUrl(member)) return member;
  allowTunnels({ ...plan, members: [previous] }, dir);
  return (await acceptsConnections(previous)) ? previous : member;
}

/** The plan with the addresses at which its members serve clients. */
export async function withAddressesInEffect(plan: Plan, dir: string): Promise<Plan> {
  return { ...plan, members: await mapConcurrent(plan.members, (member) => withAddressInEffect(plan, dir, member)) };
}

async function clusterInEffect(plan: Plan, dir: string, written: WrittenMember): Promise<Plan['cluster']> {
  const { instance: planned, ...others } = plan.cluster;
  const name = written.variables.get('ETCD_INITIAL_CLUSTER_TOKEN') ?? others.name;
  const cluster = { ...others, name, engine: writtenEngine(written), run: written.run };
  const instance = (await deployedInstanceSuffix(dir))?.slice(1) ?? planned;
  return instance ? { ...cluster, instance } : cluster;
}

/**
 * The plan without the edits that would mislead a command about where the members are and how they run: the cluster's
 * identity, added and renamed members, and their addresses.
 */
export async function planInEffect(plan: Plan, dir: string): Promise<Plan> {
  // A command that needs these files reports what is wrong with them.
  const written = await readWrittenMembers(dir).catch(() => new Map<string, WrittenMember>());
  const [first] = written.values();
  if (first === undefined) return plan;
  const cluster = await clusterInEffect(plan, dir, first);
  const unplanned = [...written.keys()].filter((name) => plan.members.every((member) => member.name !== name));
  const existing = await mapConcurrent(plan.members, async (member) => {
    if (await hasMemberTree(dir, member.name)) return [member];
    const name = unplanned.find((each) => peerUrlIn(written.get(each)) === peerUrl(member));
    if (name !== undefined) return [{ ...member, name }];
    return (await runtimeFor({ ...plan, cluster }).driver.startedMembers(dir)).includes(member.name) ? [member] : [];
  });
  const members = existing.flat();
  return members.length === 0 ? plan : withAddressesInEffect({ ...plan, cluster, members }, dir);
}
