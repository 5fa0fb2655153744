import type { Answer, Call, Operation } from './history.ts';

type Value = string | undefined;
type Answered = Operation & { readonly answer: Answer };

const maxDeadEnds = 2_000_000;

/** What the call does to a key that has `value`, and what it answers. */
export function effect(value: Value, call: Call): readonly [after: Value, answer: Answer] {
  switch (call.kind) {
    case 'get':
      return [value, { value }];
    case 'put':
      return [call.value, {}];
    case 'delete':
      return [undefined, { changed: value !== undefined }];
    case 'swap':
      return value === call.expected ? [call.value, { changed: true }] : [value, { changed: false, value }];
  }
}

export const agree = (said: Answer, expected: Answer): boolean =>
  said.changed === expected.changed && (!('value' in expected) || said.value === expected.value);

/**
 * Whether there is an order of the operations on one key in which each took effect at once, between its beginning and
 * its end, and all answers are right (Wing & Gong 1993, with Lowe's memory of configurations that lead nowhere). An
 * operation without an answer took effect at any time after it began, or never.
 */
export function isLinearizable(operations: readonly Operation[]): boolean {
  return new Search(operations).succeeds();
}

class Search {
  readonly #answered: readonly Answered[];
  readonly #unanswered: readonly Operation[];
  /** The values that an answer contains or a swap expects. */
  readonly #observed: ReadonlySet<Value>;
  readonly #taken: boolean[];
  readonly #used: boolean[];
  readonly #deadEnds = new Set<string>();

  constructor(operations: readonly Operation[]) {
    const inOrder = [...operations].sort((a, b) => a.began - b.began);
    this.#answered = inOrder.filter((operation): operation is Answered => operation.answer !== undefined);
    this.#unanswered = inOrder.filter(({ answer, call }) => answer === undefined && call.kind !== 'get');
    this.#observed = new Set(
      operations.flatMap(({ call, answer }) =>
        call.kind === 'swap' ? [answer?.value, call.expected] : [answer?.value],
      ),
    );
    this.#taken = this.#answered.map(() => false);
    this.#used = this.#unanswered.map(() => false);
  }

  succeeds(): boolean {
    return this.#continues(0, undefined);
  }

  /** All before `from` are taken. */
  #continues(from: number, value: Value): boolean {
    let low = from;
    while (this.#taken[low]) low += 1;
    if (low === this.#answered.length) return true;
    const configuration = this.#configuration(low, value);
    if (this.#deadEnds.has(configuration)) return false;
    const firstEnd = this.#firstEnd(low);
    for (let at = low; at < this.#answered.length; at += 1) {
      const operation = this.#answered[at];
      if (operation === undefined || operation.began > firstEnd) break;
      if (this.#taken[at]) continue;
      this.#taken[at] = true;
      for (const after of this.#outcomes(operation, value, firstEnd)) if (this.#continues(low, after)) return true;
      this.#taken[at] = false;
    }
    this.#deadEnds.add(configuration);
    if (this.#deadEnds.size > maxDeadEnds)
      throw new Error(`linearizability is undecided after ${maxDeadEnds} dead ends`);
    return false;
  }

  /**
   * Yields the value after `operation`, once for each sequence of unanswered writes that explains its answer. They are
   * marked as used meanwhile. If `value` explains the answer, none is tried: the result would be the same, with fewer
   * writes left.
   */
  *#outcomes(operation: Answered, value: Value, firstEnd: number, isFirstWrite = true): Generator<Value> {
    const [after, expected] = effect(value, operation.call);
    if (agree(operation.answer, expected)) return yield after;
    const tried = new Set<string>();
    for (const [at, { call, began }] of this.#unanswered.entries()) {
      if (began > firstEnd) return;
      // A put or delete would overwrite the earlier writes of the sequence.
      if (this.#used[at] || !(isFirstWrite || call.kind === 'swap')) continue;
      const [written] = effect(value, call);
      // Writes of one kind are interchangeable if no operation can tell their values apart.
      const signature = JSON.stringify([call.kind, this.#observed.has(written) && written]);
      if (written === value || tried.has(signature)) continue;
      tried.add(signature);
      this.#used[at] = true;
      yield* this.#outcomes(operation, written, firstEnd, false);
      this.#used[at] = false;
    }
  }

  /** Nothing that began after this moment can come next. */
  #firstEnd(low: number): number {
    let first = Number.POSITIVE_INFINITY;
    for (let at = low; at < this.#answered.length; at += 1) {
      const operation = this.#answered[at];
      if (operation === undefined || operation.began > first) break;
      if (!this.#taken[at]) first = Math.min(first, operation.ended);
    }
    return first;
  }

  #configuration(low: number, value: Value): string {
    const ahead = [];
    for (let at = this.#taken.lastIndexOf(true); at > low; at -= 1) if (this.#taken[at]) ahead.push(at);
    const used = this.#used.flatMap((isUsed, at) => (isUsed ? [at] : []));
    return `${low} ${ahead} ${used} ${value}`;
  }
}
