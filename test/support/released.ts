import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { execute } from './programs.ts';

/** The version and the commit of the last release. test/stored/ has the data of earlier ones. */
export const lastRelease = { version: '0.9.0', commit: 'fe6f43ff' } as const;

async function build(commit: string, folder: string): Promise<void> {
  await execute('sh', ['-c', `git archive ${commit} | tar -x --exclude='*.test.ts' -C "$0"`, folder]);
  await symlink(resolve('node_modules'), join(folder, 'node_modules'));
  await execute('npm', ['run', 'build'], { cwd: folder });
}

/** The bin of a release, built from the project's history with today's packages, and cached. */
export async function releasedMain(commit: string = lastRelease.commit): Promise<string> {
  const cached = resolve('node_modules', '.cache', `quorate-${commit}`);
  const main = join(cached, 'dist', 'bundle', 'main.js');
  if (existsSync(main)) return main;
  await mkdir(dirname(cached), { recursive: true });
  const folder = await mkdtemp(`${cached}-`);
  try {
    await build(commit, folder);
    await rename(folder, cached).catch((error: unknown) => {
      // Another test file may have built it in the meantime.
      if (!existsSync(main)) throw error;
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
  return main;
}
