import type { Log } from '../log/log.js';
import type { Logger } from '../logger.js';
import { index } from '../numbers.js';
import type { StateMachine } from './machine.js';

interface StateCommitParts {
  readonly machine: StateMachine;
  readonly log: Log;
  readonly logger: Logger;
  /** Whether snapshots are being sent to followers, which will need the log entries after them. */
  copiesUnderWay(): boolean;
  onFailure(error: unknown): void;
}

export interface LogCompactionOptions {
  /** The log is compacted once it has this many durable applied entries more than `catchUpEntries`. */
  readonly snapshotEntries: number;
  /** Number of durable entries kept for followers that are slightly behind. */
  readonly catchUpEntries: number;
}

/** Commits applied changes to disk, one batch at a time, and compacts the log up to the durable index. */
export class StateCommitter {
  readonly #parts: StateCommitParts;
  readonly #options: LogCompactionOptions;
  #underWay: Promise<void> | undefined;

  constructor(parts: StateCommitParts, options: LogCompactionOptions) {
    this.#parts = parts;
    this.#options = options;
  }

  /** Resolves once no commit is running; never rejects. */
  async idle(): Promise<void> {
    await this.#underWay;
  }

  start(): void {
    const { machine, onFailure } = this.#parts;
    if (this.#underWay !== undefined || machine.pendingBytes === 0) return;
    this.#underWay = machine
      .commit()
      .then(() => this.#trimLog())
      .catch(onFailure)
      .finally(() => {
        this.#underWay = undefined;
      });
  }

  async #trimLog(): Promise<void> {
    const { log, machine, logger, copiesUnderWay } = this.#parts;
    const { snapshotEntries, catchUpEntries } = this.#options;
    if (copiesUnderWay() || machine.durableIndex - log.mark().index < snapshotEntries + catchUpEntries) return;
    const at = index(machine.durableIndex - catchUpEntries);
    const term = log.term(at);
    if (term === undefined) return;
    await log.compact({ index: at, term, membership: machine.membershipAt(at) }).catch((error: unknown) => {
      if (log.failure !== undefined) throw error;
      logger.warn('failed to remove old log segments; the next start tries again', { error });
    });
  }
}
