/** Parses a report whose lines are `KEY VALUE`, and returns functions that look up a key's values. */
export function readFactLines(text: string) {
  const lines = text.split('\n');
  const all = (key: string): string[] =>
    lines.filter((line) => line.startsWith(`${key} `)).map((line) => line.slice(key.length + 1));
  const one = (key: string): string | undefined => all(key)[0] || undefined;
  const number = (key: string): number | undefined => (one(key) === undefined ? undefined : Number(one(key)));
  return { all, one, number };
}
