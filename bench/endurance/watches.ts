import assert from 'node:assert/strict';
import { type Revision, revision } from '../../cluster/numbers.ts';
import { keysWithPrefix, type WatchEvent } from '../../cluster/operations/kv.ts';
import { callOptions, type Run } from './run.ts';

/** A watch is reopened after this many revisions, so that it returns to its member after a restart. */
const revisionsPerWatch = 500;

/** Watches all keys. Every write of the loads changes one key, so each revision must arrive once, and in order. */
export class Watcher {
  /** The revision of the last event. */
  position: Revision;
  readonly #run: Run;
  readonly #member: number;

  constructor(run: Run, member: number, position: Revision) {
    this.#run = run;
    this.#member = member;
    this.position = position;
  }

  /** Watches on a new connection, until the revision `last` arrives or `signal` aborts. */
  async follow(signal: AbortSignal, last: number = this.position + revisionsPerWatch): Promise<void> {
    if (this.position >= last) return;
    const client = this.#run.connect(this.#member);
    const range = { ...keysWithPrefix('/'), from: revision(this.position + 1) };
    try {
      for await (const events of client.watch(range, { ...callOptions, signal })) {
        for (const event of events) this.#accept(event);
        if (this.position >= last) return;
      }
    } finally {
      client.close();
    }
  }

  #accept({ kv }: WatchEvent): void {
    const previous = this.position;
    this.position = kv.modRevision;
    assert(kv.modRevision === previous + 1, `revision ${kv.modRevision} arrived after ${previous}`);
  }
}
