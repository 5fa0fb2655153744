import { readMemberPid } from '../../dir/pid-files.js';
import { WizardError } from '../../errors/errors.js';
import { isIpAddress, isLoopback, isUnspecified } from '../../plan/address.js';
import type { Member, Plan } from '../../plan/plan.js';
import { clientUrl, listenAddress, peerHostOf, peerListenAddress, peerUrl, quorumSize } from '../../plan/plan.js';
import { probePort } from '../ports.js';
import { knownAddress } from './known-members.js';
import { hasLostAddress, hasLostPeers } from './lost-address.js';

// Moves members whose address or ports were changed in the plan. A majority that is still reachable has to accept the
// change.

/**
 * The plan with the addresses at which members run until they are moved: running ones keep theirs, and so do stopped ones if the
 * rest would be no majority. All others are started at their new address, as is one whose address this machine has lost.
 */
export async function planWithCurrentAddresses(plan: Plan, dir: string): Promise<Plan> {
  const { members } = plan;
  const looked = members.map(async (member) => {
    const known = await knownAddress(dir, member.name);
    const before = (await movesFromLostAddress(plan, dir, member)) ? member : { ...member, ...known };
    return {
      member,
      before,
      isMoved: hasDifferentAddress(member, before),
      runs: (await readMemberPid(dir, member.name)) !== undefined,
    };
  });
  const found = await Promise.all(looked);
  const away = found.filter(({ isMoved, runs }) => isMoved && !runs).length;
  const needed = members.length > 1 && members.length - away < quorumSize(members.length);
  return { ...plan, members: found.map(({ member, before, runs }) => (runs || needed ? before : member)) };
}

/** Whether the member can simply start at the plan's address, because this machine no longer has its previous one. */
export async function movesFromLostAddress(plan: Plan, dir: string, member: Member): Promise<boolean> {
  const before = { ...member, ...(await knownAddress(dir, member.name)) };
  return before.host !== member.host && !hasLostPeers(plan, before) && hasLostAddress(before);
}

export const hasDifferentAddress = (one: Member, other: Member): boolean =>
  clientUrl(one) !== clientUrl(other) || peerUrl(one) !== peerUrl(other);

/** Skips the ports that the member already uses. @throws WizardError port-in-use */
export async function checkNewPorts(member: Member, before: Member): Promise<void> {
  const { name } = member;
  const sockets = (each: Member) => [
    { host: listenAddress(each), port: each.clientPort },
    { host: peerListenAddress(each), port: each.peerPort },
    // See `ownListeners`.
    ...[peerHostOf(each)].filter(isLoopback).map((host) => ({ host, port: each.clientPort })),
  ];
  // `localhost` and 0.0.0.0 may stand for a socket that the member has now.
  const isSpecific = (host: string): boolean => isIpAddress(host) && !isUnspecified(host);
  for (const { host, port } of sockets(member)) {
    const mayBeOwn = sockets(before).some(
      (own) => own.port === port && (own.host === host || ![own.host, host].every(isSpecific)),
    );
    const finding = mayBeOwn ? undefined : await probePort(host, port);
    if (finding === undefined) continue;
    const what = `member ${name} can't be moved: ${finding.what}`;
    throw new WizardError('port-in-use', what, { name, port, hint: finding.hint ?? 'choose another port' });
  }
}
