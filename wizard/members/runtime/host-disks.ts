import type { Member } from '../../plan/plan.ts';
import type { WizardError } from '../../util/errors/errors.ts';
import { formatMegabytes } from '../../util/format.ts';

export interface HostBackup {
  readonly name: string;
  /** When the backup was saved, in epoch milliseconds. The time is parsed from its file name. */
  readonly savedAt: number;
  readonly bytes: number;
  /** The store's revision in the backup, as the host recorded it after saving the file. */
  readonly revision: number | undefined;
  /** The key ID of its cluster's CA, as the host recorded it. */
  readonly authority: string | undefined;
}

/** Maps each member's name to a result, or to the error that prevented querying its host. */
export type ByMember<Result> = ReadonlyMap<string, Result | WizardError>;

/** Reads from the disks of the members' hosts, whether or not the members run. */
export interface HostDisks {
  listBackups(): Promise<ByMember<readonly HostBackup[]>>;
  downloadBackup(member: Member, name: string, file: string): Promise<void>;
  /** Returns the free space on the file system of each member's data folder. */
  freeBytes(): Promise<ByMember<number>>;
}

/** The free space below which a data disk counts as low. A member stops when it can't write new log files. */
export const lowDiskBytes = 500_000_000;

export const describeLowDisk = (freeBytes: number): string =>
  `only ${formatMegabytes(freeBytes)} are free on its data disk, and it stops when that is full`;
