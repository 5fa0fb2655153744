import { ClusterError, type ClusterErrorCode } from '../errors.ts';
import type { LogFields } from '../logger.ts';
import type { MemberId } from '../numbers.ts';
import type { DriverDependencies } from './parts.ts';
import type { SnapshotFiles } from './snapshots.ts';

const progressIntervalMs = 5000;
/** The pause after a failed snapshot starts at one tick, and grows to 30 s with the default heartbeat interval. */
const pauseGrowth = 4;
const maxPauseTicks = 300;

/** Errors that do not suggest damage to the sender's data file. */
const unrelatedToData: ReadonlySet<ClusterErrorCode> = new Set([
  'connection-failed',
  'cancelled',
  'stopped',
  'disk-full',
]);

interface SendingParts extends Pick<DriverDependencies, 'network' | 'clock' | 'logger' | 'suspectDamage'> {
  readonly snapshots: Pick<SnapshotFiles, 'send'>;
  /** Tells raft the outcome. After a failure, raft asks for another snapshot if the member still needs one. */
  report(to: MemberId, outcome: 'sent' | 'failed'): void;
}

/**
 * Sends snapshots to other members. After a failure it backs off, by reporting the failure to raft only after a pause.
 */
export class SnapshotSender {
  readonly #parts: SendingParts;
  /** The number of failures for each member since it last received a snapshot. */
  readonly #failures = new Map<MemberId, number>();
  readonly #pauseTicks = new Map<MemberId, number>();

  constructor(parts: SendingParts) {
    this.#parts = parts;
  }

  /** Logs the progress and the outcome. Never rejects. */
  async send(to: MemberId): Promise<void> {
    // Raft asks during a pause only in a new term. The report at the end of the pause answers that request too.
    if (this.#pauseTicks.has(to)) return;
    const { snapshots, network, clock, logger, report } = this.#parts;
    let progress: LogFields = { to, phase: 'copying' };
    logger.info('sending a snapshot', { to });
    const stopLogging = clock.every(progressIntervalMs, () => logger.info('snapshot in progress', progress));
    try {
      await snapshots.send(to, network, (sent, total) => {
        progress = { to, phase: 'transferring', 'sent-bytes': sent, 'total-bytes': total };
      });
      logger.info('sent a snapshot', { to });
      this.#failures.delete(to);
      report(to, 'sent');
    } catch (error) {
      logger.warn('failed to send a snapshot', { to, error });
      this.#failed(to, error);
    } finally {
      stopLogging();
    }
  }

  tick(): void {
    for (const [to, ticks] of this.#pauseTicks) {
      if (ticks > 1) this.#pauseTicks.set(to, ticks - 1);
      else this.#endPause(to);
    }
  }

  /** Ends the pause for a peer whose process has exited, because it may have been repaired when it restarts. */
  peerStopped(id: MemberId): void {
    this.#endPause(id);
  }

  #endPause(to: MemberId): void {
    if (this.#pauseTicks.delete(to)) this.#parts.report(to, 'failed');
  }

  #failed(to: MemberId, error: unknown): void {
    const failures = this.#failures.get(to) ?? 0;
    this.#failures.set(to, failures + 1);
    this.#pauseTicks.set(to, Math.min(pauseGrowth ** failures, maxPauseTicks));
    if (!(error instanceof ClusterError && unrelatedToData.has(error.code))) this.#parts.suspectDamage();
  }
}
