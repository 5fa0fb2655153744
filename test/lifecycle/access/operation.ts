import type { Cluster } from '../../../wizard/index.ts';
import type { Args } from '../operations/operation.ts';
import type { Model } from './model.ts';
import type { World } from './world.ts';

/** Words at the end of a step, which say how its command is run. */
export const variants = [
  /** Through `openCluster`. */
  'library',
  'no-restart',
  /** Without `--yes`. */
  'unconfirmed',
  /** The last member is suspended meanwhile. */
  'silent',
] as const;
export type Variant = (typeof variants)[number];

interface Common {
  /** How often it is chosen, relative to others that are possible. */
  readonly weight: number | ((model: Model) => number);
  /** Every list of arguments that is possible now. */
  choices(model: Model): readonly Args[];
  /** Changes the model as the step does if it succeeds. */
  effect(model: Model, args: Args): void;
}

/** What an administrator does with Quorate. */
export interface Command extends Common {
  /** The command line. `world.model` is the model before the step. */
  line(world: World, args: Args): Args | Promise<Args>;
  /** The same through the library. */
  call?(cluster: Cluster, world: World, args: Args): Promise<unknown>;
  /** Whether the library takes these arguments. By default it takes all. */
  canCall?(args: Args): boolean;
  /** Keeps what the command has printed for later steps. */
  handOver?(world: World, args: Args, printed: string): void;
  readonly variants?: readonly Variant[];
  /** Roughly how many files and changes it writes. A kill comes before one of them. */
  readonly writes: number;
  /** Exit code 0 means that no ended access is left on any connection. Pending edits are no reason to refuse it. */
  readonly endsAccess?: boolean;
  /** Clients keep trying while it runs. */
  readonly startsMembers?: boolean;
  /** Whether its `line` has `--yes` where that is wanted. Other commands always get it. */
  readonly choosesYes?: true;
  /** Another effect that the manual allows. */
  otherEffect?(model: Model, args: Args): void;
  /** Whether it has a reason of its own to refuse. */
  mayRefuse?(model: Model, args: Args): boolean;
}

/** What happens without a command of the administrator. */
export interface Event extends Common {
  run(world: World, args: Args): Promise<void>;
  /** Quorate does not learn of a change with etcdctl, so it closes no connection of etcd. */
  readonly isByHand?: boolean;
  /** Whether its effect may come a little later. */
  readonly takesTime?: boolean;
}

export type Operation = Command | Event;

export function noEffect(): void {}
