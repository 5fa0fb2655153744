// Parses and checks a member's address from the command line.

import { isIP } from 'node:net';
import { findFreePorts, probePort } from '../../../../members/runtime/ports.ts';
import { isLoopback, isUnspecified, urlHost } from '../../../../plan/address.ts';
import { hasPeerNetwork, type Member, type NewMember, type Plan, peerHostOf } from '../../../../plan/plan.ts';
import { addressFields, publicAddress } from '../../../../plan/server-addresses.ts';
import { isLogin, parseServer } from '../../../../plan/server-list.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { quoteValue } from '../../../../util/format.ts';
import type { Context } from '../../command.ts';
import { parseMemberLine } from '../../prompts/member-line.ts';
import { canDeployOverSsh } from '../../prompts/offers.ts';

/** Logs in to USER@HOST over SSH, and chooses the new member's address as the wizard does. */
async function memberOnServer(context: Context, plan: Plan, name: string, login: string): Promise<NewMember> {
  if (!canDeployOverSsh(plan))
    throw usageError(`members with run: ${plan.cluster.run} have no SSH login`, 'give only the address');
  const { surveyServers } = await import('../../../../members/runtime/ssh/survey.ts');
  const [server] = await surveyServers({ servers: [parseServer(login)], ssh: plan.cluster.ssh ?? {} }, context);
  if (server === undefined || server instanceof WizardError) throw server;
  const usesPublicAddresses = plan.members.every(({ listen }) => listen !== undefined);
  const host = (usesPublicAddresses ? publicAddress(server) : undefined) ?? server.address;
  return {
    ...parseMemberLine(`${name} ${host}`),
    ssh: server.destination,
    ...addressFields(host, server, server.address),
  };
}

export interface NamedAddress {
  readonly name: string;
  readonly address?: string | undefined;
}

/** Splits `NAME=ADDRESS`. The address is undefined for a plain name. */
export function splitNamedAddress(text: string): NamedAddress {
  const [name = '', address] = text.split(/=(.*)/, 2);
  return { name, address };
}

/** Reads the arguments `NAME [ADDRESS]` or `NAME=ADDRESS`. */
export function parseMemberArguments(given: NamedAddress): NamedAddress {
  const { name, address } = splitNamedAddress(given.name);
  if (address === undefined) return { name, address: given.address };
  if (address === '') throw usageError(`${name} needs an address`, 'write it after the =');
  if (given.address !== undefined)
    throw usageError(`${name} has two addresses: ${address} and ${given.address}`, 'give the address once');
  return { name, address };
}

const isAddress = (word: string): boolean => isIP(word) !== 0 || /[:@]/.test(word);

/**
 * Reads the arguments of `member add`. Two plain words are a name and its address, unless the members use loopback and
 * the second word can only be a name.
 */
export function parseMemberList({ members }: Plan, words: readonly string[]): readonly NamedAddress[] {
  const [name = '', second = ''] = words;
  const isName =
    members.every(({ host }) => isLoopback(host)) && /^[a-z][a-z\d-]*$/i.test(second) && !isLoopback(second);
  if (words.length === 2 && !second.includes('=') && !isName) return [parseMemberArguments({ name, address: second })];
  const listed = words.map((word) => parseMemberArguments({ name: word }));
  const address = listed.find((each) => each.address === undefined && isAddress(each.name));
  if (address !== undefined)
    throw usageError(`${address.name} is an address without a name`, 'write each of several members as NAME=ADDRESS');
  const twice = listed.find((each, at) => listed.findIndex((other) => other.name === each.name) < at);
  if (twice !== undefined) throw usageError(`${twice.name} is listed twice`);
  return listed;
}

/** Splits `ADDRESS,PEERHOST`. If only digits follow the comma, they are a peer port and stay part of the address. */
function splitPeerHost(typed: string): { readonly address: string; readonly peerHost: string | undefined } {
  const [, address, peerHost] = /^(.+),(?!\d+$)\[?([^,\]]+)\]?$/.exec(typed) ?? [];
  return { address: address ?? typed, peerHost };
}

/** Returns the loopback peer address of a local cluster that uses one, so that a new member need not specify it. */
function loopbackPeerHost({ cluster, members }: Plan, { host }: NewMember): string | undefined {
  const peerHost = members[0]?.peerHost;
  return cluster.run === 'local' && peerHost !== undefined && isLoopback(peerHost) && peerHost !== host
    ? peerHost
    : undefined;
}

/**
 * Parses a new member's address, and logs in to it if it is USER@HOST. A member of the plan that stays on the same host
 * keeps its `peerHost`.
 */
