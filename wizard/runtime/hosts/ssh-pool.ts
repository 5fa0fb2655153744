// The SSH connections of one command, which all its steps share.

import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Plan } from '../../plan/plan.js';
import { withTransport } from '../../store/transport.js';
import { PortForwards } from '../statefulset/port-forwards.js';
import { isDeployed } from './deployed.js';
import { SshConnection, type SshOptions, type SshTarget, sshArguments } from './ssh.js';
import { Tunnels } from './tunnels.js';

export interface PoolOptions extends SshOptions {
  readonly signal: AbortSignal;
  /** Whether ssh and sudo may prompt. */
  readonly isInteractive?: boolean;
  readonly warn?: (text: string) => void;
}

export class SshPool {
  readonly options: PoolOptions;
  readonly tunnels: Tunnels;
  readonly portForwards: PortForwards;
  readonly #connections = new Map<string, SshConnection>();
  #folder: string | undefined;

  constructor(options: PoolOptions) {
    this.options = options;
    this.tunnels = new Tunnels(options);
    this.portForwards = new PortForwards(options);
  }

  /** Returns the connection to a member's host, which is opened on first use. */
  connectionTo(plan: Plan, member: SshTarget, dir: string): SshConnection {
    const args = sshArguments(plan, member, dir);
    const key = JSON.stringify([member.name, member.ssh ?? member.host, args]);
    this.#folder ??= mkdtempSync(join(tmpdir(), 'quorate-'));
    const connection =
      this.#connections.get(key) ??
      new SshConnection(member, args, join(this.#folder, String(this.#connections.size)), this.options);
    this.#connections.set(key, connection);
    return connection;
  }

  /** Lets requests to these members go through kubectl, or SSH if that is known to be in use, when no other way is open. */
  allowTunnels(plan: Plan, dir: string): void {
    if (this.portForwards.add(plan)) return;
    const usesSsh = async (): Promise<boolean> => this.#connections.size > 0 || isDeployed(dir);
    for (const member of plan.members) this.tunnels.add(member, () => this.connectionTo(plan, member, dir), usesSsh);
  }

  async close(): Promise<void> {
    await this.portForwards.close();
    await Promise.all([...this.#connections.values()].map((connection) => connection.close()));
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

/** Undefined outside of `withSshPool`. */
export const currentSshPool = (): SshPool | undefined => current.getStore();
