import { decodeCommand } from '../../cluster/apply/command.ts';
import { index, type Term } from '../../cluster/numbers.ts';
import type { Entry, Message } from '../../cluster/raft/types.ts';

/** The value that a client's put or swap writes. No two calls have the same one. */
function valueIn(data: Uint8Array): string | undefined {
  const { action } = decodeCommand(data, index(0));
  const write = action.kind === 'txn' ? action.success[0] : action;
  return write?.kind === 'put' ? Buffer.from(write.value).toString('latin1') : undefined;
}

/**
 * Checks that a member neither sends nor repeats a write whose client has given up. The linearizability check can't see
 * this, because it allows an unanswered write to take effect at any time.
 */
export class AbandonedWrites {
  /** By value: the term of the client's member when the client gave up. */
  readonly #lastTerms = new Map<string | undefined, Term>();
  /** Values that were forwarded without a term, which any later leader may append. */
  readonly #unfenced = new Set<string | undefined>();
  readonly #onFault: (fault: string) => void;

  constructor(onFault: (fault: string) => void) {
    this.#onFault = onFault;
  }

  get count(): number {
    return this.#lastTerms.size;
  }

  add(value: string, term: Term): void {
    this.#lastTerms.set(value, term);
  }

  checkSent(message: Message): void {
    if (message.kind !== 'propose') return;
    for (const value of message.data.map(valueIn)) {
      if (message.term === 0) this.#unfenced.add(value);
      if (this.#lastTerms.has(value)) this.#onFault(`${value} was forwarded after its client gave up`);
    }
  }

  /** Also covers a member that becomes the leader, and appends the write itself. */
  checkApplied({ kind, data, term }: Entry): void {
    if (kind !== 'command' || this.count === 0) return;
    const value = valueIn(data);
    const lastTerm = this.#lastTerms.get(value);
    if (lastTerm === undefined || term <= lastTerm || this.#unfenced.has(value)) return;
    this.#onFault(`${value} was appended in term ${term}, after its client gave up in term ${lastTerm}`);
  }
}
