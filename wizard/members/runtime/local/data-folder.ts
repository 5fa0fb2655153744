// Moves and copies the data of members on this machine.

import { appendFile, cp, mkdir, rename, rm, truncate } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { LogPatch } from '#cluster/snapshots';
import { ensureFolder, isFolder, listFolder } from '#pki';
import { memberDataFolder, restoredFolder, retiredPath, runFolder } from '../../../dir/layout.ts';
import { freeRetiredPath, moveToRetired } from '../../../dir/set-aside.ts';
import type { Member, Plan } from '../../../plan/plan.ts';
import { localDataFolder } from './launch.ts';

const isUsedByMember = (name: string): boolean => !/^(retired-.*|restored|lost\+found)$/.test(name);

/** A local member's data folder. One outside DIR may be a separate disk, so its data is only ever moved within it. */
export class DataFolder {
  readonly path: string;
  readonly #dir: string;
  readonly #name: string;
  readonly #isInDir: boolean;
  /** Where restored data waits until the member has stopped. */
  readonly #incoming: string;

  constructor(plan: Plan, member: Pick<Member, 'name' | 'dataDir'>, dir: string) {
    this.path = localDataFolder(plan, member, dir);
    this.#dir = dir;
    this.#name = member.name;
    this.#isInDir = this.path === join(dir, memberDataFolder(member.name));
    this.#incoming = this.#isInDir ? join(dir, runFolder, `${member.name}.restored`) : join(this.path, 'restored');
  }

  copyTo(folder: string): Promise<void> {
    return cp(this.path, folder, {
      recursive: true,
      dereference: true,
      filter: (path) => path === this.path || isUsedByMember(basename(path)),
    });
  }

  /**
   * Copies the member's data to where `archive` would move it. An incomplete copy has the suffix `.partial`.
   * @returns The path of the copy.
   */
  async keepCopy(now: Date): Promise<string> {
    const copy = this.#isInDir
      ? join(this.#dir, await freeRetiredPath(this.#dir, memberDataFolder(this.#name), now))
      : join(this.path, basename(retiredPath('retired', now)));
    const partial = `${copy}.partial`;
    await ensureFolder(partial);
    try {
      for (const name of (await listFolder(this.path)).filter(isUsedByMember))
        await cp(join(this.path, name), join(partial, name), { recursive: true, dereference: true });
      await rename(partial, copy);
    } finally {
      await rm(partial, { recursive: true, force: true });
    }
    return copy;
  }

  /**
   * Moves the member's data aside.
   * @returns The data's new path, or undefined if there was none.
   */
  async archive(now: Date): Promise<string | undefined> {
    const names = (await listFolder(this.path)).filter(isUsedByMember);
    if (this.#isInDir) {
      const isEmpty = names.length === 0 && (await isFolder(this.path));
      return isEmpty ? undefined : moveToRetired(this.#dir, memberDataFolder(this.#name), now);
    }
    if (names.length === 0) return undefined;
    const archive = join(this.path, basename(retiredPath('retired', now)));
    await mkdir(archive, { mode: 0o700 });
    for (const name of names) await rename(join(this.path, name), join(archive, name));
    return archive;
  }

  /**
   * Replaces the end of a log file, from `offset` on. The file is not verified first, because DIR's lock has kept the
   * member stopped since the log was read.
   */
  async patch({ path, offset, bytes }: LogPatch): Promise<void> {
    await truncate(join(this.path, path), offset);
    await appendFile(join(this.path, path), bytes, { flush: true });
  }

  /**
   * Copies the member's restored data from the staging folder. It is not moved, because the staged data has to stay
   * complete until all members have theirs.
   */
  async receiveRestored(): Promise<void> {
    await cp(join(this.#dir, restoredFolder, this.#name), await this.emptyIncoming(), { recursive: true });
  }

  /** Returns an empty folder, whose contents `useRestored` moves into place. */
  async emptyIncoming(): Promise<string> {
    await rm(this.#incoming, { recursive: true, force: true });
    await ensureFolder(this.#incoming);
    return this.#incoming;
  }

  /** Moves the received data into the data folder. Call `archive` first. */
  async useRestored(): Promise<void> {
    await ensureFolder(this.path);
    for (const name of await listFolder(this.#incoming))
      await rename(join(this.#incoming, name), join(this.path, name));
    await rm(this.#incoming, { recursive: true });
  }
}
