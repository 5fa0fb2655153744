import type { Violation } from './violation.js';
import type { World } from './world.js';

/** A known violation. Sequences that run into it are still generated, and continue with all other checks. */
export interface ExpectedFailure {
  readonly name: string;
  matches(violation: Violation, world: World): boolean;
}

/** docs/guarantees.md lists them under "Known exceptions". */
export const expectedFailures: readonly ExpectedFailure[] = [
  {
    name: 'a command that uploads files also upgrades members',
    matches: ({ invariant, message }, { site, model }) =>
      invariant === 'scope' &&
      /version|settings/.test(message) &&
      site.kind === 'servers' &&
      model.version === 'installed',
  },
  {
    name: 'a command that uploads files also uploads the list of members that `member add` left pending',
    matches: ({ invariant, message }, { site }) =>
      invariant === 'scope' && message.endsWith(': ETCD_INITIAL_CLUSTER') && site.kind === 'servers',
  },
];
