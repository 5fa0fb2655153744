// Reaches pods through `kubectl port-forward` when their names do not resolve on this machine.

import { type ChildProcess, spawn } from 'node:child_process';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream';
import type { Plan } from '../../plan/plan.js';
import { escapeInvisible } from '../../shown.js';
import { kubectlOptions } from './kubectl.js';

interface Options {
  readonly debug?: ((text: string) => void) | undefined;
  readonly warn?: (text: string) => void;
}

const maxConnectionsPerPort = 16;

export class PortForwards {
  readonly #options: Options;
  /** By host: the arguments of kubectl without the ports. */
  readonly #pods = new Map<string, readonly string[]>();
  readonly #sockets = new Map<string, Promise<string | undefined>>();
  readonly #servers: Server[] = [];
  readonly #children = new Set<ChildProcess>();
  #folder: Promise<string> | undefined;
  #hasWarned = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** @returns whether the members are pods */
  add(plan: Plan): boolean {
    if (plan.cluster.run !== 'statefulset') return false;
    for (const { name, host } of plan.members)
      this.#pods.set(host, [...kubectlOptions(plan), 'port-forward', '--address=127.0.0.1', `pod/${name}`]);
    return true;
  }

  /** The socket that leads to this port; undefined to connect directly. */
  async socketFor(host: string, port: number): Promise<string | undefined> {
    const args = this.#pods.get(host);
    if (args === undefined) return undefined;
    const key = `${host}:${port}`;
    const socket =
      this.#sockets.get(key) ??
      lookup(host).then(
        () => undefined,
        () => this.#listen([...args, `:${port}`]),
      );
    this.#sockets.set(key, socket);
    return socket;
  }

  async #listen(args: readonly string[]): Promise<string> {
    const server = createServer((socket) => this.#forward(socket, args));
    server.maxConnections = maxConnectionsPerPort;
    const number = this.#servers.push(server);
    this.#folder ??= mkdtemp(join(tmpdir(), 'quorate-'));
    const path = join(await this.#folder, String(number));
    await once(server.listen(path), 'listening');
    return path;
  }

  /** One kubectl for each connection: it exits as soon as any of its connections is reset. */
  #forward(socket: Socket, args: readonly string[]): void {
    this.#options.debug?.(`kubectl ${args.join(' ')}`);
    const child = spawn('kubectl', args, { stdio: ['ignore', 'pipe', 'pipe'] });
    this.#children.add(child);
    let [reason, isForwarding] = ['', false];
    createInterface({ input: child.stderr }).on('line', (line) => {
      reason = line;
    });
    createInterface({ input: child.stdout }).once('line', (line) => {
      const [, port] = /127\.0\.0\.1:(\d+)/.exec(line) ?? [];
      if (port === undefined) return void child.kill();
      isForwarding = true;
      pipeline(socket, connect(Number(port), '127.0.0.1'), socket, () => child.kill());
    });
    child.on('error', () => {
      reason = 'kubectl is not installed';
    });
    child.on('close', () => {
      this.#children.delete(child);
      socket.destroy();
      if (isForwarding || reason === '' || this.#hasWarned) return;
      this.#hasWarned = true;
      this.#options.warn?.(`the pods can't be reached by kubectl port-forward: ${escapeInvisible(reason)}`);
    });
    socket.on('error', () => undefined).on('close', () => child.kill());
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#sockets.values());
    for (const server of this.#servers) server.close();
    for (const child of this.#children) child.kill();
    if (this.#folder !== undefined) await rm(await this.#folder, { recursive: true, force: true });
  }
}
