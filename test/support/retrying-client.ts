import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from '#cluster';

/**
 * As a program does that is told of new certificates: a request that fails is sent again with what the kit holds by
 * then.
 */
export class RetryingClient {
  readonly #kit: string;
  readonly #user: string;
  readonly #endpoints: readonly string[];
  #client: EtcdClient;
  retried = 0;

  /** @param kit - the user's folder */
  constructor(kit: string, user: string, endpoints: readonly string[]) {
    this.#kit = kit;
    this.#user = user;
    this.#endpoints = endpoints;
    this.#client = this.#connect();
  }

  #connect(): EtcdClient {
    const file = (name: string): string => readFileSync(join(this.#kit, name), 'utf8');
    const tls = { ca: file('ca.crt'), cert: file(`${this.#user}.crt`), key: file(`${this.#user}.key`) };
    return EtcdClient.connect({ endpoints: this.#endpoints, tls });
  }

  async #retrying<T>(work: (client: EtcdClient) => Promise<T>): Promise<T> {
    const deadline = Date.now() + 15_000;
    for (;;) {
      const client = this.#client;
      try {
        return await work(client);
      } catch (error) {
        if (Date.now() > deadline) throw error;
        this.retried += 1;
        await delay(20);
        if (client === this.#client) {
          this.#client = this.#connect();
          client.close();
        }
      }
    }
  }

  put(key: string, value: string): Promise<unknown> {
    return this.#retrying((client) => client.put(key, value, { timeoutMs: 3000 }));
  }

  async get(key: string): Promise<string | undefined> {
    const found = await this.#retrying((client) => client.get(key, { timeoutMs: 3000 }));
    return found === undefined ? undefined : Buffer.from(found.value).toString();
  }

  close(): void {
    this.#client.close();
  }
}

export interface LoadResult {
  readonly requests: number;
  readonly retried: number;
  readonly failures: readonly string[];
}

/** Puts and reads back, four at a time, until `over`. */
export async function load(client: RetryingClient, over: AbortSignal, pauseMs = 0): Promise<LoadResult> {
  const failures: string[] = [];
  let requests = 0;
  const worker = async (name: string): Promise<void> => {
    for (let n = 0; !over.aborted; n += 1) {
      try {
        await client.put(`/app/${name}`, String(n));
        const read = await client.get(`/app/${name}`);
        if (read !== String(n)) failures.push(`put ${n}, got ${read}`);
        requests += 2;
      } catch (error) {
        failures.push(String(error));
      }
      if (pauseMs > 0) await delay(pauseMs);
    }
  };
  await Promise.all(['a', 'b', 'c', 'd'].map(worker));
  return { requests, retried: client.retried, failures };
}
