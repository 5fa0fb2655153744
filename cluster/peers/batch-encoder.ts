import type { Message } from '../raft/types.ts';
import { encodeBatch } from './codec.ts';

/**
 * Encodes appends once for all followers that get the same appends. This works because the bytes name neither sender
 * nor receiver.
 */
export class BatchEncoder {
  #last: { readonly messages: readonly Message[]; readonly bytes: Uint8Array } | undefined;

  encode(messages: readonly Message[]): Uint8Array {
    if (this.#last === undefined || !areSameAppends(messages, this.#last.messages))
      this.#last = { messages, bytes: encodeBatch(messages) };
    return this.#last.bytes;
  }
}

const areSameAppends = (some: readonly Message[], others: readonly Message[]): boolean =>
  some.length === others.length && some.every((message, at) => isSameAppend(message, others[at]));

const isSameAppend = (a: Message, b: Message | undefined): boolean =>
  a.kind === 'append' &&
  b?.kind === 'append' &&
  a.term === b.term &&
  a.prevIndex === b.prevIndex &&
  a.prevTerm === b.prevTerm &&
  a.commit === b.commit &&
  a.entries.length === b.entries.length &&
  a.entries.every((entry, at) => entry === b.entries[at]);
