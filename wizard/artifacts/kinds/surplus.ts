import { moveToRetired } from '../../dir/set-aside.ts';
import { type ArtifactKind, artifactPhases } from '../artifact.ts';

/** A file or folder that only an earlier plan needed. */
export interface SurplusArtifact {
  readonly kind: 'surplus';
  readonly path: string;
  readonly title: string;
  readonly because: string;
}

export const surplusKind: ArtifactKind<SurplusArtifact, true> = {
  phase: artifactPhases.surplus,
  called: 'unneeded file',
  title: ({ title }) => title,
  modes: () => [],
  observe: async () => true,
  compare: ({ because }) => ({ action: 'remove', because }),
  make: async ({ dir, now }, { path }) => [`moved ${path} to ${await moveToRetired(dir, path, now())}`],
};
