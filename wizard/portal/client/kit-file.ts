import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { modeOf, privateMode, publicMode, replaceFile } from '#pki';

/**
 * Replaces a file of a client kit, and keeps its mode. As root, it also keeps the owner and the group, or uses those of
 * the folder for a new file. Otherwise the owner's renewal job could no longer read it.
 * @param newMode - replaces the file's mode
 */
export async function updateKitFile(path: string, content: string, newMode?: number): Promise<void> {
  const mode = newMode ?? (await modeOf(path)) ?? (path.endsWith('.crt') ? publicMode : privateMode);
  const owner = process.geteuid?.() === 0 ? await stat(path).catch(() => stat(dirname(path))) : undefined;
  await replaceFile(path, content, mode, owner);
}
