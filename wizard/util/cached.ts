/**
 * Caches the last two results of a pure function of strings: those before and after a change. With 10,000 users,
 * parsing or comparing a file takes up to a second, and a command asks for it at each step and for each member. Callers
 * must not change a result.
 */
export function memoizeRecent<Texts extends readonly string[], Result>(
  compute: (...texts: Texts) => Result,
): (...texts: Texts) => Result {
  let recent: readonly { readonly texts: Texts; readonly result: Result }[] = [];
  return (...texts) => {
    const known = recent.find((each) => each.texts.every((text, at) => text === texts[at]));
    const latest = known ?? { texts, result: compute(...texts) };
    recent = [latest, ...recent.filter((each) => each !== latest)].slice(0, 2);
    return latest.result;
  };
}
