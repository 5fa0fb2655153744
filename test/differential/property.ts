import type { ExecutionContext } from 'ava';
import { checkProperty, fc } from '../support/fast-check.ts';
import { sized } from '../support/size.ts';
import { text } from './text.ts';

/**
 * Checks many random sequences of commands.
 * A failure names its seed and the shortest sequence that was found to fail.
 */
export async function checkSequences<Command>(
  t: ExecutionContext,
  command: fc.Arbitrary<Command>,
  run: (commands: readonly Command[]) => Promise<void>,
): Promise<void> {
  const sequences = fc.array(command, { minLength: 1, maxLength: 40, size: 'max' });
  const property = fc.property(sequences, run);
  const { failed, seed, counterexample, errorInstance } = await checkProperty(property, { numRuns: sized(30, 600) });
  const shortest = counterexample?.[0].map(text).join('\n');
  t.false(
    failed,
    `seed ${seed}: ${errorInstance instanceof Error ? errorInstance.message : errorInstance}\nafter\n${shortest}`,
  );
}
