import { keyToLatin1 } from '../../bytes.ts';
import type { Revision } from '../../numbers.ts';
import type { KeyRange } from '../../operations/kv.ts';

const maxBytes = 1024 ** 2;
/** Approximate memory of an entry, besides its name. */
const entryBytes = 80;

const nameOf = ({ key, end }: KeyRange, at: Revision): string =>
  `${at}/${key.length}/${keyToLatin1(key)}${end === undefined ? '' : keyToLatin1(end)}`;

/**
 * The number of keys in the rest of each recently paginated range, so that the next page at the same revision need not
 * count them again. Holds several thousand entries, and drops the oldest.
 */
export class PageCounts {
  readonly #counts = new Map<string, number>();
  #bytes = 0;

  get(range: KeyRange, at: Revision): number | undefined {
    return this.#counts.get(nameOf(range, at));
  }

  set(range: KeyRange, at: Revision, count: number): void {
    const name = nameOf(range, at);
    this.#remove(name);
    this.#counts.set(name, count);
    this.#bytes += name.length + entryBytes;
    if (this.#bytes <= maxBytes) return;
    for (const oldest of this.#counts.keys()) {
      this.#remove(oldest);
      if (this.#bytes <= maxBytes) return;
    }
  }

  delete(range: KeyRange, at: Revision): void {
    this.#remove(nameOf(range, at));
  }

  #remove(name: string): void {
    if (this.#counts.delete(name)) this.#bytes -= name.length + entryBytes;
  }
}
