import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, symlink } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { execute } from './programs.js';

/** The commits that count as released, oldest first. */
const commits = {
  first: '18d1078',
  '0.1.0': 'c15eedb',
  '0.2.0': 'cdcf0903',
  '0.3.0': '20460992',
  '0.4.0': 'a4c68e81',
  '0.5.0': '8639ede0',
  '0.6.0': '6e342ad2',
  '0.7.0': '5815d20c',
  '0.8.0': '6ab4c0dd',
  '0.9.0': 'fe6f43ff',
} as const;

export type Release = keyof typeof commits;

/** The first release. */
export const released: Release = 'first';

async function build(release: Release, folder: string): Promise<void> {
  await execute('sh', ['-c', `git archive ${commits[release]} | tar -x --exclude='*.test.ts' -C "$0"`, folder]);
  await symlink(resolve('node_modules'), join(folder, 'node_modules'));
  if (existsSync(join(folder, 'scripts/build.mjs')))
    return void (await execute(process.execPath, ['scripts/build.mjs'], { cwd: folder }));
  await execute('npm', ['run', 'build:wire'], { cwd: folder });
  if (release === 'first')
    await execute(process.execPath, [resolve('node_modules', '.bin', 'tsc'), '--noCheck'], { cwd: folder });
  await execute(process.execPath, ['esbuild.config.mjs'], { cwd: folder });
}

/** The bin of a release, built from the project's history with today's packages, and cached. */
export async function releasedMain(release: Release = released): Promise<string> {
  const cached = resolve('node_modules', '.cache', `quorate-${commits[release]}`);
  const main = join(cached, 'dist', 'bundle', 'main.js');
  if (existsSync(main)) return main;
  await mkdir(dirname(cached), { recursive: true });
  const folder = await mkdtemp(`${cached}-`);
  try {
    await build(release, folder);
    await rename(folder, cached).catch((error: unknown) => {
      // Another test file may have built it in the meantime.
      if (!existsSync(main)) throw error;
    });
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
  return main;
}
