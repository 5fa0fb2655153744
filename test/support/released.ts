import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, rename } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { execute, executeOnline } from './programs.ts';

/** The version and the commit of the last release. test/stored/ has the data of earlier ones. */
export const lastRelease = { version: '0.10.0', commit: '83065b10' } as const;

/** For tests of what 0.10.0 introduced or migrates, such as the record of the applied plan. */
export const commitOf090 = 'fe6f43ff';

/** Not below node_modules, where Node.js would refuse to run a release's TypeScript build scripts. */
const cache = resolve('.releases');

async function build(commit: string, folder: string): Promise<void> {
  const archive = `${folder}.tar`;
  await execute('git', ['archive', `--output=${archive}`, commit]);
  await mkdir(folder);
  await execute('tar', ['-xf', archive, '--exclude=*.test.ts', '-C', folder]);
  const options = ['--include=dev', '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
  await executeOnline(['npm', 'ci', ...options], folder);
  await execute('npm', ['run', 'build'], { cwd: folder });
}

/**
 * The bin of a release, built from the project's history with the packages of its own lock file, and cached. A build
 * enters the cache by a rename, so concurrent callers never see half of one.
 */
export async function releasedMain(commit: string = lastRelease.commit): Promise<string> {
  const cached = join(cache, commit);
  const main = join(cached, 'dist', 'bundle', 'main.js');
  if (existsSync(main)) return main;
  await mkdir(cache, { recursive: true });
  await using scratch = await mkdtempDisposable(`${cached}-`);
  const folder = join(scratch.path, 'quorate');
  await build(commit, folder);
  await rename(folder, cached).catch((error: unknown) => {
    // Another test file may have built it in the meantime.
    if (!existsSync(main)) throw error;
  });
  return main;
}
