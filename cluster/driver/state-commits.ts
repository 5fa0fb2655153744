import type { Clock } from '../clock.ts';
import { maxHeldLogBytes } from '../log/limits.ts';
import type { Log } from '../log/log.ts';
import type { Logger } from '../logger.ts';
import { type Index, index } from '../numbers.ts';
import type { PeerNetwork } from '../peers/network.ts';
import type { Raft } from '../raft/raft.ts';
import type { StateMachine } from './machine.ts';
import type { SnapshotFiles } from './snapshots.ts';

interface StateCommitParts {
  readonly clock: Pick<Clock, 'now'>;
  readonly machine: StateMachine;
  readonly log: Log;
  readonly logger: Logger;
  readonly raft: Pick<Raft, 'status'>;
  readonly network: Pick<PeerNetwork, 'connectedMs'>;
  readonly snapshots: Pick<SnapshotFiles, 'underWay'>;
  onFailure(error: unknown): void;
}

export interface LogCompactionOptions {
  /** The log is compacted once its durable applied entries exceed `catchUpEntries` by this number. */
  readonly snapshotEntries: number;
  /** Number of durable entries kept for followers that are slightly behind. */
  readonly catchUpEntries: number;
  /** The log is also compacted once it exceeds this size. At most half of it is kept. */
  readonly maxLogBytes: number;
}

interface StateCommitOptions extends LogCompactionOptions {
  /** Applying pauses while more uncommitted changes than this are waiting. */
  readonly pauseApplyBytes: number;
}

/** The longest time for which a slow entry postpones a commit. */
const maxPostponeMs = 1000;

/** Commits applied changes to disk, one batch at a time, and compacts the log up to the durable index. */
export class StateCommitter {
  readonly #parts: StateCommitParts;
  readonly #options: StateCommitOptions;
  #underWay: Promise<void> | undefined;
  #postponedUntil: number | undefined;

  constructor(parts: StateCommitParts, options: StateCommitOptions) {
    this.#parts = parts;
    this.#options = options;
  }

  /** Resolves once no commit is running; never rejects. */
  async idle(): Promise<void> {
    await this.#underWay;
  }

  /**
   * Postpones the next commit for as long as an entry has blocked this member. Passing that entry's rows to LMDB blocks
   * the member again, so the requests that have queued up are served first. They need the other members, which apply
   * the same entry at about the same time. A commit is postponed only once, and never while applying waits for it.
   */
  postponeAfterSlowEntry(tookMs: number): void {
    this.#postponedUntil ??= this.#parts.clock.now() + Math.min(tookMs, maxPostponeMs);
  }

  get #isPostponed(): boolean {
    const { clock, machine } = this.#parts;
    if (this.#postponedUntil === undefined) return false;
    return clock.now() < this.#postponedUntil && machine.pendingBytes <= this.#options.pauseApplyBytes;
  }

  start(): void {
    const { machine, onFailure } = this.#parts;
    if (this.#underWay !== undefined || this.#isPostponed) return;
    this.#postponedUntil = undefined;
    if (machine.pendingBytes === 0) return;
    this.#underWay = machine
      .commit()
      .then(() => this.#trimLog())
      .catch(onFailure)
      .finally(() => {
        this.#underWay = undefined;
      });
  }

  /**
   * The last entry that the log's limits ask to remove, regardless of followers. Undefined if the log is within them.
   */
  #lastSurplusEntry(): number | undefined {
    const { log, machine } = this.#parts;
    const { snapshotEntries, catchUpEntries, maxLogBytes } = this.#options;
    const start = log.mark().index;
    const isTooLong = machine.durableIndex - start >= snapshotEntries + catchUpEntries;
    if (!isTooLong && log.bytesAfter(start) <= maxLogBytes) return undefined;
    const last = Math.max(machine.durableIndex - catchUpEntries, log.indexBeforeLast(maxLogBytes / 2));
    return Math.min(last, machine.durableIndex);
  }

  /**
   * The indexes after which followers still need the log, except for followers that would keep too much of it. A
   * follower does not respond while it installs a snapshot, so only its connection shows that it is still running.
   */
  #followerPositions(): readonly Index[] {
    const { log, machine, raft, network, snapshots } = this.#parts;
    const start = log.mark().index;
    const positions = snapshots.underWay > 0 ? [start] : [];
    for (const [id, { state, match, next }] of raft.status().progress) {
      if (network.connectedMs(id) === 0) continue;
      const position = state === 'replicate' ? match : next - 1;
      positions.push(index(Math.max(position, start)));
    }
    const maxBytes = maxHeldLogBytes(this.#options.maxLogBytes, machine.size);
    return positions.filter((position) => log.bytesAfter(position) <= maxBytes);
  }

  async #trimLog(): Promise<void> {
    const { log, machine, logger } = this.#parts;
    const surplus = this.#lastSurplusEntry();
    if (surplus === undefined) return;
    const at = index(Math.min(surplus, ...this.#followerPositions()));
    if (at <= log.mark().index) return;
    const term = log.term(at);
    if (term === undefined) return;
    await log.compact({ index: at, term, membership: machine.membershipAt(at) }).catch((error: unknown) => {
      if (log.failure !== undefined) throw error;
      logger.warn('failed to remove old log segments; the next start tries again', { error });
    });
  }
}
