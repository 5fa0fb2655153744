import { join, resolve } from 'node:path';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import { WizardError } from '../../errors.js';
import { type ArtifactKind, artifactPhases } from '../artifact.js';

/** A copy of a file with a secret, which is never shown. */
export interface CopyArtifact {
  readonly kind: 'copy';
  readonly path: string;
  /** The original, relative to DIR. It may be deleted once it was copied. */
  readonly from: string;
  readonly title: string;
}

interface Seen {
  readonly copy: string;
  readonly original: string | undefined;
}

export const copyKind: ArtifactKind<CopyArtifact, Seen> = {
  phase: artifactPhases.files,
  called: 'file',
  title: ({ title }) => title,
  modes: ({ path }) => [{ path, mode: privateMode }],
  observe: async (dir, { path, from }) => {
    const found = await readTextIfPresent(join(dir, path));
    return found === undefined ? undefined : { copy: found, original: await readTextIfPresent(resolve(dir, from)) };
  },
  compare: (_artifact, seen) =>
    seen.original === undefined || seen.original === seen.copy
      ? undefined
      : { action: 'replace', because: 'the original has changed' },
  make: async ({ dir }, { path, from, title }) => {
    const original = resolve(dir, from);
    const text = await readTextIfPresent(original);
    if (text === undefined) {
      const hint = 'write it there, with mode 0600, or correct the path in the plan';
      throw new WizardError('files-refused', `there is no ${title}: ${original}`, { hint });
    }
    await replaceFile(join(dir, path), text, privateMode);
    return [];
  },
};
