import { type Random, Value } from 'fast-check';
import type { Step } from '../sequence.ts';
import { chance, pick, pickWeighted, StepsArbitrary } from '../steps-arbitrary.ts';
import type { RandomOptions } from '../trials.ts';
import {
  historyOf,
  type OperationName,
  operationNames,
  operations,
  type Sequence,
  withPossibleSteps,
} from './sequence.ts';
import { possibleSetups } from './setup.ts';

export class AdoptedArbitrary extends StepsArbitrary<Sequence> {
  readonly #options: RandomOptions<Sequence>;
  protected withPossibleSteps = withPossibleSteps;

  constructor(options: RandomOptions<Sequence>) {
    super(options.stepsRun);
    this.#options = options;
  }

  generate(random: Random): Value<Sequence> {
    const setup = { ...pick(random, possibleSetups), members: chance(random, 0.25) ? 3 : 1 };
    const steps: Step<OperationName>[] = [];
    while (steps.length < this.#options.length) steps.push(this.#nextStep(random, { setup, steps }));
    return new Value({ setup, steps }, undefined);
  }

  #nextStep(random: Random, sequence: Sequence): Step<OperationName> {
    const { focus, without = [] } = this.#options;
    const history = historyOf(sequence);
    const possible = operationNames
      .filter((name) => !without.includes(name))
      .flatMap((name) => operations[name].choices(history).map((args) => ({ name, args })));
    const due = possible.filter(({ name }) => name === focus && sequence.steps.length % 3 === 1);
    // Each use halves the weight, so that no step fills a sequence.
    const weightOf = ({ name, args }: Step<OperationName>): number =>
      operations[name].weight(history, args) / 2 ** history.count(name, ...args);
    const step = pickWeighted(random, due.length > 0 ? due : possible, weightOf);
    const { sideEffects } = operations[step.name];
    if (sideEffects === undefined || chance(random, 0.5) || without.includes('kill')) return step;
    return { ...step, killAt: random.nextInt(1, sideEffects) };
  }
}
