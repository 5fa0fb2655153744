import type { LogFields } from '../logger.js';
import type { MemberId } from '../numbers.js';
import type { DriverDependencies } from './parts.js';
import type { SnapshotFiles } from './snapshots.js';

const progressIntervalMs = 5000;

interface SendingParts extends Pick<DriverDependencies, 'network' | 'clock' | 'logger'> {
  readonly snapshots: Pick<SnapshotFiles, 'send'>;
}

/** Sends a copy of the state to a member, and logs the progress and the outcome. Never rejects. */
export async function sendSnapshot(
  { snapshots, network, clock, logger }: SendingParts,
  to: MemberId,
): Promise<'sent' | 'failed'> {
  let progress: LogFields = { to, phase: 'copying' };
  logger.info('sending a snapshot', { to });
  const stopLogging = clock.every(progressIntervalMs, () => logger.info('snapshot in progress', progress));
  try {
    await snapshots.send(to, network, (sent, total) => {
      progress = { to, phase: 'transferring', 'sent-bytes': sent, 'total-bytes': total };
    });
    logger.info('sent a snapshot', { to });
    return 'sent';
  } catch (error) {
    logger.warn('failed to send a snapshot', { to, error });
    return 'failed';
  } finally {
    stopLogging();
  }
}
