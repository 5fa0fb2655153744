import { newTicket } from './codes.ts';

/**
 * Short-lived values in memory, keyed by a random ticket. The oldest is evicted when the limit is reached.
 */
export class Sessions<Content> {
  readonly #known = new Map<string, { readonly content: Content; readonly ends: number }>();
  readonly #lifeMs: number;
  readonly #maxCount: number;
  readonly #end: (content: Content) => void;

  /** @param end - called for content that is dropped */
  constructor(lifeMs: number, maxCount: number, end: (content: Content) => void = () => {}) {
    this.#lifeMs = lifeMs;
    this.#maxCount = maxCount;
    this.#end = end;
  }

  /** @returns the ticket */
  add(content: Content, now: Date, ticket = newTicket()): string {
    // Entries are in insertion order, so the first ones expire first.
    for (const [earlier, known] of this.#known) {
      if (known.ends > now.getTime() && this.#known.size < this.#maxCount) break;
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

  /** Returns the content and deletes the session. */
  take(ticket: string, now: Date): Content | undefined {
    const content = this.find(ticket, now);
    this.#known.delete(ticket);
    return content;
  }
}
