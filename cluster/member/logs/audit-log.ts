import type { AuditLevel, AuditRecord, AuditSink } from '../../api/audit.ts';
import { ClusterError } from '../../errors.ts';
import { type Logger, RateLimitedLog } from '../../logger.ts';
import { type FileRotationOptions, RotatingFile } from './rotating-file.ts';

interface AuditLogOptions {
  readonly path: string;
  readonly level: AuditLevel;
  readonly rotation: FileRotationOptions;
  readonly logger: Logger;
  /** Limit for waiting records while the disk fails or hangs. Further records are dropped and counted. */
  readonly maxWaiting?: number;
}

/** How long records are collected for one write. */
const gatherMs = 100;
const retryMs = 1000;
/** A write that takes longer counts as failing. */
const stallMs = 1000;

/**
 * The audit log, a file of JSON lines. Requests do not wait for it, so the last records before a crash may be missing.
 * Each write takes all waiting records. Their number is limited only while the disk fails or hangs; further records are
 * then dropped, counted, and reported in the member's log.
 */
export class AuditLog implements AuditSink {
  readonly level: AuditLevel;
  readonly #file: RotatingFile;
  readonly #path: string;
  readonly #log: RateLimitedLog;
  readonly #maxWaiting: number;
  #waiting: AuditRecord[] = [];
  #timer: NodeJS.Timeout | undefined;
  #flushing: Promise<void> = Promise.resolve();
  #isFlushing = false;
  #isFailing = false;
  #written = 0;
  #dropped = 0;

  /** @throws {@link ClusterError} `flag-refused` when the file cannot be opened */
  constructor({ path, level, rotation, logger, maxWaiting = 10_000 }: AuditLogOptions) {
    this.level = level;
    this.#path = path;
    this.#maxWaiting = maxWaiting;
    this.#log = new RateLimitedLog(logger, 10_000);
    try {
      this.#file = new RotatingFile(path, rotation);
    } catch (cause) {
      const hint = 'specify a writable file in an existing folder';
      throw new ClusterError('flag-refused', `--audit-log: ${(cause as Error).message}`, { path, cause, hint });
    }
  }

  get written(): number {
    return this.#written;
  }

  get dropped(): number {
    return this.#dropped;
  }

  write(record: AuditRecord): void {
    if (this.#isFailing && this.#waiting.length >= this.#maxWaiting) {
      this.#lost(1, `${this.#maxWaiting} records are waiting`);
      return;
    }
    this.#waiting.push(record);
    this.#flushIn(gatherMs);
  }

  /** Writes the waiting records, or reports how many are lost. */
  async close(): Promise<void> {
    await this.#flushing;
    await this.#flush();
    clearTimeout(this.#timer);
    if (this.#waiting.length > 0) this.#lost(this.#waiting.length, 'the member stops');
    await this.#file.close();
  }

  #flushIn(ms: number): void {
    if (this.#timer !== undefined || this.#isFlushing) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#flushing = this.#flush();
    }, ms);
  }

  async #flush(): Promise<void> {
    const records = this.#waiting;
    if (records.length === 0) return;
    this.#waiting = [];
    this.#isFlushing = true;
    const stall = setTimeout(() => {
      this.#isFailing = true;
    }, stallMs);
    try {
      await this.#file.appendLater(Buffer.from(records.map((record) => `${JSON.stringify(record)}\n`).join('')));
      this.#written += records.length;
      this.#isFlushing = false;
      this.#isFailing = false;
      if (this.#waiting.length > 0) this.#flushIn(gatherMs);
    } catch (error) {
      this.#isFlushing = false;
      this.#isFailing = true;
      this.#keep(records, (error as Error).message);
    } finally {
      clearTimeout(stall);
    }
  }

  /** Keeps the records for another attempt. If they exceed the limit, the latest are dropped. */
  #keep(records: readonly AuditRecord[], reason: string): void {
    const all = [...records, ...this.#waiting];
    this.#waiting = all.slice(0, this.#maxWaiting);
    this.#log.error(
      'CANNOT WRITE THE AUDIT LOG: records are waiting in memory',
      { path: this.#path, reason, waiting: this.#waiting.length },
      'waiting',
    );
    if (all.length > this.#maxWaiting) this.#lost(all.length - this.#maxWaiting, reason);
    this.#flushIn(retryMs);
  }

  #lost(count: number, reason: string): void {
    this.#dropped += count;
    const fields = { path: this.#path, reason, 'dropped-total': this.#dropped };
    this.#log.error('AUDIT RECORDS ARE BEING LOST', fields, 'lost');
  }
}
