import { rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isTaken, makeFolder } from '#pki';
import { retired } from '../../dir/layout.js';
import { type Kind, phases } from '../artifact.js';

/** A file or folder that only an earlier plan needed. */
export interface SurplusArtifact {
  readonly kind: 'surplus';
  readonly path: string;
  readonly title: string;
  readonly because: string;
}

export const surplus: Kind<SurplusArtifact, true> = {
  phase: phases.surplus,
  called: 'unneeded file',
  title: ({ title }) => title,
  modes: () => [],
  observe: async () => true,
  compare: ({ because }) => ({ action: 'remove', because }),
  make: async ({ dir, now }, { path }) => [`moved ${path} to ${await setAside(dir, path, now())}`],
};

/**
 * Moves a file or folder of DIR to DIR/retired. It may contain keys, which are never deleted.
 * @param path relative to DIR
 * @returns its new path, relative to DIR; undefined if it did not exist
 */
export async function setAside(dir: string, path: string, now: Date): Promise<string | undefined> {
  if (!(await isTaken(join(dir, path)))) return undefined;
  const aside = retired(path, now);
  await makeFolder(dirname(join(dir, aside)));
  await rename(join(dir, path), join(dir, aside));
  return aside;
}
