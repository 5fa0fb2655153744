// Reaches pods through `kubectl port-forward` when their names do not resolve on this machine.

import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import type { Plan } from '../../../plan/plan.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { type KubectlForward, startKubectlForward } from './forward.ts';
import { kubectlOptions } from './kubectl.ts';

interface Options {
  readonly signal?: AbortSignal;
  readonly debug?: ((text: string) => void) | undefined;
  readonly warn?: (text: string) => void;
}

/** The Unix socket for one port of a pod. */
interface Listener {
  readonly path: string;
  readonly args: readonly string[];
  /** The kubectl processes that were started in advance and have no connection yet, oldest first. */
  readonly idle: Set<KubectlForward>;
}

const maxConnectionsPerPort = 16;
const maxIdlePerPort = 4;
/** How long an unused kubectl is kept. It would not notice that its pod was replaced. */
const maxIdleMs = 30_000;

export class PortForwards {
  readonly #options: Options;
  /** Maps each pod's host name to kubectl's arguments, without the port. */
  readonly #pods = new Map<string, readonly string[]>();
  readonly #listeners = new Map<string, Promise<Listener | undefined>>();
  readonly #servers: Server[] = [];
  readonly #forwards = new Set<KubectlForward>();
  #folder: Promise<string> | undefined;
  #hasWarned = false;
  /**
   * Whether kubectl has timed out. It is remembered so that a command waits only once for an unresponsive API server.
   */
  #hasTimedOut = false;
  #isClosed = false;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Registers the plan's members for port forwarding. Returns false if they are not the pods of a StatefulSet. */
  add(plan: Plan): boolean {
    if (plan.cluster.run !== 'statefulset') return false;
    for (const { name, host } of plan.members)
      this.#pods.set(host, [...kubectlOptions(plan), 'port-forward', '--address=127.0.0.1', `pod/${name}`]);
    return true;
  }

  /**
   * Returns the Unix socket that leads to this port, or undefined to connect directly. Waits until kubectl is ready for
   * one connection, so that its startup does not count towards the caller's timeout.
   */
  async socketFor(host: string, port: number): Promise<string | undefined> {
    const args = this.#pods.get(host);
    if (args === undefined) return undefined;
    const key = `${host}:${port}`;
    const opening =
      this.#listeners.get(key) ??
      lookup(host).then(
        () => undefined,
        () => this.#listen([...args, `:${port}`]),
      );
    this.#listeners.set(key, opening);
    const listener = await opening;
    if (listener !== undefined && !this.#hasTimedOut && !this.#isClosed) await this.#prepare(listener);
    return listener?.path;
  }

  async #listen(args: readonly string[]): Promise<Listener> {
    const server = createServer();
    server.maxConnections = maxConnectionsPerPort;
    const number = this.#servers.push(server);
    this.#folder ??= mkdtemp(join(tmpdir(), 'quorate-'));
    const listener: Listener = { path: join(await this.#folder, String(number)), args, idle: new Set() };
    server.on('connection', (socket) => void this.#forward(socket, listener));
    await once(server.listen(listener.path), 'listening');
    return listener;
  }

  async #prepare({ args, idle }: Listener): Promise<void> {
    if (idle.size < maxIdlePerPort) {
      const forward = this.#start(args);
      idle.add(forward);
      void forward.exited.then(() => idle.delete(forward));
      setTimeout(() => idle.delete(forward) && forward.stop(), maxIdleMs).unref();
    }
    await Promise.all([...idle].map(({ port }) => port));
  }

  #start(args: readonly string[]): KubectlForward {
    const { debug, warn, signal } = this.#options;
    debug?.(`kubectl ${args.join(' ')}`);
    const onTimeout = (): void => {
      this.#hasTimedOut = true;
    };
    const forward = startKubectlForward(args, onTimeout, signal);
    this.#forwards.add(forward);
    void forward.exited.then((reason) => {
      this.#forwards.delete(forward);
      if (!reason || this.#hasWarned) return;
      this.#hasWarned = true;
      warn?.(`the pods can't be reached by kubectl port-forward: ${escapeInvisible(reason)}`);
    });
    return forward;
  }

  /**
   * Forwards one connection through its own kubectl process, because kubectl exits when any of its connections is
   * reset.
   */
  async #forward(socket: Socket, { args, idle }: Listener): Promise<void> {
    const [forward = this.#start(args)] = idle;
    idle.delete(forward);
    socket.on('error', () => undefined).on('close', forward.stop);
    const port = await forward.port;
    if (port !== undefined && !socket.destroyed) pipeline(socket, connect(port, '127.0.0.1'), socket, forward.stop);
    await forward.exited;
    socket.destroy();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#listeners.values());
    for (const server of this.#servers) server.close();
    for (const forward of this.#forwards) forward.stop();
    if (this.#folder !== undefined) await rm(await this.#folder, { recursive: true, force: true });
  }
}
