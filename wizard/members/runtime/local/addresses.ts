import type { DirState } from '../../../dir/dir-state.ts';
import { readMemberPid } from '../../../dir/pid-files.ts';
import { isIpAddress, isLoopback, isUnspecified } from '../../../plan/address.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { clientUrl, listenAddress, peerHostOf, peerListenAddress, peerUrl, quorumSize } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { probePort } from '../ports.ts';
import { knownAddress } from './known-members.ts';
import { hasLostAddress, hasLostPeers } from './lost-address.ts';

// Supports moving local members whose address or ports were changed in the plan. A majority that is still reachable has
// to accept the change.

/**
 * Returns the plan with the addresses that members use until they are moved. Running members keep their old address.
 * Stopped members start at the new one, unless the rest would then have no quorum. A member whose old address this
 * machine has lost always gets the new one.
 */
export async function planWithCurrentAddresses(plan: Plan, dirState: DirState): Promise<Plan> {
  const { members } = plan;
  const looked = members.map(async (member) => {
    const known = await knownAddress(dirState, member.name);
    const before = (await movesFromLostAddress(plan, dirState, member)) ? member : { ...member, ...known };
    return {
      member,
      before,
      isMoved: hasDifferentAddress(member, before),
      runs: (await readMemberPid(dirState.dir, member.name)) !== undefined,
    };
  });
  const found = await Promise.all(looked);
  const away = found.filter(({ isMoved, runs }) => isMoved && !runs).length;
  const needed = members.length > 1 && members.length - away < quorumSize(members.length);
  return { ...plan, members: found.map(({ member, before, runs }) => (runs || needed ? before : member)) };
}

/** Whether the member can simply start at the plan's address, because this machine no longer has its previous one. */
export async function movesFromLostAddress(plan: Plan, dirState: DirState, member: Member): Promise<boolean> {
  const before = { ...member, ...(await knownAddress(dirState, member.name)) };
  return before.host !== member.host && !hasLostPeers(plan, before) && hasLostAddress(before);
}

export const hasDifferentAddress = (one: Member, other: Member): boolean =>
  clientUrl(one) !== clientUrl(other) || peerUrl(one) !== peerUrl(other);

/**
 * Checks that a moving member's new ports are free, except those that it already uses.
 * @throws {@link WizardError} `port-in-use` if one is not.
 */
export async function checkNewPorts(member: Member, before: Member): Promise<void> {
  const { name } = member;
  const sockets = (each: Member) => [
    { host: listenAddress(each), port: each.clientPort },
    { host: peerListenAddress(each), port: each.peerPort },
    // A member with a loopback peer address also serves clients there: see `ownListeners`.
    ...[peerHostOf(each)].filter(isLoopback).map((host) => ({ host, port: each.clientPort })),
  ];
  // `localhost` and 0.0.0.0 may overlap with a socket that the member already has.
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
