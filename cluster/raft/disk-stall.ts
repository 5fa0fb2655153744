import { type Index, index } from '../numbers.ts';
import type { RaftCore } from './core.ts';

/**
 * How many times slower than the followers the leader's disk must be. An entry takes one or two syncs to become
 * durable, so equal disks already differ by a factor of two.
 */
const minSlowdown = 4;

/** `probe`: append an empty entry, which measures the followers' disks. `transfer`: hand over leadership. */
type StallAction = 'none' | 'probe' | 'transfer';

/**
 * Detects that the leader's disk has stalled while a majority works without it (README.md, "Stalled disks").
 * It times one entry at a time, from the tick that first sees it until it is durable here.
 */
export class DiskStallDetector {
  readonly #core: RaftCore;
  #timed = index(0);
  #elapsed = 0;
  #probe: { readonly index: Index; readonly startedAt: number } | undefined;

  constructor(core: RaftCore) {
    this.#core = core;
  }

  tick(): StallAction {
    const { log, commit, options } = this.#core;
    if (log.durableIndex >= this.#timed) {
      this.#timed = log.lastIndex();
      this.#elapsed = 0;
      this.#probe = undefined;
      return 'none';
    }
    this.#elapsed += 1;
    const probe = this.#probe;
    if (this.#elapsed < options.electionTicks || commit < (probe?.index ?? this.#timed)) return 'none';
    if (probe !== undefined && this.#elapsed >= minSlowdown * (this.#elapsed - probe.startedAt)) {
      this.#probe = undefined;
      return 'transfer';
    }
    this.#probe = { index: index(log.lastIndex() + 1), startedAt: this.#elapsed };
    return 'probe';
  }
}
