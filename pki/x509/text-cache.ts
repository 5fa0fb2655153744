// Remembers the results of expensive operations on certificates. They depend only on the texts, so they never become
// stale. Several checks of one command read each file, and verifying a P-384 signature takes a millisecond.

/** A map that is emptied when its keys reach a total length. */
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

  /** Errors of `compute` are not remembered. */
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
