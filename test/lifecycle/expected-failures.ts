import type { Violation } from './violation.js';
import type { World } from './world.js';

/** A known violation. Sequences that run into it are still generated, and continue with all other checks. */
interface ExpectedFailure {
  readonly name: string;
  matches(violation: Violation): boolean;
}

export const unrecordedNote = '; the previous release issued it between a snapshot and its restore';

/** docs/guarantees.md lists them under "Known exceptions". */
const expectedFailures: readonly ExpectedFailure[] = [
  {
    name: 'a certificate whose only record the previous release lost in a restore cannot be revoked',
    matches: ({ invariant, message }) => invariant === 'revocation' && message.endsWith(unrecordedNote),
  },
];

/** Counts an expected failure. @throws any other violation */
export function throwUnlessExpected(violation: Violation, world: World): void {
  const expected = expectedFailures.find(({ matches }) => matches(violation));
  if (expected === undefined) throw violation;
  world.excused.push(expected.name);
}
