import type { Args } from '../operations/operation.ts';
import type { Effect } from './claims.ts';
import type { Setup } from './setup.ts';
import type { World } from './world.ts';

/** What is known before a sequence runs. Whether a command will be refused is not. */
export interface History {
  readonly setup: Setup;
  /** How many steps so far begin with these words. */
  count(...words: readonly string[]): number;
}

export interface Operation {
  /** Its possible arguments; none if it is not possible now. */
  choices(history: History): readonly Args[];
  /** How likely the generator takes it. Never 0, so that steps which have to be refused occur too. */
  weight(history: History, args: Args): number;
  /** Done without Quorate. */
  readonly isByHand?: true;
  /** The most side effects that its command has, if it may be killed. */
  readonly sideEffects?: number;
  /** @returns nothing if its command has refused, or makes no claims */
  run(world: World, args: Args): Promise<Effect | undefined>;
}

export const afterAdoption =
  (...choices: readonly Args[]): Operation['choices'] =>
  ({ count }) =>
    count('adopt') > 0 ? choices : [];

export const hasCaKey = ({ setup, count }: History): boolean =>
  (setup.key === 'held' && setup.ca !== 'separate') || count('ca-import') > count('ca-import', 'server');

export const rarely = 0.05;
