// Finds the client kits of a user who has no plan.

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pathExists } from '#pki';
import { findKit, type KitFolder } from '../../../operations/users/kit-folder.ts';

const maxFoldersSearched = 1_000;

/** Undefined unless the folder has a kit with a certificate. */
export async function readKitIfPresent(folder: string): Promise<KitFolder | undefined> {
  const kit = await findKit(folder).catch(() => undefined);
  return kit !== undefined && (await pathExists(kit.certificate)) ? kit : undefined;
}

/**
 * Whether the folder has a ca.crt that the current user owns; /tmp may hold other accounts' kits. It avoids listing the
 * folder, because macOS may prompt the user for that.
 */
async function mayBeOwnKit(folder: string): Promise<boolean> {
  const ca = await stat(join(folder, 'ca.crt')).catch(() => undefined);
  return ca !== undefined && ca.uid === (process.geteuid?.() ?? ca.uid);
}

/** Searches the immediate subfolders of each parent in turn, and returns the kits of the first parent that has any. */
export async function findKitsBelow(parents: readonly string[]): Promise<readonly KitFolder[]> {
  for (const parent of parents) {
    const entries = await readdir(parent, { withFileTypes: true }).catch(() => []);
    const folders = entries.filter((entry) => entry.isDirectory()).map(({ name }) => join(parent, name));
    const kits: KitFolder[] = [];
    for (const folder of folders.slice(0, maxFoldersSearched)) {
      const kit = (await mayBeOwnKit(folder)) ? await readKitIfPresent(folder) : undefined;
      if (kit !== undefined) kits.push(kit);
    }
    if (kits.length > 0) return kits;
  }
  return [];
}
