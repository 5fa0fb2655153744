// Members at an address that this machine no longer has, as on a laptop that has joined another network.

import type { DirState } from '../../../dir/dir-state.ts';
import { readMemberPid } from '../../../dir/pid-files.ts';
import { isUnspecified } from '../../../plan/address.ts';
import { listenAddress, type Member, type Plan, peerHostOf } from '../../../plan/plan.ts';
import { type NextStep, renderCommand, renderHint } from '../../../util/errors/hints.ts';
import { detectHostAddress } from '../../../util/host-address.ts';
import { acceptsConnections } from '../../client/health.ts';
import type { MemberFault } from '../runtime.ts';
import { isForeignAddress } from '../ssh/this-machine.ts';
import { wasMember } from './known-members.ts';

/** Whether this machine has lost the member's address. A member that still accepts connections there is behind NAT. */
export const hasLostAddress = async (member: Member): Promise<boolean> =>
  isForeignAddress(member.host) && !(await acceptsConnections(member));

/**
 * Whether this machine has lost the member's peer address in a cluster of several members. They then can't move,
 * because they agree on new peer addresses through their old ones.
 */
export const hasLostPeers = ({ members }: Plan, member: Member): boolean =>
  members.length > 1 && isForeignAddress(peerHostOf(member));

/**
 * Returns the step that temporarily adds the lost address to the loopback interface, so that the cluster can be moved.
 * @param move - The arguments of the command that moves the cluster.
 */
export function borrowAddressSteps(member: Member, move: readonly string[]): readonly NextStep[] {
  const address = peerHostOf(member);
  const family = address.includes(':') ? 'inet6 ' : '';
  const [add, remove] =
    process.platform === 'darwin'
      ? [`sudo ifconfig lo0 ${family}${address} alias`, `sudo ifconfig lo0 ${family}${address} -alias`]
      : [`sudo ip address add ${address} dev lo`, `sudo ip address flush dev lo to ${address}`];
  const text = 'the members reach each other at that address, so they need it once more for the move';
  return [{ text, shell: `${add} && ${renderCommand(move)}; ${remove}` }];
}

/**
 * Returns a fault if this machine has lost the member's address. A member that listens on all addresses may be behind
 * NAT, so it is diagnosed only while it is running.
 */
export async function lostAddressFault(
  plan: Plan,
  dirState: DirState,
  member: Member,
): Promise<MemberFault | undefined> {
  const { name, host } = member;
  const listen = listenAddress(member);
  const isEvident = isForeignAddress(listen) || (await readMemberPid(dirState.dir, name)) !== undefined;
  if (!isEvident || !(await hasLostAddress(member)) || !(await wasMember(dirState, name))) return undefined;
  const own = detectHostAddress(host);
  const address = own !== undefined && isUnspecified(listen) ? listen : (own ?? '127.0.0.1');
  const command = ['apply', '--listen', address];
  const steps = hasLostPeers(plan, member)
    ? borrowAddressSteps(member, command)
    : [{ text: 'to move the cluster', command }];
  return { name, why: `this machine no longer has the address ${host}`, next: renderHint(steps), command };
}