export async function readNewMember(context: Context, plan: Plan, name: string, typed: string): Promise<NewMember> {
  const { address, peerHost: given } = splitPeerHost(typed);
  const member = isLogin(address)
    ? await memberOnServer(context, plan, name, address)
    : parseMemberLine(`${name} ${address}`);
  const existing = plan.members.find((each) => each.name === name && each.host === member.host);
  if (given === undefined && existing === undefined) refuseOtherNetwork(plan, member, ({ host }) => host);
  const peerHost = given ?? existing?.peerHost ?? loopbackPeerHost(plan, member);
  if (peerHost === undefined && existing === undefined && plan.members.every(hasPeerNetwork))
    throw usageError(
      `the members have a separate peer network, so ${name} needs an address in it`,
      `give both addresses: ${address},PEERHOST`,
    );
  const added = { ...member, ...(peerHost && { peerHost }) };
  refuseOtherNetwork(plan, added, peerHostOf);
  return added;
}

/**
 * Chooses an address for a new local member: the first member's host, with free ports. A member that is already in the
 * plan keeps its address, so that the command can be repeated.
 */
export async function chooseAddress({ cluster, members }: Plan, name: string): Promise<NewMember> {
  const existing = members.find((member) => member.name === name);
  if (existing !== undefined) return existing;
  const [first] = members;
  if (cluster.run !== 'local' || first === undefined)
    throw usageError(`${name} needs an address`, command('member add', name, 'HOST'));
  const { host, peerHost, listen } = first;
  const taken = new Set(members.flatMap(({ clientPort, peerPort }) => [clientPort, peerPort]));
  const { clientPort, peerPort } = await findFreePorts(members.length, listen ?? host, taken, probePort);
  const member = parseMemberLine(`${name} ${urlHost(host)}:${clientPort},${peerPort}`);
  return { ...member, ...(peerHost && { peerHost }), ...(listen && { listen }) };
}

/**
 * Rejects a local member whose address is loopback while that of the others is not, or the reverse. For peer addresses,
 * validating the plan would also catch this, but would report it as a mistake in the file.
 */
function refuseOtherNetwork(
  { cluster, members }: Plan,
  member: NewMember,
  addressOf: (member: Pick<Member, 'host' | 'peerHost'>) => string,
): void {
  const other = members.find(({ name }) => name !== member.name);
  if (cluster.run !== 'local' || other === undefined) return;
  const [wanted, usual] = [addressOf(member), addressOf(other)];
  if (isUnspecified(wanted) || isLoopback(wanted) === isLoopback(usual)) return;
  throw new WizardError(
    'plan-refused',
    `${member.name} can't be at ${wanted} while ${other.name} is at ${usual}: either all members use loopback, or none`,
    { hint: `use the address ${urlHost(usual)}:${member.clientPort}` },
  );
}

/**
 * Gives a new member the extra names that all existing members share, for example from `init --san`. With at least two
 * members, such names are taken to belong to the cluster.
 */
export function withClusterAddresses({ members: [first, ...others] }: Plan, member: NewMember): NewMember {
  if (first === undefined || others.length === 0) return member;
  const shared = first.addresses.filter((name) => others.every(({ addresses }) => addresses.includes(name)));
  return { ...member, addresses: [...new Set([...(member.addresses ?? []), ...shared])] };
}

/** Returns the member that replaces `name`: its entry in the plan, moved to `address` if that is given. */
export async function readReplacement(
  context: Context,
  plan: Plan,
  name: string,
  address: string | undefined,
): Promise<Member> {
  const existing = plan.members.find((each) => each.name === name);
  if (address === undefined) {
    if (existing !== undefined) return existing;
    const names = plan.members.map((each) => each.name).join(', ');
    throw usageError(
      `the plan has no member ${quoteValue(name)}`,
      `members: ${names}; if it was already removed, add its address`,
    );
  }
  const typed = await readNewMember(context, plan, name, address);
  if (existing?.host === typed.host) return { ...existing, ...typed };
  // Keep the SSH user, and the settings that do not depend on the address.
  const { keyType, dataDir, settings, ssh } = existing ?? {};
  const [, user] = /^(?:ssh:\/\/)?(.+)@/.exec(ssh ?? '') ?? [];
  const kept = { ...(keyType && { keyType }), ...(dataDir && { dataDir }), ...(settings && { settings }) };
  // Keep the addresses that other members have too. They belong to the cluster, like a load balancer's address.
  const ofOthers = plan.members.flatMap((each) => (each === existing ? [] : each.addresses));
  const shared = existing?.addresses.filter((each) => ofOthers.includes(each)) ?? [];
  const addresses = [...new Set([...(typed.addresses ?? []), ...shared])];
  return { ...kept, ...(user && { ssh: `${user}@${typed.host}` }), ...typed, addresses };
}

/** Fails if another member has the same host and client port. */
export function refuseUsedAddress({ name, host, clientPort }: Member, others: readonly Member[]): void {
  const owner = others.find((each) => each.name !== name && each.host === host && each.clientPort === clientPort);
  if (owner !== undefined)
    throw new WizardError('answer-refused', `${host} port ${clientPort} is the address of ${owner.name}`, {
      hint: `give ${name} another address`,
    });
}
