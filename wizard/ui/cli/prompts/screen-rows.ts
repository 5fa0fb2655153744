import stringWidth from 'fast-string-width';

/** The number of screen rows that these lines take, including those that the terminal wraps. */
export function countRows(text: readonly string[]): number {
  const columns = process.stderr.columns || Number.POSITIVE_INFINITY;
  return text.reduce((rows, line) => rows + Math.max(1, Math.ceil(stringWidth(line) / columns)), 0);
}
