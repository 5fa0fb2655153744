import { type Random, Value } from 'fast-check';
import { type Engine, initialModel, type Model } from './model.ts';
import type { Args, Operation } from './operations/operation.ts';
import { type OperationName, operations, operationsOn, possibleSteps, type Sequence, type Step } from './sequence.ts';
import type { SiteKind } from './site.ts';
import { chance, fraction, pick, pickWeighted, StepsArbitrary } from './steps-arbitrary.ts';
import type { RandomOptions } from './trials.ts';

export interface GeneratorOptions extends RandomOptions<Sequence> {
  readonly engine: Engine;
  readonly site: SiteKind;
  /** Whether some sequences begin on the previous release. */
  readonly upgrades: boolean;
}

/** Leaves most of a sequence to the current build. */
const maxReleasedSteps = 4;
const maxKillAt = 48;

function pickArgs(random: Random, { choices, extras }: Operation, model: Model): Args {
  const groups = extras?.(model).filter((group) => group.length > 0 && chance(random, 0.5)) ?? [];
  return [...pick(random, choices(model)), ...groups.map((group) => pick(random, group))];
}

function pickKillPoint(random: Random, { isEvent, sideEffects }: Operation): number | undefined {
  if (isEvent === true) return undefined;
  if (sideEffects !== undefined) return chance(random, 0.5) ? random.nextInt(1, sideEffects) : undefined;
  // Short commands have few side effects, so small numbers are likelier.
  return chance(random, 0.2) ? Math.ceil(maxKillAt ** fraction(random)) : undefined;
}

function candidates(site: SiteKind, model: Model, position: number): OperationName[] {
  if (model.version === 'released' && position >= maxReleasedSteps) return ['install', 'upgrade'];
  return operationsOn(site).filter((name) => {
    const { choices, isEvent } = operations[name];
    return choices(model).length > 0 && !(isEvent === true && model.version === 'released');
  });
}

/**
 * Sequences in which every step is possible. Each sequence favours a random third of the operations, so that those meet
 * more often than they would by chance (Groce et al., "Swarm Testing", 2012).
 */
export class SequenceArbitrary extends StepsArbitrary<Sequence> {
  readonly #options: GeneratorOptions;

  constructor(options: GeneratorOptions) {
    super(options.stepsRun);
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

  protected withPossibleSteps = ({ setup, steps }: Sequence): Sequence => ({
    setup,
    steps: possibleSteps(setup, steps),
  });
}
