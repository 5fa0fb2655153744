// Chooses the addresses of members from what their servers report. Pure.

import { isIPv4 } from 'node:net';
import { canonicalHost, isLoopback } from './address.ts';
import type { Member } from './plan.ts';
import { hostRule } from './rules.ts';

export interface ServerNetwork {
  /** The host name or address that ssh connects to. */
  readonly sshHost: string;
  /** What `sshHost` resolves to on this machine. */
  readonly resolved: readonly string[];
  /**
   * The server's own addresses. The first are the address at which ssh arrived, and the address of its default route.
   */
  readonly own: readonly string[];
}

const isRoutable = (address: string): boolean => !isLoopback(address) && !/^(fe80:|169\.254\.)/.test(address);

/** Returns the public address of a server behind NAT, as in most clouds, or undefined for any other server. */
export const publicAddress = ({ resolved, own }: ServerNetwork): string | undefined =>
  resolved.some((address) => own.includes(address)) ? undefined : resolved.find(isRoutable);

/**
 * Chooses one of each server's own addresses. The entry is undefined for a server that shares all its addresses with
 * others.
 */
export function chooseAddresses(servers: readonly ServerNetwork[]): readonly (string | undefined)[] {
  // Docker's bridge, for example, has the same address on every server.
  const isUnique = (address: string): boolean => servers.filter(({ own }) => own.includes(address)).length === 1;
  const candidates = servers.map(({ resolved, own }) =>
    [...own.filter((address) => resolved.includes(address)), ...own].filter(isRoutable).filter(isUnique),
  );
  if (servers.length === 1) return [candidates[0]?.[0] ?? '127.0.0.1'];
  // A member's certificate has to contain the address that it connects from, so all use one IP version.
  const isMixed = new Set(candidates.map(([first = '']) => isIPv4(first))).size > 1;
  const usesIPv4 = candidates.every((addresses) => addresses.some(isIPv4));
  return candidates.map((addresses) => addresses.find((each) => !isMixed || isIPv4(each) === usesIPv4) ?? addresses[0]);
}

/**
 * Returns `listen` and `addresses` for a member that clients reach at `host`.
 * @param address - The server's address from `chooseAddresses`.
 */
export function addressFields(
  host: string,
  server: ServerNetwork,
  address: string,
): Pick<Member, 'listen' | 'addresses'> {
  const isOwn = isLoopback(host) || server.own.includes(canonicalHost(host));
  const names = [...(isOwn ? [] : [address]), server.sshHost].filter(
    (name) => hostRule(name) === undefined && isRoutable(name) && canonicalHost(name) !== canonicalHost(host),
  );
  return { addresses: [...new Set(names)], ...(!isOwn && { listen: address }) };
}
