import { strict as assert } from 'node:assert';
import { type Index, index } from '../numbers.ts';
import { Inflights } from './progress.ts';
import type { RaftLog } from './raft-log.ts';
import { entriesBytes } from './replication.ts';
import type { Entry } from './types.ts';

const nothing: readonly Entry[] = [];

/**
 * Hands out committed entries that are durable here: in order, once each, and at most `maxBytes` ahead of what is
 * applied.
 */
export class ApplyQueue {
  readonly #log: RaftLog;
  readonly #maxBytes: number;
  readonly #unapplied = new Inflights();
  #handed: Index;
  #applied: Index;

  constructor(log: RaftLog, applied: Index, maxBytes: number) {
    this.#log = log;
    this.#maxBytes = maxBytes;
    this.#handed = applied;
    this.#applied = applied;
  }

  get appliedIndex(): Index {
    return this.#applied;
  }

  hasNext(commit: Index): boolean {
    return this.#handed < this.#limit(commit) && this.#mayHandOut;
  }

  next(commit: Index): readonly Entry[] {
    if (!this.hasNext(commit)) return nothing;
    const from = index(this.#handed + 1);
    const to = index(this.#limit(commit) + 1);
    const entries = this.#log.entries(from, to, this.#maxBytes - this.#unapplied.bytes);
    const last = entries?.at(-1)?.index;
    assert(entries !== undefined && last !== undefined, `committed entries from ${from} are not in the log`);
    this.#unapplied.open(last, entriesBytes(entries));
    this.#handed = last;
    return entries;
  }

  applied(at: Index): void {
    if (at <= this.#applied) return;
    assert(at <= this.#handed, `${at} applied, but only ${this.#handed} handed out`);
    this.#applied = at;
    this.#unapplied.release(at);
  }

  /** Continues after an installed snapshot. */
  restart(at: Index): void {
    this.#unapplied.clear();
    this.#handed = at;
    this.#applied = at;
  }

  get #mayHandOut(): boolean {
    return (
      this.#log.installing === undefined && (this.#unapplied.count === 0 || this.#unapplied.bytes < this.#maxBytes)
    );
  }

  #limit(commit: Index): Index {
    return this.#log.durableIndex < commit ? this.#log.durableIndex : commit;
  }
}
