import type { WizardError } from '../errors/errors.js';
import type { Member } from '../plan/plan.js';
import { formatMegabytes } from '../util/format.js';

export interface HostBackup {
  readonly name: string;
  /** In ms since 1970, from its name. */
  readonly savedAt: number;
  readonly bytes: number;
  /** As the host recorded it after saving the file. */
  readonly revision: number | undefined;
  /** The key ID of its cluster's CA, as the host recorded it. */
  readonly authority: string | undefined;
}

/** A result for each member by name, or why its host could not be asked. */
export type ByMember<Result> = ReadonlyMap<string, Result | WizardError>;

/** Reads from the disks of the members' hosts, whether or not the members run. */
export interface HostDisks {
  listBackups(): Promise<ByMember<readonly HostBackup[]>>;
  downloadBackup(member: Member, name: string, file: string): Promise<void>;
  /** In the data folder. */
  freeBytes(): Promise<ByMember<number>>;
}

/** A member needs room for new log files, and stops when it can't write them. */
export const lowDiskBytes = 500_000_000;

export const describeLowDisk = (freeBytes: number): string =>
  `only ${formatMegabytes(freeBytes)} are free on its data disk, and it stops when that is full`;
