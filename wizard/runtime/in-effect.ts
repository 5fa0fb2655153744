// Reconstructs the plan as it is in effect, without the edits that still wait for `quorate apply`.

import { join } from 'node:path';
import { listSubfolders } from '#pki';
import { withRootClient } from '../client/client.js';
import { acceptsConnections } from '../client/health.js';
import { listEntryOf } from '../client/member-match.js';
import { requestList } from '../client/survey.js';
import { membersFolder } from '../dir/layout.js';
import { clientUrl, type Member, type Plan, peerUrl } from '../plan/plan.js';
import { mapConcurrent } from '../util/concurrent.js';
import { allowTunnels } from './hosts/allow-tunnels.js';
import { deployedInstanceSuffix } from './hosts/deployed.js';
import { runtimeFor } from './runtimes.js';
import {
  hasMemberTree,
  memberFromFiles,
  readWrittenMember,
  type WrittenMember,
  withWrittenAddress,
  writtenAddresses,
  writtenEngine,
} from './written.js';

const peerUrlIn = (written: WrittenMember | undefined): string =>
  written?.variables.get('ETCD_INITIAL_ADVERTISE_PEER_URLS') ?? '';

async function readWrittenMembers(dir: string): Promise<ReadonlyMap<string, WrittenMember>> {
  const found = await mapConcurrent(await listSubfolders(join(dir, membersFolder)), async (name) => {
    const written = await readWrittenMember(dir, name);
    return written === undefined ? [] : [[name, written] as const];
  });
  return new Map(found.flat());
}

/**
 * Returns the member with the client address from its files if that accepts connections, or else unchanged. The files
 * may be outdated, because `up` moves a member without rewriting them.
 */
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

/** Returns the member with the addresses from its files, unless it responds only at the plan's address. */
async function withoutPendingMove(plan: Plan, dir: string, member: Member, written?: WrittenMember): Promise<Member> {
  const addresses = written && writtenAddresses(written);
  if (addresses === undefined) return member;
  const { peerHost: _, ...others } = member;
  const previous = { ...others, ...addresses };
  const isSame = (urlOf: typeof clientUrl): boolean => new URL(urlOf(previous)).host === new URL(urlOf(member)).host;
  if (isSame(clientUrl)) return isSame(peerUrl) ? member : previous;
  allowTunnels({ ...plan, members: [previous, member] }, dir);
  const hasMoved = !(await acceptsConnections(previous)) && (await acceptsConnections(member));
  return hasMoved ? member : previous;
}

/**
 * Keeps the members that the cluster lists, since one that was removed with etcdctl still has its files. If the cluster
 * does not respond, all are kept.
 */
async function filterListed(plan: Plan, dir: string, members: readonly Member[]): Promise<readonly Member[]> {
  if (members.length === 0) return [];
  allowTunnels(plan, dir);
  const list = await withRootClient(plan, dir, (client) => requestList(client, 'serializable', {})).catch(
    () => undefined,
  );
  return members.filter((member) => list === undefined || listEntryOf(list, member) !== undefined);
}

/** Sorts members in the order of the written ETCD_INITIAL_CLUSTER, which is also their order in the kits. */
function inWrittenOrder(members: readonly Member[], { variables }: WrittenMember): readonly Member[] {
  const names = (variables.get('ETCD_INITIAL_CLUSTER') ?? '').split(',').map((entry) => entry.split('=')[0]);
  const positionOf = ({ name }: Member): number => (names.includes(name) ? names.indexOf(name) : names.length);
  return members.toSorted((a, b) => positionOf(a) - positionOf(b));
}

/**
 * Returns the plan without pending edits that would mislead a command about where the members are and how they run.
 * These are edits to the cluster's identity and to addresses, and added, deleted or renamed members.
 */
export async function planInEffect(plan: Plan, dir: string): Promise<Plan> {
  // Ignore unreadable files here. A command that needs them reports the error itself.
  const written = await readWrittenMembers(dir).catch(() => new Map<string, WrittenMember>());
  const [first] = written.values();
  if (first === undefined) return plan;
  const running = { ...plan, cluster: await clusterInEffect(plan, dir, first) };
  const unplanned = [...written].filter(([name]) => plan.members.every((member) => member.name !== name));
  const existing = await mapConcurrent(plan.members, async (member) => {
    if (await hasMemberTree(dir, member.name))
      return withoutPendingMove(running, dir, member, written.get(member.name));
    return (await runtimeFor(running).driver.startedMembers(dir)).includes(member.name) ? member : undefined;
  });
  const restored = await mapConcurrent(unplanned, async ([name, files]) => {
    // A copy of a member's folder, such as m1.old, is not a member.
    if (files.variables.get('ETCD_NAME') !== name) return undefined;
    const renamed = plan.members.find((member) => peerUrl(member) === peerUrlIn(files));
    if (renamed === undefined) return memberFromFiles(dir, name, files);
    return written.has(renamed.name) ? undefined : withoutPendingMove(running, dir, { ...renamed, name }, files);
  });
  const planned = existing.filter((member) => member !== undefined);
  const others = restored.filter((member) => member !== undefined);
  const members = [...planned, ...(await filterListed({ ...running, members: planned }, dir, others))];
  return members.length === 0 ? plan : { ...running, members: inWrittenOrder(members, first) };
}
