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
