// What a driver can tell about the data of a member that does not serve.

import { formatMegabytes } from '../util/format.js';

export interface DataFacts {
  /** `lost`: it had data, which is gone. `damaged`: it has files, but exits because of them. */
  readonly state: 'present' | 'damaged' | 'lost' | 'never-started' | 'unreachable';
  readonly why?: string | undefined;
  /** How to make an unreachable host usable again. */
  readonly hint?: string | undefined;
  /** Whether it is unreachable because its SSH host key has changed. */
  readonly hasChangedKey?: boolean;
  readonly isDiskFull?: boolean;
  /** The peer URL in the settings on its host, which differs from the plan's if the host has a new address. */
  readonly installedPeerUrl?: string | undefined;
}

/** etcd allocates two log files of 64 MB when it starts. */
const minFreeBytes = 128_000_000;

/** On a full disk, errors about the data say nothing about its state. */
export function withFreeSpace(facts: DataFacts, folder: string, freeBytes: number): DataFacts {
  if (!(freeBytes < minFreeBytes)) return facts;
  const why = `only ${formatMegabytes(freeBytes)} are free in ${folder}${facts.why === undefined ? '' : `; ${facts.why}`}`;
  return { ...facts, state: facts.state === 'damaged' ? 'present' : facts.state, why, isDiskFull: true };
}
