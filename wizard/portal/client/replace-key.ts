// Replaces the key of a kit, together with its certificate and portal.pub. The kit's scripts use the same files.

import { rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { pathExists, replaceFile } from '#pki';
import type { KitFolder } from '../../operations/users/kit-folder.ts';
import { refusePlantedFiles } from './planted-files.ts';

/** The files to replace. The certificate is written last, so once its `.next` file exists, the others are complete. */
const pathsOf = ({ folder, key, certificate }: KitFolder) => ({
  key,
  portalKey: join(folder, 'portal.pub'),
  certificate,
});
const parts = ['key', 'portalKey', 'certificate'] as const;
const nextOf = (path: string): string => `${path}.next`;

/** Completes a replacement that was interrupted. Until then, the kit's key and certificate may not match. */
export async function finishKeyReplacement(kit: KitFolder): Promise<void> {
  if (!(await pathExists(nextOf(kit.certificate)))) return;
  const paths = parts.map((part) => pathsOf(kit)[part]);
  await refusePlantedFiles(paths.map(nextOf), 'move the kit, without that file, to a folder of your own');
  for (const path of paths) if (await pathExists(nextOf(path))) await rename(nextOf(path), path);
}

/** Replaces the three files. Each keeps its mode, and also its owner if this process is root. */
export async function replaceKitKey(
  kit: KitFolder,
  contents: Readonly<Record<(typeof parts)[number], string>>,
): Promise<void> {
  for (const part of parts) {
    const path = pathsOf(kit)[part];
    const present = await stat(path);
    await replaceFile(
      nextOf(path),
      contents[part],
      present.mode & 0o777,
      process.geteuid?.() === 0 ? present : undefined,
    );
  }
  await finishKeyReplacement(kit);
}
