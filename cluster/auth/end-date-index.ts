import { type EndDate, parseEndDateRole } from '../operations/end-dates.ts';

/** The end dates among the roles. It is derived from their names, and is not stored itself. */
export class EndDateIndex {
  readonly #byName = new Map<string, EndDate>();
  /** Undefined after a change, until it is needed again. */
  #earliest: number | undefined;

  get size(): number {
    return this.#byName.size;
  }

  /** The time of the first end date, or infinity. This takes constant time while the dates stay the same. */
  get earliest(): number {
    if (this.#earliest !== undefined) return this.#earliest;
    let earliest = Number.POSITIVE_INFINITY;
    for (const { endsAt } of this.#byName.values()) earliest = Math.min(earliest, endsAt);
    this.#earliest = earliest;
    return earliest;
  }

  /** The dates that have passed at `now`, with the names of their roles. */
  *passed(now: number): Generator<readonly [name: string, date: EndDate]> {
    for (const entry of this.#byName) if (entry[1].endsAt <= now) yield entry;
  }

  /** Ignores an ordinary role. */
  add(name: string): void {
    const date = parseEndDateRole(name);
    if (date === undefined) return;
    this.#byName.set(name, date);
    this.#earliest = undefined;
  }

  remove(name: string): void {
    if (this.#byName.delete(name)) this.#earliest = undefined;
  }

  clear(): void {
    this.#byName.clear();
    this.#earliest = undefined;
  }
}
