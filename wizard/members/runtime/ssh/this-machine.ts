// Members whose host is the machine that runs the command.

import { spawn } from 'node:child_process';
import { hostname, networkInterfaces } from 'node:os';
import { canonicalHost, isIpAddress, isLoopback, isUnspecified } from '../../../plan/address.ts';
import type { Member } from '../../../plan/plan.ts';
import type { Channel } from './channel.ts';

export const ownAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((each = []) => each.map(({ address }) => address));

/** Whether this is an address or the host name of this machine. */
export const isOwnHost = (host: string): boolean =>
  isLoopback(host) || [hostname().toLowerCase(), ...ownAddresses()].includes(canonicalHost(host));

/** Whether this is an IP address that this machine does not have. */
export const isForeignAddress = (host: string): boolean =>
  isIpAddress(host) && !isUnspecified(host) && !isOwnHost(host);

/**
 * Whether the member's host is this machine. The plan's `local` flag is not enough, because another administrator has
 * the same plan on another machine.
 */
export const runsOnThisMachine = ({ local, host, listen }: Pick<Member, 'local' | 'host' | 'listen'>): boolean =>
  local === true && (isOwnHost(host) || (listen !== undefined && isOwnHost(listen)));

/**
 * The channel to this machine. Like sshd, it runs each command in a new session, without the caller's terminal and
 * environment.
 */
export const localChannel: Channel = {
  destination: 'this machine',
  label: 'on this machine:',
  spawn: (command, signal) =>
    spawn('/bin/sh', ['-c', command], {
      cwd: '/',
      env: { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin' },
      detached: true,
      signal,
    }),
  explain: () => undefined,
  loginAtTerminal: async () => {},
};
