import { setAside } from '../../workspace/set-aside.js';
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
