// The SSH connections of one command, which all its steps share.

import assert from 'node:assert';
import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dropConnections, withTransport } from '../../client/transport.ts';
import { PortForwards } from '../kubectl/port-forwards.ts';
import { type ConnectionOptions, HostConnection } from './connection.ts';
import { SshPrompts } from './prompts.ts';
import { SshChannel, type SshPlan, type SshTarget, sshArguments } from './ssh.ts';
import { localChannel, runsOnThisMachine } from './this-machine.ts';
import { Tunnels } from './tunnels.ts';

export interface PoolOptions extends ConnectionOptions {
  readonly signal: AbortSignal;
  readonly warn?: (text: string) => void;
}

export class SshPool {
  readonly options: PoolOptions;
  readonly tunnels: Tunnels;
  readonly portForwards: PortForwards;
  readonly #channels = new Map<string, SshChannel>();
  readonly #connections = new Map<string, HostConnection>();
  #folder: string | undefined;
  #prompts: SshPrompts | undefined;

  constructor(options: PoolOptions) {
    this.options = options;
    this.tunnels = new Tunnels(options);
    this.portForwards = new PortForwards(options);
  }

  /** Returns the connection to a member's host, which is opened on first use. */
  connectionTo(plan: SshPlan, member: SshTarget, dir: string): HostConnection {
    const destination = member.ssh ?? member.host;
    const args = sshArguments(plan, member, dir);
    const isLocal = runsOnThisMachine(member);
    const key = JSON.stringify([member.name, isLocal || [destination, args]]);
    const connection =
      this.#connections.get(key) ??
      new HostConnection(member.name, isLocal ? localChannel : this.#channelTo(destination, args), this.options);
    this.#connections.set(key, connection);
    return connection;
  }

  #channelTo(destination: string, args: readonly string[]): SshChannel {
    const key = JSON.stringify([destination, args]);
    this.#folder ??= mkdtempSync(join(tmpdir(), 'quorate-'));
    if (this.options.withTerminal !== undefined) this.#prompts ??= new SshPrompts(this.#folder, this.options.signal);
    const controlPath = join(this.#folder, String(this.#channels.size));
    return this.#channels.getOrInsertComputed(key, () => new SshChannel(destination, args, controlPath, this.#prompts));
  }

  /** Forgets which hosts could be reached, so that each is tried again. Open logins are reused. */
  reset(): void {
    this.#connections.clear();
    this.tunnels.reset();
    dropConnections();
  }

  /** Whether this command has used SSH. */
  get hasChannels(): boolean {
    return this.#channels.size > 0;
  }

  async close(): Promise<void> {
    this.#prompts?.close();
    await this.portForwards.close();
    await Promise.all([...this.#channels.values()].map((channel) => channel.close()));
    if (this.#folder !== undefined) await rm(this.#folder, { recursive: true, force: true });
  }
}

const current = new AsyncLocalStorage<SshPool>();

/** Runs `work` with the pool of the running command, or else with a new one that is closed afterwards. */
export async function withSshPool<Result>(
  options: PoolOptions,
  work: (pool: SshPool) => Promise<Result>,
): Promise<Result> {
  const known = current.getStore();
  if (known !== undefined) return work(known);
  const pool = new SshPool(options);
  const transport = {
    debug: options.debug,
    socketFor: async (host: string, port: number) =>
      (await pool.portForwards.socketFor(host, port)) ?? pool.tunnels.socketFor(host, port),
  };
  return current.run(pool, () => withTransport(transport, () => work(pool))).finally(() => pool.close());
}

/** Returns the running command's pool, or undefined outside of `withSshPool`. */
export const currentSshPool = (): SshPool | undefined => current.getStore();

/** The running command's connection to a host. */
export function connectionTo(plan: SshPlan, member: SshTarget, dir: string): HostConnection {
  const pool = currentSshPool();
  assert(pool, 'hosts are reached within withSshPool');
  return pool.connectionTo(plan, member, dir);
}
