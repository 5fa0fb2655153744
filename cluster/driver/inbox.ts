import { bytesOfMessage } from '../peers/codec.ts';
import type { Message } from '../raft/types.ts';

export interface InboxLimits {
  /**
   * The number of messages that may wait. It applies separately to those that were deferred because they add entries.
   */
  readonly maxInbox: number;
  /** The total size of the messages that add entries. The last message may exceed it. */
  readonly maxInboxBytes: number;
}

/** Whether a message adds entries to the log. `commit` counts too, because it is useless before its append. */
const addsEntries = ({ kind }: Message): boolean => kind === 'append' || kind === 'commit' || kind === 'propose';

/**
 * Messages from peers that wait for a turn. Senders that keep to their windows do not fill it. Messages beyond its
 * limits are dropped as if the network had lost them.
 */
export class Inbox {
  readonly #limits: InboxLimits;
  #arrived: Message[] = [];
  #deferred: Message[] = [];
  #bytes = 0;

  constructor(limits: InboxLimits) {
    this.#limits = limits;
  }

  add(message: Message): void {
    const { maxInbox, maxInboxBytes } = this.#limits;
    if (this.#arrived.length >= maxInbox) return;
    if (addsEntries(message)) {
      if (this.#bytes >= maxInboxBytes || this.#deferred.length >= maxInbox) return;
      this.#bytes += bytesOfMessage(message);
    }
    this.#arrived.push(message);
  }

  takeAll(): readonly Message[] {
    const messages = this.#deferred.length === 0 ? this.#arrived : this.#deferred.splice(0).concat(this.#arrived);
    this.#arrived = [];
    this.#bytes = 0;
    return messages;
  }

  /** Takes heartbeats, votes, reads and replies. Messages that add entries stay, in their order. */
  takeWithoutEntries(): readonly Message[] {
    const taken: Message[] = [];
    for (const message of this.#arrived) (addsEntries(message) ? this.#deferred : taken).push(message);
    this.#arrived = [];
    return taken;
  }
}
