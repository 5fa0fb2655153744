const maxAgeMs = 5_000;

/** Caches a read of the store for a few seconds, so that any number of anonymous requests cause only one. */
export class RecentResult<Result> {
  #latest: { readonly at: number; readonly version: unknown; readonly result: Promise<Result> } | undefined;

  /** @param version - a result is reused only while this stays the same */
  get(now: Date, read: () => Promise<Result>, version?: unknown): Promise<Result> {
    const at = now.getTime();
    if (this.#latest === undefined || this.#latest.version !== version || Math.abs(at - this.#latest.at) >= maxAgeMs)
      this.#latest = { at, version, result: read() };
    return this.#latest.result;
  }
}
