// Sends requests to the store through SSH when this machine can reach no member directly, as behind a bastion host.
// Requests to a separate peer network always go through SSH.

import { isUnspecified, urlHost } from '../../../plan/address.ts';
import { hasPeerNetwork, listenAddress, type Member, peerHostOf, peerListenAddress } from '../../../plan/plan.ts';
import { tryConnect } from '../../client/transport.ts';
import type { HostConnection } from './connection.ts';
import { SshChannel } from './ssh.ts';

interface Target {
  readonly member: Member;
  readonly connection: () => HostConnection;
  readonly usesSsh: () => Promise<boolean>;
}

const probeTimeoutMs = 2_000;
/**
 * How long a tunnel is reused. This is shorter than the time for which ssh keeps an idle connection and its tunnels.
 */
const forwardValidMs = 100_000;

/** Succeeds if something listens on port $1. */
const listensScript = `cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -q ":$(printf %04X "$1") [0:]* 0A "`;

const anyTrue = (checks: readonly Promise<boolean>[]): Promise<boolean> =>
  Promise.any(checks.map(async (check) => (await check) || Promise.reject())).catch(() => false);

/** How to reach the members. It is `unknown` while none listens, because a closed port looks like a firewalled one. */
type Route = 'direct' | 'ssh' | 'unknown';

interface TunnelOptions {
  readonly signal: AbortSignal;
  readonly debug?: ((text: string) => void) | undefined;
  readonly warn?: (text: string) => void;
}

function addressOnHost(member: Member, port: number): string {
  const address = port === member.peerPort ? peerListenAddress(member) : listenAddress(member);
  return isUnspecified(address) ? '127.0.0.1' : urlHost(address);
}

export class Tunnels {
  readonly #options: TunnelOptions;
  readonly #targets = new Map<string, Target>();
  readonly #sockets = new Map<string, { readonly path: Promise<string | undefined>; readonly openedAt: number }>();
  readonly #withoutForwarding = new Set<string>();
  #route: Promise<Route> | undefined;
  #retryAt = Number.POSITIVE_INFINITY;

  constructor(options: TunnelOptions) {
    this.#options = options;
  }

  add(member: Member, connection: Target['connection'], usesSsh: Target['usesSsh']): void {
    this.#targets.set(`${member.host} ${member.clientPort}`, { member, connection, usesSsh });
  }

  /** Forgets the route, and the tunnels that could not be opened. */
  reset(): void {
    this.#route = undefined;
    this.#sockets.clear();
    this.#withoutForwarding.clear();
  }

  /** The socket that leads to this port; undefined to connect directly. */
  async socketFor(host: string, port: number): Promise<string | undefined> {
    const targets = [...this.#targets.values()];
    const peer = targets.find(
      ({ member }) => hasPeerNetwork(member) && peerHostOf(member) === host && member.peerPort === port,
    );
    const target = peer ?? targets.find(({ member }) => member.host === host);
    if (target === undefined || !(await target.usesSsh())) return undefined;
    // Always tunnel to a peer network, because the same address may belong to another machine in the local network.
    if (peer !== undefined) return this.#socketTo(peer, host, port);
    if (this.#route === undefined || performance.now() > this.#retryAt) {
      this.#retryAt = Number.POSITIVE_INFINITY;
      this.#route = this.#chooseRoute();
    }
    return (await this.#route) === 'ssh' ? this.#socketTo(target, host, port) : undefined;
  }

  #socketTo(target: Target, host: string, port: number): Promise<string | undefined> {
    const key = `${host} ${port}`;
    const known = this.#sockets.get(key);
    if (known !== undefined && performance.now() - known.openedAt < forwardValidMs) return known.path;
    const path = this.#open(target, port);
    this.#sockets.set(key, { path, openedAt: performance.now() });
    return path;
  }

  async #chooseRoute(): Promise<Route> {
    const { signal, debug } = this.#options;
    const targets = [...this.#targets.values()];
    const probe = ({ member }: Target) => tryConnect({ host: member.host, port: member.clientPort }, probeTimeoutMs);
    const probes = targets.map(probe);
    if (await anyTrue(probes.map(async (result) => (await result) === 'open'))) return 'direct';
    const isBlocked = async (target: Target): Promise<boolean> => {
      const connection = target.connection();
      await connection.login(signal, true);
      await connection.runUnprivileged(listensScript, [String(target.member.clientPort)], { signal });
      // Probe again, because the member may have begun to listen since the first attempt.
      return (await probe(target)) !== 'open' && this.#canForward(target);
    };
    if (await anyTrue(targets.map(isBlocked))) {
      debug?.('no member can be reached directly: sending requests through SSH');
      return 'ssh';
    }
    this.#retryAt = performance.now() + probeTimeoutMs;
    return 'unknown';
  }

  /**
   * Whether the host's sshd allows port forwarding. Warns once if it does not, because the member then seems to be
   * down.
   */
  async #canForward({ member, connection }: Target): Promise<boolean> {
    const { signal, warn } = this.#options;
    const { name, host, clientPort } = member;
    const { channel } = connection();
    if (!(channel instanceof SshChannel) || this.#withoutForwarding.has(name)) return false;
    if (!(await channel.refusesForwarding(addressOnHost(member, clientPort), clientPort, signal))) return true;
    this.#withoutForwarding.add(name);
    warn?.(
      `${name} is running, but this machine can't reach port ${clientPort} of ${host}, and its sshd refuses port forwarding. Open that port to this machine, or allow forwarding in sshd_config (AllowTcpForwarding, DisableForwarding)`,
    );
    return false;
  }

  async #open(target: Target, port: number): Promise<string | undefined> {
    const { signal } = this.#options;
    const connection = target.connection();
    if (!(connection.channel instanceof SshChannel)) return undefined;
    try {
      await connection.login(signal, true);
      // Opens the shared connection again if it has been idle for too long.
      await connection.runUnprivileged('true', [], { signal });
      return await connection.channel.forward(addressOnHost(target.member, port), port, signal);
    } catch {
      // The direct attempt then reports this member as unreachable.
      signal.throwIfAborted();
      return undefined;
    }
  }
}
