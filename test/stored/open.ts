import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';
import { main } from '../support/quorate.ts';
import { archiveOf, clockAt, type Facts, Site, savedAt } from './site.ts';

/** Unpacks an archive. Its commands run the current build, ten minutes after the archive was begun. */
export async function openArchive(t: ExecutionContext, name: string): Promise<{ site: Site; facts: Facts }> {
  const folder = temporaryFolder(t);
  await execute('tar', ['--no-same-owner', '-xpzf', archiveOf(name), '-C', folder]);
  const site = new Site(folder, main, clockAt(new Date(savedAt.getTime() + 600_000)));
  t.teardown(() => site.run('quorate down'));
  return { site, facts: JSON.parse(site.read('facts.json')) };
}
