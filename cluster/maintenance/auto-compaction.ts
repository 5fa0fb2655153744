import type { Cancel, Clock } from '../clock.ts';
import { hasCode } from '../errors.ts';
import type { Logger } from '../logger.ts';
import { type Revision, revision } from '../numbers.ts';

export type Retention =
  | { readonly kind: 'periodic'; readonly retentionMs: number }
  | { readonly kind: 'revision'; readonly retainedRevisions: number };

interface AutoCompactionParts {
  readonly clock: Clock;
  readonly logger: Logger;
  revision(): Revision;
  /**
   * Whether this member leads. Only the leader compacts; the others record revisions too, so that a new leader can
   * continue at once.
   */
  leads(): boolean;
  /** Proposes a compaction. Rejects with ClusterError. */
  compact(to: Revision): Promise<unknown>;
}

const hourMs = 3_600_000;
/** How often per period revisions are recorded and failed compactions retried. */
const notesPerPeriod = 10;
const revisionCheckMs = 300_000;

/**
 * Compacts the store automatically, by etcd's rules. In revision mode, it compacts every five minutes. In periodic
 * mode, the period is the retention, but at most an hour. The revision is recorded ten times per period, and once per
 * period everything older than the retention is compacted.
 *
 *     retention 1h:   record r0   6m: r1   …   54m: r9   60m: compact(r0), record r10   …   120m: compact(r10)
 */
export class AutoCompactor {
  readonly #parts: AutoCompactionParts;
  readonly #retention: Retention;
  #cancel: Cancel = () => {};
  #underWay = false;
  #compacted = revision(0);

  constructor(retention: Retention, parts: AutoCompactionParts) {
    this.#retention = retention;
    this.#parts = parts;
  }

  start(): void {
    this.#cancel =
      this.#retention.kind === 'periodic' ? this.#byTime(this.#retention) : this.#byRevisions(this.#retention);
  }

  stop(): void {
    this.#cancel();
  }

  #byTime({ retentionMs }: { readonly retentionMs: number }): Cancel {
    const { clock } = this.#parts;
    const periodMs = Math.min(retentionMs, hourMs);
    const noteMs = periodMs / notesPerPeriod;
    const maxNotes = Math.floor(retentionMs / noteMs) + 1;
    const notes = [this.#parts.revision()];
    let dueAt = clock.now() + retentionMs;
    return clock.every(noteMs, () => {
      const [oldest] = notes;
      if (oldest !== undefined && this.#mayCompactTo(oldest) && clock.now() >= dueAt) {
        void this.#compact(oldest, () => {
          dueAt = clock.now() + periodMs;
        });
      }
      notes.push(this.#parts.revision());
      if (notes.length > maxNotes) notes.shift();
    });
  }

  #byRevisions({ retainedRevisions }: { readonly retainedRevisions: number }): Cancel {
    return this.#parts.clock.every(revisionCheckMs, () => {
      const to = revision(this.#parts.revision() - retainedRevisions);
      if (to > 0 && this.#mayCompactTo(to)) void this.#compact(to, () => {});
    });
  }

  #mayCompactTo(to: Revision): boolean {
    return this.#parts.leads() && !this.#underWay && to !== this.#compacted;
  }

  async #compact(to: Revision, succeeded: () => void): Promise<void> {
    const { logger, compact } = this.#parts;
    const { kind } = this.#retention;
    this.#underWay = true;
    try {
      logger.info(`starting auto ${kind} compaction`, { revision: to });
      await compact(to).catch(unlessCompacted);
      logger.info(`completed auto ${kind} compaction`, { revision: to });
      this.#compacted = to;
      succeeded();
    } catch (error) {
      logger.warn(`failed auto ${kind} compaction`, { revision: to, error });
    } finally {
      this.#underWay = false;
    }
  }
}

/** Ignores the error when the revision was already compacted. */
function unlessCompacted(error: unknown): void {
  if (!hasCode(error, 'compacted')) throw error;
}
