// Lets successive clients use the same connections, which saves a TLS handshake for each client and endpoint.

import { Channel, type ClientTls, type TransportOptions } from './channel.ts';
import type { Endpoint } from './endpoint.ts';

/**
 * A host that loses power does not close its connections, so one that has long been idle may be dead without a sign.
 */
const defaultMaxIdleMs = 10_000;

/** @internal A channel, with the function by which its client releases it. */
export interface HeldChannel {
  readonly channel: Channel;
  release(): void;
}

interface Entry {
  readonly channel: Channel;
  readonly holders: Set<HeldChannel>;
  idleTimer?: NodeJS.Timeout;
}

/** @internal Opens a channel that belongs to one client. */
export function ownChannel(endpoint: Endpoint, tls: ClientTls, options: TransportOptions): HeldChannel {
  const channel = new Channel(endpoint, tls, options);
  return { channel, release: () => channel.close() };
}

/**
 * @internal Shares a channel between clients that have the same endpoint, tunnel and certificates.
 *
 * A new client never gets a channel on which a call has gone unanswered. Such a channel repeats its last error until
 * its backoff ends, even if the member has restarted since, or it still waits on a dead connection.
 */
export class ChannelPool {
  /** The channels that new clients get. A channel that is removed from here stays open until its holders release it. */
  readonly #entries = new Map<string, Entry>();
  readonly #maxIdleMs: number;

  constructor(maxIdleMs = defaultMaxIdleMs) {
    this.#maxIdleMs = maxIdleMs;
  }

  acquire(endpoint: Endpoint, tls: ClientTls, options: TransportOptions): HeldChannel {
    const key = [endpoint.text, options.sockets?.get(endpoint.text), tls.ca, tls.cert, tls.key].join('\0');
    if (this.#entries.get(key)?.channel.hasUnansweredCall) this.#retire(key);
    const open = (): Entry => ({ channel: new Channel(endpoint, tls, options), holders: new Set() });
    const entry = this.#entries.getOrInsertComputed(key, open);
    clearTimeout(entry.idleTimer);
    const held: HeldChannel = { channel: entry.channel, release: () => this.#release(key, entry, held) };
    entry.holders.add(held);
    return held;
  }

  /** Makes later clients connect again. Each channel is closed as soon as no client holds it. */
  clear(): void {
    for (const key of this.#entries.keys()) this.#retire(key);
  }

  #release(key: string, entry: Entry, held: HeldChannel): void {
    if (!entry.holders.delete(held) || entry.holders.size > 0) return;
    if (this.#entries.get(key) !== entry) entry.channel.close();
    else if (entry.channel.hasUnansweredCall) this.#retire(key);
    else entry.idleTimer = setTimeout(() => this.#retire(key), this.#maxIdleMs).unref();
  }

  #retire(key: string): void {
    const entry = this.#entries.get(key);
    this.#entries.delete(key);
    clearTimeout(entry?.idleTimer);
    if (entry?.holders.size === 0) entry.channel.close();
  }
}
