// Caches the results of expensive operations on certificates. A result depends only on the text that is its key, so it
// never becomes stale. The cache matters because several checks of one command read each file, and verifying a P-384
// signature takes a millisecond.

/** A cache that is emptied when the total length of its keys exceeds `maxCharacters`. */
export class TextCache<Value> {
  readonly #values = new Map<string, Value>();
  readonly #maxCharacters: number;
  #characters = 0;

  constructor(maxCharacters: number) {
    this.#maxCharacters = maxCharacters;
  }

  get(text: string): Value | undefined {
    return this.#values.get(text);
  }

  /** Returns the cached value for `text`, or computes and caches it. Nothing is cached if `compute` throws. */
  getOrCompute(text: string, compute: () => Value): Value {
    const known = this.#values.get(text);
    if (known !== undefined) return known;
    const value = compute();
    this.#characters += text.length;
    if (this.#characters > this.#maxCharacters) {
      this.#values.clear();
      this.#characters = text.length;
    }
    this.#values.set(text, value);
    return value;
  }
}
