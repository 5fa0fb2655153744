// Writes a client kit as an archive that ordinary tools unpack.

import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { zipSync } from 'fflate';
import { pathExists, privateMode, writeNewFile } from '#pki';
import { privateFolderMode } from '../../artifacts/artifact.ts';
import { packCompressedTar } from '../../members/packaging/tar.ts';
import { kitPaths } from './kit-archive.ts';

export type ArchiveFormat = 'tar.gz' | 'zip';

type ArchivedFile = readonly [path: string, content: Uint8Array];

/** In a ZIP file, these attributes mark a regular Unix file that only its owner can read. */
const privateZipEntry = { os: 3, attrs: (0o100000 | privateMode) << 16 };

const archivers: Readonly<
  Record<ArchiveFormat, (folder: string, files: readonly ArchivedFile[]) => Promise<Uint8Array>>
> = {
  'tar.gz': (folder, files) =>
    packCompressedTar([
      { path: folder, mode: privateFolderMode },
      ...files.map(([path, content]) => ({ path, content, mode: privateMode })),
    ]),
  zip: async (_, files) =>
    zipSync(Object.fromEntries(files.map(([path, content]) => [path, [content, privateZipEntry]]))),
};

/** The archive unpacks into a folder with the user's name, whose files only their owner can read. */
export async function writeKitArchive(dir: string, name: string, file: string, format: ArchiveFormat): Promise<void> {
  const files: ArchivedFile[] = [];
  for (const path of kitPaths(name).map((each) => join(dir, each)))
    if (await pathExists(path)) files.push([`${name}/${basename(path)}`, await readFile(path)]);
  await writeNewFile(file, await archivers[format](name, files), privateMode);
}
