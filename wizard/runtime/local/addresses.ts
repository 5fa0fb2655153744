import type { EtcdClient } from '#cluster';
import { WizardError } from '../../errors.js';
import type { Member, Plan } from '../../plan/plan.js';
import { asRoot } from '../../store/client.js';
import { healthyWithinMs, waitUntilHealthy } from '../../store/health.js';
import { retryUntil } from '../../store/membership.js';
import { peerUrl } from '../member-settings.js';
import type { UpOptions } from './checks.js';
import { knownAddress, rememberMembers } from './known-members.js';
import { launchOf } from './launch.js';
import { majorityOf } from './member-faults.js';
import { type StartedMember, startMember, stopMember } from './member-process.js';
import { isLeftBehind, pidOf } from './pid-files.js';
import { probePort } from './ports.js';

// Moves members whose address or ports were changed in the plan. A majority that can still be reached has to accept the change.

/**
 * The plan with the addresses at which members run until they are moved: running ones keep theirs, and so do stopped ones if the
 * rest would be no majority. All others are started at their new address.
 */
export async function presentPlan(plan: Plan, dir: string): Promise<Plan> {
  const { members } = plan;
  const looked = members.map(async (member) => {
    const known = await knownAddress(dir, member.name);
    const before = known === undefined ? member : { ...member, ...known };
    return {
      member,
      before,
      isMoved: isElsewhere(member, before),
      runs: (await pidOf(dir, member.name)) !== undefined,
    };
  });
  const found = await Promise.all(looked);
  const away = found.filter(({ isMoved, runs }) => isMoved && !runs).length;
  const needed = members.length > 1 && members.length - away < majorityOf(members.length);
  return { ...plan, members: found.map(({ member, before, runs }) => (runs || needed ? before : member)) };
}

const isElsewhere = (one: Member, other: Member): boolean =>
  one.host !== other.host || one.clientPort !== other.clientPort || one.peerPort !== other.peerPort;

/** Updates the members' peer URLs in the cluster. @throws ClusterError */
export async function updatePeerUrls(
  client: EtcdClient,
  members: readonly Member[],
  options: Pick<UpOptions, 'signal' | 'progress'>,
): Promise<void> {
  const { signal, progress } = options;
  const urls = new Map(members.map((member) => [member.name, peerUrl(member)]));
  const outdated = async () =>
    (await client.memberList({ signal })).flatMap(({ id, name, peerUrls }) => {
      const url = urls.get(name);
      return url === undefined || peerUrls.includes(url) ? [] : [{ id, name, url }];
    });
  const update = async (): Promise<void> => {
    for (const { id, name, url } of await outdated()) {
      progress(`updating the peer URL of ${name} to ${url}`);
      await client.memberUpdate(id, [url], { signal });
    }
  };
  await retryUntil(async () => (await outdated()).length === 0, update, options);
}

/**
 * Restarts members whose address or folder is another one by now, one after the other, each once the one before is healthy.
 * @param present where they run
 * @returns the new processes
 * @throws WizardError port-in-use, unhealthy · ClusterError
 */
export async function moveMembers(options: UpOptions, present: Plan): Promise<readonly StartedMember[]> {
  const { plan, dir, signal, progress } = options;
  const moved: StartedMember[] = [];
  let now = present;
  for (const member of plan.members) {
    const before = now.members.find(({ name }) => name === member.name);
    if (before === undefined) continue;
    if (!isElsewhere(member, before) && !(await isLeftBehind(dir, member.name))) continue;
    progress(`restarting ${member.name} at ${peerUrl(member)}`);
    await checkNewPorts(member, before);
    await asRoot(now, dir, (client) => updatePeerUrls(client, [member], options));
    await stopMember(dir, member.name);
    moved.push(await startMember(dir, member.name, await launchOf(plan, member, dir)));
    await rememberMembers(dir, [member]);
    now = { ...now, members: now.members.map((each) => (each.name === member.name ? member : each)) };
    const limits = { dir, timeoutMs: healthyWithinMs, signal };
    await asRoot(now, dir, (client) => waitUntilHealthy(client, [member], limits));
  }
  return moved;
}

/** Ports that the member keeps are in use by itself. @throws WizardError port-in-use */
async function checkNewPorts({ name, host, clientPort, peerPort }: Member, before: Member): Promise<void> {
  const own = host === before.host ? [before.clientPort, before.peerPort] : [];
  for (const port of [clientPort, peerPort]) {
    const finding = own.includes(port) ? undefined : await probePort(host, port);
    if (finding === undefined) continue;
    const what = `member ${name} can't be moved: ${finding.what}`;
    throw new WizardError('port-in-use', what, { name, port, hint: finding.hint ?? 'choose another port' });
  }
}
