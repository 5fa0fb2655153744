import { randomInt } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { Channel, type ClientTls } from '../../cluster/client/channel.ts';
import { connect, type EtcdClient } from '../../cluster/client/client.ts';
import { parseEndpoint } from '../../cluster/client/endpoint.ts';
import { ClusterError } from '../../cluster/errors.ts';
import type { Method } from '../../cluster/wire/method.ts';
import type { Cluster } from '../clusters.ts';
import { say } from '../processes.ts';
import { Results } from './results.ts';

export const callOptions = { timeoutMs: 10_000 };

const maxAttempts = 20;
/** A channel fails calls at once until it reconnects. */
const retryMs = 3000;

/** What all loads share: the connections, the results, and the end of the run. */
export class Run {
  readonly cluster: Cluster;
  readonly results = new Results();
  /** Fails over between the members. */
  readonly client: EtcdClient;
  /** One for each member. */
  readonly channels: readonly Channel[];
  readonly #tls: ClientTls;
  readonly #end = new AbortController();

  constructor(cluster: Cluster) {
    const { endpoints, ca, cert, key } = cluster.access;
    this.cluster = cluster;
    this.#tls = { ca: readFileSync(ca), cert: readFileSync(cert), key: readFileSync(key) };
    this.client = this.connect(0);
    this.channels = endpoints.map((endpoint) => new Channel(parseEndpoint(endpoint, true), this.#tls));
    setMaxListeners(0, this.#end.signal);
  }

  /** Aborts when the run ends. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  get isOver(): boolean {
    return this.#end.signal.aborted;
  }

  /** Creates a client that prefers the member at this position. */
  connect(member: number): EtcdClient {
    const { endpoints } = this.cluster.access;
    return connect({ endpoints: [...endpoints.slice(member), ...endpoints.slice(0, member)], tls: this.#tls });
  }

  /** The channel to a member; by default to a random one, which may be down. */
  channel(member: number = randomInt(this.channels.length)): Channel {
    return this.channels[member] as Channel;
  }

  call<Shape, Response>(method: Method<Shape, unknown, never, Response>, request: Shape): Promise<Response> {
    return this.channel().call(method, request, callOptions);
  }

  /** Returns early when the run ends. */
  async pause(ms: number): Promise<void> {
    await delay(Math.max(0, ms), undefined, { signal: this.#end.signal }).catch(() => undefined);
  }

  /** Repeats a step at random intervals that average `periodMs`, until the run ends. */
  async repeat(name: string, periodMs: number, step: () => Promise<void>): Promise<void> {
    while (!this.isOver) {
      const began = performance.now();
      await this.attempt(name, step);
      await this.pause(began + randomInt(2 * periodMs) - performance.now());
    }
  }

  /** For a step that must get its responses: prints why an attempt failed, and counts the last one as a violation. */
  async insist(name: string, step: () => Promise<void>): Promise<void> {
    const reported = (): Promise<void> =>
      step().catch((error: unknown) => {
        if (error instanceof ClusterError) say(`${new Date().toISOString()} ${name} failed: ${error.message}`);
        throw error;
      });
    for (let attempt = 0; attempt < maxAttempts; attempt++) {
      if ((await this.attempt(name, reported)) === 'finished') return;
      await delay(retryMs);
    }
    this.results.recordViolation(name, `failed ${maxAttempts} times in a row`);
  }

  /** A failed call is only counted. Any other error, such as a failed assertion, is a violation. */
  async attempt(name: string, step: () => Promise<void>): Promise<'finished' | 'failed'> {
    const began = performance.now();
    try {
      await step();
      this.results.recordSuccess(name, performance.now() - began);
    } catch (error) {
      if (error instanceof ClusterError) {
        this.results.recordFailure(name, error.code);
        return 'failed';
      }
      this.results.recordViolation(name, error instanceof Error ? error.message : String(error));
    }
    return 'finished';
  }

  /** Ends the loads after their current steps. */
  end(): void {
    this.#end.abort();
  }

  close(): void {
    this.client.close();
    for (const channel of this.channels) channel.close();
  }
}
