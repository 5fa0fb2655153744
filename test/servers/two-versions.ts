import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { releaseInstallPath, writeReleaseFile } from '../../wizard/members/packaging/archive.ts';
import { ownPlatform } from '../../wizard/members/packaging/own-platform.ts';
import { version } from '../../wizard/version.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';

export const newerVersion = '99.0.0';

/**
 * Two installations of Quorate on the admin's machine, as its archive makes them. They differ in their version only.
 */
export async function twoVersions(
  t: ExecutionContext,
): Promise<readonly [older: string, newer: string, archive: string]> {
  const folder = temporaryFolder(t);
  const archive = join(folder, 'program.tar.gz');
  await writeReleaseFile(archive, ownPlatform());
  await execute('tar', ['-xzf', archive, '-C', folder]);
  const [older, newer] = [join(folder, releaseInstallPath(version())), join(folder, 'newer')];
  await cp(older, newer, { recursive: true, verbatimSymlinks: true });
  await setVersion(newer, newerVersion);
  return [older, newer, archive];
}

/** Changes the version of an installation. */
export async function setVersion(installation: string, to: string): Promise<void> {
  const from = JSON.parse(await readFile(join(installation, 'package.json'), 'utf8')).version;
  // The build copies the version into the bin.
  for (const file of ['package.json', 'dist/bundle/main.js'].map((path) => join(installation, path)))
    await writeFile(file, (await readFile(file, 'utf8')).replaceAll(`"${from}"`, `"${to}"`));
}
