import { Arbitrary, type Random, Stream, Value } from 'fast-check';
import { type Engine, initialModel, type Model } from './model.js';
import type { Args, Operation } from './operations/operation.js';
import { type OperationName, operations, operationsOn, possibleSteps, type Sequence, type Step } from './sequence.js';
import type { SiteKind } from './site.js';

export interface GeneratorOptions {
  readonly engine: Engine;
  readonly site: SiteKind;
  readonly length: number;
  /** Whether some sequences begin on the previous release. */
  readonly upgrades: boolean;
  /** Operations, or `kill`, to leave out: a search for the next bug gets past the known ones. */
  readonly without?: readonly string[];
  /** An operation that takes every third step, from the second on, where it is possible. */
  readonly focus?: string | undefined;
  /** How many steps of a sequence ran before it failed: the others need not be tried again. */
  readonly stepsRun?: (sequence: Sequence) => number | undefined;
}

/** Leaves most of a sequence to the current build. */
const maxReleasedSteps = 4;
const maxKillAt = 48;

const chance = (random: Random, probability: number): boolean => random.nextDouble() < probability;

function pick<Item>(random: Random, items: readonly Item[]): Item {
  const item = items[random.nextInt(0, items.length - 1)];
  if (item === undefined) throw new Error('nothing to pick from');
  return item;
}

function pickWeighted<Item>(random: Random, items: readonly Item[], weightOf: (item: Item) => number): Item {
  let rest = random.nextDouble() * items.reduce((sum, item) => sum + weightOf(item), 0);
  for (const item of items) {
    rest -= weightOf(item);
    if (rest < 0) return item;
  }
  return pick(random, items);
}

function pickArgs(random: Random, { choices, extras }: Operation, model: Model): Args {
  const groups = extras?.(model).filter((group) => group.length > 0 && chance(random, 0.5)) ?? [];
  return [...pick(random, choices(model)), ...groups.map((group) => pick(random, group))];
}

function pickKillPoint(random: Random, { isEvent, sideEffects }: Operation): number | undefined {
  if (isEvent === true) return undefined;
  if (sideEffects !== undefined) return chance(random, 0.5) ? random.nextInt(1, sideEffects) : undefined;
  // Short commands have few side effects, so small numbers are likelier.
  return chance(random, 0.2) ? Math.ceil(maxKillAt ** random.nextDouble()) : undefined;
}

function candidates(site: SiteKind, model: Model, position: number): OperationName[] {
  if (model.version === 'released' && position >= maxReleasedSteps) return ['install', 'upgrade'];
  return operationsOn(site).filter((name) => {
    const { choices, isEvent } = operations[name];
    return choices(model).length > 0 && !(isEvent === true && model.version === 'released');
  });
}

/**
 * Sequences in which every step is possible. Each sequence favours a random third of the operations, so that those meet more often
 * than they would by chance (Groce et al., "Swarm Testing", 2012).
 */
export class SequenceArbitrary extends Arbitrary<Sequence> {
  readonly #options: GeneratorOptions;

  constructor(options: GeneratorOptions) {
    super();
    this.#options = options;
  }

  generate(random: Random): Value<Sequence> {
    const { engine, site, length, upgrades, focus, without = [] } = this.#options;
    const members = pick(random, [1, 2, 3, 3, 3, 5]);
    const [portal, released] = [chance(random, 0.5), chance(random, 0.2) && upgrades];
    const setup = {
      engine,
      members,
      ...(members === 3 && chance(random, 0.5) && { hosts: 5 }),
      portal,
      sso: portal && !released && site === 'local' && chance(random, 0.6),
      released,
    };
    const favoured = new Set(operationsOn(site).filter(() => chance(random, 1 / 3)));
    const steps: Step[] = [];
    // Each use halves the weight, so that no operation fills a sequence.
    const weightOf = (name: OperationName): number =>
      (operations[name].weight * (favoured.has(name) ? 4 : 1)) / 2 ** steps.filter((step) => step.name === name).length;
    let model = initialModel(setup);
    while (steps.length < length) {
      const possible = candidates(site, model, steps.length).filter((each) => !without.includes(each));
      const due = possible.find((each) => each === focus && steps.length % 3 === 1);
      const name = due ?? pickWeighted(random, possible, weightOf);
      const operation = operations[name];
      const args = pickArgs(random, operation, model);
      const killAt = model.version === 'released' ? undefined : pickKillPoint(random, operation);
      steps.push(killAt === undefined || without.includes('kill') ? { name, args } : { name, args, killAt });
      model = operation.next(model, args);
    }
    return new Value({ setup, steps }, undefined);
  }

  canShrinkWithoutContext(_value: unknown): _value is Sequence {
    return false;
  }

  /** The context is the position from which steps are still to be tried without: a run takes too long to begin again each time. */
  shrink(sequence: Sequence, context: unknown): Stream<Value<Sequence>> {
    return new Stream(this.#simpler(sequence, typeof context === 'number' ? context : 0));
  }

  *#simpler(sequence: Sequence, from: number): IterableIterator<Value<Sequence>> {
    const { setup } = sequence;
    const steps = sequence.steps.slice(0, this.#options.stepsRun?.(sequence));
    const value = (simpler: readonly Step[], position: number) =>
      new Value({ setup, steps: possibleSteps(setup, simpler) }, position);
    for (let position = from; position < steps.length; position += 1) {
      if (position + 3 < steps.length) yield value(steps.toSpliced(position, 3), position);
      yield value(steps.toSpliced(position, 1), position);
      const { killAt, ...whole } = steps[position] as Step;
      if (killAt !== undefined) yield value(steps.with(position, whole), position + 1);
    }
  }
}

/** The ordered pairs of operations in the sequences: `adjacent` ones, and those with any number of steps between them. */
export function pairsOf(sequences: readonly Sequence[]): { adjacent: number; anyDistance: number } {
  const adjacent = new Set<string>();
  const anyDistance = new Set<string>();
  for (const { steps } of sequences)
    for (const [position, first] of steps.entries())
      for (const [distance, second] of steps.slice(position + 1).entries()) {
        anyDistance.add(`${first.name} ${second.name}`);
        if (distance === 0) adjacent.add(`${first.name} ${second.name}`);
      }
  return { adjacent: adjacent.size, anyDistance: anyDistance.size };
}
