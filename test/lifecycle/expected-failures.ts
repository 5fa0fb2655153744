import type { Violation } from './violation.js';
import type { World } from './world.js';

/** A known violation. Sequences that run into it are still generated, and continue with all other checks. */
interface ExpectedFailure {
  readonly name: string;
  matches(violation: Violation, world: World): boolean;
}

export const unrecordedNote = '; the previous release issued it between a snapshot and its restore';

/** docs/guarantees.md lists them under "Known exceptions". */
const expectedFailures: readonly ExpectedFailure[] = [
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
  {
    name: 'a certificate whose only record the previous release lost in a restore cannot be revoked',
    matches: ({ invariant, message }) => invariant === 'revocation' && message.endsWith(unrecordedNote),
  },
];

/** Counts an expected failure. @throws any other violation */
export function throwUnlessExpected(violation: Violation, world: World): void {
  const expected = expectedFailures.find(({ matches }) => matches(violation, world));
  if (expected === undefined) throw violation;
  world.excused.push(expected.name);
}
