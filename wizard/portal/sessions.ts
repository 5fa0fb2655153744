import { newTicket } from './codes.js';

/** What belongs to a random ticket: in memory, for some minutes, good once. When there are too many, the oldest one ends. */
export class Sessions<Content> {
  readonly #known = new Map<string, { readonly content: Content; readonly ends: number }>();
  readonly #lifeMs: number;
  readonly #countMax: number;
  readonly #end: (content: Content) => void;

  /** @param end called for content that is dropped */
  constructor(lifeMs: number, countMax: number, end: (content: Content) => void = () => {}) {
    this.#lifeMs = lifeMs;
    this.#countMax = countMax;
    this.#end = end;
  }

  /** @returns the ticket */
  add(content: Content, now: Date, ticket = newTicket()): string {
    // In the order in which they were added, so the first ones end first.
    for (const [earlier, known] of this.#known) {
      if (known.ends > now.getTime() && this.#known.size < this.#countMax) break;
      this.#known.delete(earlier);
      this.#end(known.content);
    }
    this.#known.set(ticket, { content, ends: now.getTime() + this.#lifeMs });
    return ticket;
  }

  find(ticket: string, now: Date): Content | undefined {
    const found = this.#known.get(ticket);
    return found === undefined || found.ends <= now.getTime() ? undefined : found.content;
  }

  /** The same, and ends it. */
  take(ticket: string, now: Date): Content | undefined {
    const content = this.find(ticket, now);
    this.#known.delete(ticket);
    return content;
  }
}
