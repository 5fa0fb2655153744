// The invariant of convergence. Each member is asked on its own, because a second cluster looks healthy from the
// inside.

import { credentialsOf } from './clients.ts';
import { describeResponse, etcdctlWithRetries } from './etcdctl.ts';
import { execute } from './processes.ts';
import { allChecks, Violation } from './violation.ts';
import type { World } from './world.ts';

type PlacedMember = [name: string, host: number];

/** The cluster ID, and the IDs of the members. They are not parsed, because JSON numbers lose digits. */
async function membershipAt(world: World, member: PlacedMember): Promise<string> {
  const [json = ''] = await world.askAsRoot('convergence', ['member', 'list', '--write-out=json'], [member]);
  const ids = json.match(/"(cluster_id|ID)":\d+/g);
  if (ids === null) throw new Error(`etcdctl printed no IDs: ${json}`);
  return ids.toSorted().join(' ');
}

async function checkOneMembership(world: World, members: readonly PlacedMember[]): Promise<void> {
  const views = await Promise.all(members.map((member) => membershipAt(world, member)));
  if (new Set(views).size === 1) return;
  const lines = members.map(([name], at) => `${name}: ${views[at]}`);
  throw new Violation('convergence', `the members are not one cluster:\n${lines.join('\n')}`);
}

async function checkAuthEnabled(world: World, [name, host]: PlacedMember): Promise<void> {
  const { site } = world;
  const credentials = { ...(await credentialsOf(world.bystanderKit())), endpoints: [site.endpoint(host)] };
  const response = await etcdctlWithRetries(site, credentials, ['get', '/other']);
  if (response.outcome !== 'denied')
    throw new Violation('convergence', `at ${name}, a read without permission is ${describeResponse(response)}`);
}

/** These members have one cluster ID and one member list, and enforce permissions. */
export async function checkConvergence(world: World, members = world.servingMembers()): Promise<void> {
  // First, because a linearizable read lets each member catch up. etcd 3.4 lists members from its own state.
  await allChecks(members.map((member) => checkAuthEnabled(world, member)));
  await checkOneMembership(world, members);
}

/** While the plan is only partly applied: a new member runs only if the cluster lists it. */
export async function checkNoSecondCluster(world: World): Promise<void> {
  const { site, model, target } = world;
  for (const [name, host] of Object.entries(target.members)) {
    if (name in model.members || !(await site.isRunning(name, host))) continue;
    const list = await world.askAsRoot('convergence', ['member', 'list']);
    if (!list.some((line) => line.includes(site.peerUrl(host))))
      throw new Violation('convergence', `${name} runs, but the cluster does not list it`);
  }
}

/** openssl accepts the member's certificate for this name. */
export async function checkServedName(world: World, member: string, name: string): Promise<void> {
  const { site, model } = world;
  const { ca, certificate, key } = await world.rootCredentials();
  const { host } = new URL(site.endpoint(model.members[member] ?? 0));
  const connection = ['-connect', host, '-CAfile', ca, '-cert', certificate, '-key', key];
  const { stdout } = await execute(site.onAdminMachine('openssl', 's_client', ...connection, '-verify_hostname', name));
  if (!stdout.includes(`Verified peername: ${name}`))
    throw new Violation('convergence', `${member} presents no valid certificate for ${name}`);
}
