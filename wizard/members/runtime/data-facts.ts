// What a driver can find out about the data of a member that is not serving.

import { formatMegabytes } from '../../util/format.ts';

export interface DataFacts {
  /**
   * `lost` means that the member had data, which is gone. `damaged` means that it has files, but exits because of them.
   */
  readonly state: 'present' | 'damaged' | 'lost' | 'never-started' | 'unreachable';
  readonly why?: string | undefined;
  /** How to make an unreachable host or an unmounted disk usable again. */
  readonly hint?: string | undefined;
  /** Whether the host is unreachable because its SSH host key has changed. */
  readonly hasChangedKey?: boolean;
  /** Whether the member has exited with an error since it was last started on request. */
  readonly hasExited?: boolean;
  /** Whether the data seems lost because its disk is not mounted. */
  readonly isUnmounted?: boolean;
  readonly isDiskFull?: boolean;
  /** The peer URL in the settings on the member's host. It differs from the plan's if the host has a new address. */
  readonly installedPeerUrl?: string | undefined;
}

/** Below this, a disk counts as full, because etcd allocates two log files of 64 MB when it starts. */
const minFreeBytes = 128_000_000;

/**
 * Marks the facts if the disk is full. The data then no longer counts as damaged, because errors on a full disk say
 * nothing about its state.
 */
export function withFreeSpace(facts: DataFacts, folder: string, freeBytes: number): DataFacts {
  if (!(freeBytes < minFreeBytes)) return facts;
  const why = `only ${formatMegabytes(freeBytes)} are free in ${folder}${facts.why === undefined ? '' : `; ${facts.why}`}`;
  return { ...facts, state: facts.state === 'damaged' ? 'present' : facts.state, why, isDiskFull: true };
}
