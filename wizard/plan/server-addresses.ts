// Chooses the addresses of members from what their servers report. Pure.

import { isIPv4 } from 'node:net';
import { canonicalHost, isLoopback } from './address.js';
import type { Member } from './plan.js';
import { hostRule } from './rules.js';

export interface ServerNetwork {
  /** The host name or address that ssh connects to. */
  readonly sshHost: string;
  /** What `sshHost` resolves to on this machine. */
  readonly resolved: readonly string[];
  /** Its own addresses, beginning with the one at which ssh arrived and that of its default route. */
  readonly own: readonly string[];
}

const isRoutable = (address: string): boolean => !isLoopback(address) && !/^(fe80:|169\.254\.)/.test(address);

/** The address in front of a server behind NAT, as in most clouds. */
export const publicAddress = ({ resolved, own }: ServerNetwork): string | undefined =>
  resolved.some((address) => own.includes(address)) ? undefined : resolved.find(isRoutable);

/** One own address for each server; undefined for a server that has none that the others lack. */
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
 * The plan's further fields for a member that clients reach at `host`.
 * @param address - from `chooseAddresses`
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
