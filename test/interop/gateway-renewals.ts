// Clients that renew a lease through the JSON gateway, as Patroni does: one request each, on open HTTP/1.1 connections.

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { LocalCluster } from './local-cluster.ts';

const user = 'renewer';
const pauseMs = 5;

/** The connection failed before its handshake had ended, so the request was not sent. */
class UnreachableError extends Error {}

interface GatewayResponse {
  readonly status: number | undefined;
  readonly body: string;
}

/** Uses one member for as long as it can connect to it, and then the next. */
class GatewayClient {
  readonly #agent: Agent;
  readonly #password: string;
  readonly #endpoints: readonly string[];
  #current: number;
  #token = '';

  constructor({ kits, endpoints }: LocalCluster, first: number) {
    const read = (file: string): string => readFileSync(join(kits, user, file), 'utf8');
    const tls = { ca: read('ca.crt'), cert: read(`${user}-gateway.crt`), key: read(`${user}-gateway.key`) };
    this.#agent = new Agent({ ...tls, keepAlive: true });
    this.#password = read(`${user}.password`).trim();
    this.#endpoints = endpoints;
    this.#current = first;
  }

  /** Returns `renewed`, or else what went wrong. */
  async renew(lease: string): Promise<string> {
    try {
      const { body } = await this.#postSignedIn('lease/keepalive', { ID: lease });
      // Parsing fails if an error follows the result.
      return Number(JSON.parse(body).result?.TTL) > 0 ? 'renewed' : body;
    } catch (error) {
      if (!(error instanceof UnreachableError)) return String(error);
      this.#current = (this.#current + 1) % this.#endpoints.length;
      return 'unreachable';
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  async #postSignedIn(path: string, message: object): Promise<GatewayResponse> {
    const response = this.#token === '' ? undefined : await this.#post(path, message, { authorization: this.#token });
    // A member forgets its tokens when it restarts.
    if (response !== undefined && response.status !== 401) return response;
    const signIn = await this.#post('auth/authenticate', { name: user, password: this.#password }, {});
    if (signIn.status !== 200) return signIn;
    this.#token = JSON.parse(signIn.body).token;
    return this.#post(path, message, { authorization: this.#token });
  }

  async #post(path: string, message: object, headers: Readonly<Record<string, string>>): Promise<GatewayResponse> {
    const url = `${this.#endpoints[this.#current]}/v3/${path}`;
    const sent = request(url, { method: 'POST', agent: this.#agent, headers }).end(JSON.stringify(message));
    let isConnected = sent.reusedSocket;
    sent.once('socket', (socket) => {
      if (sent.reusedSocket) return;
      socket.once('secureConnect', () => {
        isConnected = true;
      });
    });
    try {
      const [response] = (await once(sent, 'response')) as [IncomingMessage];
      return { status: response.statusCode, body: await text(response) };
    } catch (cause) {
      throw isConnected ? cause : new UnreachableError(url, { cause });
    }
  }
}

export interface GatewayRenewals {
  readonly renewed: number;
  readonly failures: readonly string[];
}

/** Renews a lease during `work`, with a client that begins at each member. */
export async function renewThroughGateway(cluster: LocalCluster, work: () => Promise<void>): Promise<GatewayRenewals> {
  const added = await cluster.quorate('user', 'add', user, '--for', 'http', '--readwrite', '/renewer/', '--yes');
  if (added.code !== 0) throw new Error(added.stderr);
  const granted = await cluster.shell('app', 'etcdctl lease grant 600');
  const lease = BigInt(`0x${granted.stdout.split(' ')[1]}`).toString();
  const failures: string[] = [];
  let renewed = 0;
  let isWorking = true;
  const keepRenewing = async (client: GatewayClient): Promise<void> => {
    while (isWorking) {
      const outcome = await client.renew(lease);
      if (outcome === 'renewed') renewed += 1;
      else if (outcome !== 'unreachable') failures.push(outcome);
      await delay(pauseMs);
    }
    client.close();
  };
  const clients = cluster.members.map((_, first) => keepRenewing(new GatewayClient(cluster, first)));
  try {
    await work();
  } finally {
    isWorking = false;
    await Promise.all(clients);
  }
  return { renewed, failures };
}
