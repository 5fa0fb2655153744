import { WizardError } from '../../util/errors/errors.ts';

/** The most addresses that are counted separately. Further addresses share one count. */
const maxAddresses = 10_000;

export class TooManyRequestsError extends WizardError {
  constructor() {
    super('busy', 'too many requests from your address', { hint: 'try again in a few minutes' });
  }
}

/** Reduces an IPv6 address to its /64, because one client usually has all of that network. */
function networkOf(address: string): string {
  if (!address.includes(':') || address.includes('.')) return address;
  const [head = [], tail = []] = address.split('::').map((part) => part.split(':').filter(Boolean));
  return [...head, ...Array<string>(Math.max(0, 8 - head.length - tail.length)).fill('0'), ...tail]
    .slice(0, 4)
    .join(':');
}

/** Counts events for each address within fixed windows. */
export class RateLimit {
  readonly #max: number;
  readonly #windowMs: number;
  readonly #counts = new Map<string, number>();
  #windowEnds = 0;

  constructor(max: number, windowMs: number) {
    this.#max = max;
    this.#windowMs = windowMs;
  }

  isReached(address: string, now: Date): boolean {
    return (this.#counts.get(this.#keyOf(address, now)) ?? 0) >= this.#max;
  }

  count(address: string, now: Date): void {
    const key = this.#keyOf(address, now);
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  #keyOf(address: string, now: Date): string {
    if (now.getTime() >= this.#windowEnds) {
      this.#counts.clear();
      this.#windowEnds = now.getTime() + this.#windowMs;
    }
    const key = networkOf(address);
    return this.#counts.has(key) || this.#counts.size < maxAddresses ? key : '';
  }
}
