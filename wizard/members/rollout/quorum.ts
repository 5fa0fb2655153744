// Decides which members can stop or restart without costing the cluster its quorum. Pure.

import { quorumSize } from '../../plan/plan.ts';
import { votersForRestart } from '../runtime/restart-quorum.ts';
import type { ObservedState } from './model.ts';

/** Tracks which members will be serving as the steps are applied. */
export class Quorum {
  readonly #voters: readonly string[];
  readonly #serving: Set<string>;

  constructor(observed: ObservedState) {
    this.#voters = observed.filter(({ role }) => role === 'voter').map(({ name }) => name);
    this.#serving = new Set(observed.filter(({ isServing }) => isServing).map(({ name }) => name));
  }

  #count(without?: string): number {
    return this.#voters.filter((name) => name !== without && this.#serving.has(name)).length;
  }

  get exists(): boolean {
    return this.#count() >= quorumSize(this.#voters.length);
  }

  add(name: string): void {
    this.#serving.add(name);
  }

  canSpare(name: string): boolean {
    if (!this.#voters.includes(name)) return true;
    return this.exists && this.#count(name) >= votersForRestart(this.#voters.length);
  }
}

export const hasQuorum = (observed: ObservedState): boolean => new Quorum(observed).exists;

/** Whether these members can stop now without costing the cluster a quorum that it has. */
export function canStop(observed: ObservedState, names: readonly string[]): boolean {
  const afterwards = observed.map((each) => ({ ...each, isServing: each.isServing && !names.includes(each.name) }));
  return !hasQuorum(observed) || hasQuorum(afterwards);
}

/**
 * Whether a member may be restarted now: it can stop, or the cluster is too small to survive any restart. The executor
 * asks again before each restart.
 */
export function canRestart(observed: ObservedState, name: string): boolean {
  const voters = observed.filter(({ role }) => role === 'voter');
  return votersForRestart(voters.length) === 0 || canStop(observed, [name]);
}
