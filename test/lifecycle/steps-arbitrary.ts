import { Arbitrary, type Random, Value } from 'fast-check';
import type { Step } from './sequence.ts';

export interface HasSteps {
  readonly steps: readonly Step<string>[];
}

/** How many steps of a sequence ran before it failed: the others need not be tried again. */
export type StepsRun<Sequence> = (sequence: Sequence) => number | undefined;

/** From 0 up to, but not including, 1. */
export const fraction = (random: Random): number => random.nextInt(0, 2 ** 30 - 1) / 2 ** 30;

export const chance = (random: Random, probability: number): boolean => fraction(random) < probability;

export function pick<Item>(random: Random, items: readonly Item[]): Item {
  const item = items[random.nextInt(0, items.length - 1)];
  if (item === undefined) throw new Error('nothing to pick from');
  return item;
}

export function pickWeighted<Item>(random: Random, items: readonly Item[], weightOf: (item: Item) => number): Item {
  let rest = fraction(random) * items.reduce((sum, item) => sum + weightOf(item), 0);
  for (const item of items) {
    rest -= weightOf(item);
    if (rest < 0) return item;
  }
  return pick(random, items);
}

/** Shrinks a sequence by leaving out steps and kills. */
export abstract class StepsArbitrary<Sequence extends HasSteps> extends Arbitrary<Sequence> {
  readonly #stepsRun: StepsRun<Sequence> | undefined;

  constructor(stepsRun: StepsRun<Sequence> | undefined) {
    super();
    this.#stepsRun = stepsRun;
  }

  /** Leaves out the steps that are not possible at their turn. */
  protected abstract withPossibleSteps(sequence: Sequence): Sequence;

  canShrinkWithoutContext(_value: unknown): _value is Sequence {
    return false;
  }

  /**
   * The context is the position from which steps are still to be tried without: a run takes too long to begin again
   * each time.
   */
  *shrink(sequence: Sequence, context: unknown): Generator<Value<Sequence>> {
    const from = typeof context === 'number' ? context : 0;
    const steps = sequence.steps.slice(0, this.#stepsRun?.(sequence));
    const value = (simpler: HasSteps['steps'], position: number) =>
      new Value(this.withPossibleSteps({ ...sequence, steps: simpler }), position);
    for (let position = from; position < steps.length; position += 1) {
      if (position + 3 < steps.length) yield value(steps.toSpliced(position, 3), position);
      yield value(steps.toSpliced(position, 1), position);
      const { killAt, ...whole } = steps[position] as Step<string>;
      if (killAt !== undefined) yield value(steps.with(position, whole), position + 1);
    }
  }
}
