import type { Model } from '../model.ts';
import type { SiteKind } from '../site.ts';
import type { World } from '../world.ts';

export type Args = readonly string[];

/** What a step may change, besides certificates. */
export type Scope = 'membership' | 'version' | 'settings';

/** Something that an administrator does, or that happens to the cluster. */
export interface Operation {
  /** How often it is chosen, relative to others that are possible. */
  readonly weight: number;
  readonly scope?: readonly Scope[];
  /** An event is not a command: it can't be killed, and the previous release is not tested with it. */
  readonly isEvent?: boolean;
  /** Absent if it runs on both. */
  readonly site?: SiteKind;
  /**
   * While a member is broken, an operation either has to take effect on the others, or may fail until that member is
   * repaired.
   */
  readonly duringOutage: 'takes-effect' | 'may-wait';
  /**
   * Whether the cluster may stop serving during the step. Otherwise clients wait for an election or a restart at most.
   */
  readonly hasDowntime?: boolean;
  /** Roughly how many side effects a long operation has. Half of its steps are killed, at any of these. */
  readonly sideEffects?: number;
  /** Every list of arguments that is possible now. */
  choices(model: Model): readonly Args[];
  /** Groups of words. At most one of each group follows the arguments. */
  extras?(model: Model): readonly Args[];
  next(model: Model, args: Args): Model;
  /** `world.model` is the model before the step, and `world.target` the one after it. */
  run(world: World, args: Args): Promise<void>;
}

export const applyLive = ({ releaseArgs }: World): Args => ['apply', '--live', '--yes', ...releaseArgs];

export const always = (): readonly Args[] => [[]];
export const when = (condition: boolean, choices: readonly Args[] = [[]]): readonly Args[] =>
  condition ? choices : [];
export const unchanged = (model: Model): Model => model;

/** `combine(['a', 'b'], ['x'])` is `[['a', 'x'], ['b', 'x']]`. */
export const combine = (...lists: readonly Args[]): readonly Args[] =>
  lists.reduce<readonly Args[]>((rows, list) => rows.flatMap((row) => list.map((item) => [...row, item])), [[]]);
