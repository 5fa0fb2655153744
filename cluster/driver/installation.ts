import assert from 'node:assert/strict';
import type { Ready, SnapshotMetadata } from '../raft/types.ts';
import type { DriverDependencies } from './parts.ts';

/**
 * Replaces state and log by a received snapshot. The driver's turns are suspended until this is done, and input is
 * queued. Returns false when the driver was stopped meanwhile.
 */
export async function installSnapshot(
  { log, raft, network, snapshots, logger }: DriverDependencies,
  { hardState, entries, committed, afterDurable }: Ready,
  mark: SnapshotMetadata,
  /** Resolves when pending writes to state and log are finished. */
  underWay: () => Promise<unknown>,
  isStopped: () => boolean,
): Promise<boolean> {
  assert(entries.length === 0 && committed.length === 0, 'a log that is being replaced takes and gives no entries');
  logger.info('installing a snapshot', { index: mark.index, term: mark.term });
  await underWay();
  if (isStopped()) return false;
  await snapshots.install(mark, hardState ?? log.hardState());
  if (isStopped()) return false;
  raft.snapshotInstalled(mark);
  if (afterDurable.length > 0) network.send(afterDurable);
  logger.info('installed a snapshot', { index: mark.index, term: mark.term });
  return true;
}
