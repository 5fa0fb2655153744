// Recognises dates in the formats of spreadsheets. An ambiguous end date is never guessed.

import { dayMs } from '#pki';

const months = 'january february march april may june july august september october november december'.split(' ');

type Day = readonly [year: number, month: number, day: number];

/** As in POSIX `strptime`. */
const fullYear = (year: number): number => (year >= 100 ? year : year + (year < 69 ? 2000 : 1900));

/** Every day that a text may mean. A part that is missing or in another language is as late as possible. */
function possibleDays(text: string): readonly Day[] {
  const numbers = (pattern: RegExp): number[] => pattern.exec(text)?.slice(1).map(Number) ?? [];
  const [year, month = 0, day = 0] = [
    ...numbers(/\b(\d{4})[-./年] ?(\d\d?)[-./月] ?(\d\d?)(?!\d)/),
    ...numbers(/^(20\d\d)(\d\d)(\d\d)$/),
  ];
  if (year !== undefined) return [[year, month, day]];
  const [first = 0, second = 0, last] = numbers(/(?<![\d.-])(\d\d?)[-./] ?(\d\d?)[-./] ?(\d{4}|\d\d)(?![.-]?\d)/);
  if (last !== undefined)
    return [
      [fullYear(last), first, second],
      [fullYear(last), second, first],
    ];
  const [onlyYear, onlyMonth = 0] = [...numbers(/^(\d{4})[-/](\d\d)$/), ...numbers(/^(\d\d?)[-./](\d{4})$/).reverse()];
  if (onlyYear !== undefined) return [[onlyYear, onlyMonth, 31]];
  const [, dayBefore, word = '', dayAfter, namedYear] =
    /(?:\b(\d\d?)(?:\.|\p{L}{2})?[ -](?:de )?)?(?<!\p{L})(\p{L}{3,})\.?[ -](?:(\d\d?)\p{L}{0,2},? |de )?(\d{4}|\d\d)\b/u.exec(
      text,
    ) ?? [];
  const named = months.findIndex((name) => name.startsWith(word.toLowerCase())) + 1;
  if (named === 0 && dayBefore === undefined) return [];
  return [[fullYear(Number(namedYear)), named || 12, Number(dayBefore ?? dayAfter ?? 31)]];
}

/** @param heading - of the cell's column, which distinguishes an unformatted date from other numbers */
export function mayBeFutureDate(cell: string, heading: string, now: Date): boolean {
  const isFuture = (midnight: number): boolean => midnight + dayMs > now.getTime();
  // Spreadsheets count the days since 1899-12-30.
  if (/^\d{5}$/.test(cell))
    return /date|\bend|until|expir|leav/i.test(heading) && isFuture(Date.UTC(1899, 11, 30 + Number(cell)));
  return possibleDays(cell).some(
    ([year, month, day]) => year < 2100 && month <= 12 && day <= 31 && isFuture(Date.UTC(year, month - 1, day)),
  );
}

/**
 * Rewrites a date that begins with the year, or has the English name of its month, as YYYY-MM-DD. Keeps any other text.
 */
export function normalizeDate(cell: string): string {
  const text = cell.toLowerCase().replace(/^([a-z]+) (\d\d?),? /, '$2 $1 ');
  const [, day = '', name = '', year] = /^(\d\d?)[ -]([a-z]{3,})[ -](\d{4})$/.exec(text) ?? [];
  const month = months.findIndex((each) => each.startsWith(name)) + 1;
  if (year !== undefined && month > 0) return `${year}-${String(month).padStart(2, '0')}-${day.padStart(2, '0')}`;
  return cell.replace(/^(\d{4})[-/](\d\d)[-/](\d\d)( 00:00(:00)?)?$/, '$1-$2-$3');
}
