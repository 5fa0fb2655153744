import { type Random, Value } from 'fast-check';
import type { Engine } from '../model.ts';
import type { Args } from '../operations/operation.ts';
import { chance, pickWeighted, StepsArbitrary } from '../steps-arbitrary.ts';
import type { RandomOptions } from '../trials.ts';
import { initialModel, type Model } from './model.ts';
import type { Variant } from './operation.ts';
import {
  type AccessStep,
  modelAfter,
  type OperationName,
  operandsOf,
  operationNames,
  operations,
  type Sequence,
  withPossibleSteps,
} from './sequence.ts';

/** Steps that show a fault that is still hidden in a stopped cluster, the plan file or a date. */
function closingSteps(model: Model): readonly OperationName[] {
  const dates = [...model.edited.users.values(), model.approved].flatMap((grants) => [...grants.values()]);
  const hasDates = dates.some((until) => until > model.hour && Number.isFinite(until));
  if (!model.isRunning) return hasDates ? ['up', 'wait', 'wait'] : ['up'];
  return [...(model.hasEdits ? ['apply' as const] : []), ...(hasDates ? (['wait', 'wait'] as const) : [])];
}

const namesIn = (args: Args): Args => args.slice(0, 2).flatMap((word) => word.split('+'));

/** Prefers the names of the last steps, and roles that the user has. Lasting access to everything would hide faults. */
function weightOfArgs({ applied }: Model, recent: ReadonlySet<string>, args: Args): number {
  const [first = '', ...others] = namesIn(args);
  const factors = [
    recent.has(first) ? 3 : 1,
    others.some((name) => recent.has(name) || applied.users.get(first)?.has(name)) ? 3 : 1,
    others.length > 1 ? 1 / 3 : 1,
    others.includes('root') ? 1 / 2 : 1,
    args.includes('never') ? 1 / 2 : 1,
    args.includes('-') ? 2 : 1,
  ];
  return factors.reduce((product, factor) => product * factor);
}

/** A command waits many seconds for a silent member. */
const weightOfVariant = (variant: Variant): number => (variant === 'silent' ? 1 : 3);

/** Each sequence favours a random third of the operations, so that its steps collide. */
export class AccessArbitrary extends StepsArbitrary<Sequence> {
  readonly #options: RandomOptions<Sequence> & { readonly engine: Engine };
  protected withPossibleSteps = withPossibleSteps;

  constructor(options: RandomOptions<Sequence> & { readonly engine: Engine }) {
    super(options.stepsRun);
    this.#options = options;
  }

  generate(random: Random): Value<Sequence> {
    const { engine, length } = this.#options;
    const setup = {
      engine,
      members: chance(random, 0.1) && this.#allows('members') ? 3 : 1,
      watches: chance(random, 0.6) && this.#allows('watches'),
      portal: chance(random, 0.2) && this.#allows('portal'),
    };
    const favoured = new Set(operationNames.filter(() => chance(random, 1 / 3)));
    const steps: AccessStep[] = [];
    let model = initialModel(setup.portal);
    while (steps.length < length) {
      const step = this.#repeat(random, steps.at(-1)) ?? this.#newStep(random, model, steps, favoured);
      steps.push(step);
      model = modelAfter(model, step);
    }
    for (const name of closingSteps(model)) if (this.#allows(name)) steps.push({ name, args: [] });
    return new Value({ setup, steps }, undefined);
  }

  #allows = (word: string): boolean => this.#options.without?.includes(word) !== true;

  /** People run a command again mostly when it has left something to do. */
  #repeat(random: Random, previous: AccessStep | undefined): AccessStep | undefined {
    if (previous === undefined || !('line' in operations[previous.name])) return undefined;
    const isPlain = previous.args.length === operandsOf(previous).length;
    return chance(random, isPlain ? 0.03 : 0.3) ? this.#vary(random, previous.name, operandsOf(previous)) : undefined;
  }

  #newStep(random: Random, model: Model, steps: readonly AccessStep[], favoured: ReadonlySet<string>): AccessStep {
    const possible = operationNames.filter((name) => this.#allows(name) && operations[name].choices(model).length > 0);
    const weightOf = (name: OperationName): number => {
      const { weight } = operations[name];
      return (typeof weight === 'number' ? weight : weight(model)) * (favoured.has(name) ? 3 : 1);
    };
    const due = possible.find((name) => name === this.#options.focus && steps.length % 3 === 1);
    const name = due ?? pickWeighted(random, possible, weightOf);
    const recent = new Set(steps.slice(-2).flatMap(({ args }) => namesIn(args)));
    const likelihood = (args: Args): number => weightOfArgs(model, recent, args);
    return this.#vary(random, name, pickWeighted(random, operations[name].choices(model), likelihood));
  }

  #vary(random: Random, name: OperationName, args: Args): AccessStep {
    const operation = operations[name];
    if (!('line' in operation)) return { name, args };
    const variants =
      operation.variants?.filter(
        (each) => this.#allows(each) && (each !== 'library' || (operation.canCall?.(args) ?? true)),
      ) ?? [];
    if (variants.length > 0 && chance(random, 0.25))
      return { name, args: [...args, pickWeighted(random, variants, weightOfVariant)] };
    const isKilled = chance(random, 0.25) && this.#allows('kill');
    return isKilled ? { name, args, killAt: random.nextInt(1, operation.writes) } : { name, args };
  }
}
