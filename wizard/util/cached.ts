type Content = string | Buffer;

const isSame = (one: Content, other: Content | undefined): boolean =>
  typeof one === 'string' ? one === other : other instanceof Buffer && one.equals(other);

/**
 * Caches the last results of a pure function of texts or bytes, by default those before and after a change. With 10,000
 * users, parsing or comparing a file takes up to a second, and a command asks for it at each step and for each member.
 * Callers must not change a result.
 */
export function memoizeRecent<Contents extends readonly Content[], Result>(
  compute: (...contents: Contents) => Result,
  count = 2,
): (...contents: Contents) => Result {
  let recent: readonly { readonly contents: Contents; readonly result: Result }[] = [];
  return (...contents) => {
    const known = recent.find((each) => each.contents.every((content, at) => isSame(content, contents[at])));
    const latest = known ?? { contents, result: compute(...contents) };
    recent = [latest, ...recent.filter((each) => each !== latest)].slice(0, count);
    return latest.result;
  };
}

/** What one command has fetched. It waits for each download once, and installs the release that it has previewed. */
export class Downloads {
  readonly #started = new Map<string, Promise<unknown>>();

  /**
   * Calls `fetch` unless this key has a result. After a failure the next call tries again, because the wizard offers to
   * repeat a step.
   * @param isFinal - Whether to remember a failure instead.
   */
  once<Result>(key: string, fetch: () => Promise<Result>, isFinal?: (error: unknown) => boolean): Promise<Result> {
    const start = (): Promise<Result> =>
      fetch().catch((error: unknown) => {
        if (!isFinal?.(error)) this.#started.delete(key);
        throw error;
      });
    return this.#started.getOrInsertComputed(key, start) as Promise<Result>;
  }
}
