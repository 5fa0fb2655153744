// Recognises anything that may be a date in a spreadsheet, so that an end date in another column is not overlooked.

import { dayMs } from '#pki';

const months = 'january february march april may june july august september october november december'.split(' ');

type Day = readonly [year: number, month: number, day: number];

/** As in POSIX `strptime`. */
export const fullYear = (year: number): number => (year >= 100 ? year : year + (year < 69 ? 2000 : 1900));

/** Converts an unformatted date, which counts the days since 1899-12-30, to Unix milliseconds. */
export const spreadsheetDay = (serial: number): number => Date.UTC(1899, 11, 30 + serial);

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
  if (/^\d{5}$/.test(cell))
    return /date|\bend|until|expir|leav/i.test(heading) && isFuture(spreadsheetDay(Number(cell)));
  return possibleDays(cell).some(
    ([year, month, day]) => year < 2100 && month <= 12 && day <= 31 && isFuture(Date.UTC(year, month - 1, day)),
  );
}
