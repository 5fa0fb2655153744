// Reads a spreadsheet's column of dates, in every spelling that has one meaning.

import { isCalendarDay } from '../plan/until.ts';
import { fullYear, spreadsheetDay } from './spreadsheet-dates.ts';

/** The languages whose names of months and weekdays are recognised. */
const languages = 'en de fr es it pt nl sv da nb fi pl cs ru uk tr'.split(' ');

/** Maps each name of a month or weekday to the sample dates that it stands for in any of the languages. */
function collectNames(part: 'month' | 'weekday', samples: readonly Date[]): ReadonlyMap<string, ReadonlySet<number>> {
  const names = new Map<string, Set<number>>();
  const formats = languages.flatMap((language) =>
    // With the day, a language uses the form that a month has within a date.
    ['long', 'short'].map((length) => new Intl.DateTimeFormat(language, { [part]: length, day: 'numeric' })),
  );
  for (const format of formats)
    for (const [index, date] of samples.entries()) {
      const value = format.formatToParts(date).find(({ type }) => type === part)?.value ?? '';
      const name = value.toLowerCase().replace('.', '');
      names.getOrInsert(name, new Set()).add(index);
    }
  return names;
}

let monthNames: ReturnType<typeof collectNames> | undefined;
let weekdayNames: ReturnType<typeof collectNames> | undefined;

/** Returns the months, from 1, that a lower-case word may name. */
function monthsNamed(word: string): number[] {
  monthNames ??= collectNames(
    'month',
    Array.from({ length: 12 }, (_, month) => new Date(2001, month, 15)),
  );
  // German Excel's abbreviation of März.
  if (word === 'mrz') return [3];
  // A language's own abbreviation comes first, or `mar` would also be Finnish `marraskuuta`.
  const indexes =
    monthNames.get(word) ?? [...monthNames].flatMap(([name, months]) => (name.startsWith(word) ? [...months] : []));
  return [...new Set(indexes)].map((index) => index + 1);
}

function isWeekday(word: string): boolean {
  weekdayNames ??= collectNames(
    'weekday',
    Array.from({ length: 7 }, (_, day) => new Date(2001, 0, day + 1)),
  );
  return weekdayNames.has(word);
}

/** Returns the day as YYYY-MM-DD, or nothing if there is no such day. */
function isoDay(year = '', month: string | number = '', day = ''): string[] {
  if (!/^(\d\d){1,2}$/.test(year) || day.length > 2) return [];
  const text = `${fullYear(Number(year))}-${String(month).padStart(2, '0')}-${day.padStart(2, '0')}`;
  return isCalendarDay(text) ? [text] : [];
}

/** Removes what does not affect the day: a weekday, and a time that only marks the start or the end of the day. */
const simplify = (cell: string): string =>
  cell
    .toLowerCase()
    .replace(/\s+/g, ' ')
    .replace(/(?:,? |t)(?:0?0:00(?::00(?:\.0+)?)?|12:00(?::00)? am|23:59(?::59)?)$/, '')
    .replace(/^([\p{L}-]+)(?:\.?, |\.? (?=\d+\S* \p{L}))/u, (all, word: string) => (isWeekday(word) ? '' : all));

const orders = ['day first', 'month first', 'year first'] as const;
type Order = (typeof orders)[number];

/** Matches three numbers between slashes or hyphens, whose order depends on the country. */
const unordered = /^(\d\d?)([-/])(\d\d?)\2(\d{4}|\d\d)$/;

function readInOrder(text: string, order: Order): string[] {
  const [, first, , second, third] = unordered.exec(text) ?? [];
  if (order === 'day first') return isoDay(third, second, first);
  return order === 'month first' ? isoDay(third, first, second) : isoDay(first, second, third);
}

const yearFirst = /^(\d{4}) ?[-./年년] ?(\d\d?) ?[-./月월] ?(\d\d?) ?[.日일]?$|^(20\d\d)(\d\d)(\d\d)$/;
const dotted = /^(\d\d?)\. ?(\d\d?)\. ?(\d{4}|\d\d)\.?$/;
const dayBeforeName = /^(\d\d?)(?:st|nd|rd|th|er)?[-./ ]{0,2}(?:de |of )?(\p{L}{3,})[-./, ]{0,2}(?:de )?(\d{4}|\d\d)$/u;
const dayAfterName = /^(\p{L}{3,})[-./ ]{1,2}(\d\d?)(?:st|nd|rd|th)?[-/, ]{1,2}(\d{4}|\d\d)$/u;

/** Returns the days that a spelling may mean if its order is the same everywhere. */
function readFixedOrder(text: string): string[] {
  const groups = (pattern: RegExp): string[] | undefined => pattern.exec(text)?.slice(1).filter(Boolean);
  // A cell that has lost its date format. The range is 2009 to 2091.
  if (/^[4-6]\d{4}$/.test(text)) return [new Date(spreadsheetDay(Number(text))).toISOString().slice(0, 10)];
  const numbers = groups(yearFirst) ?? groups(dotted)?.reverse();
  if (numbers !== undefined) return isoDay(numbers[0], numbers[1], numbers[2]);
  const [day, name, year] = groups(dayBeforeName) ?? [];
  if (name !== undefined) return monthsNamed(name).flatMap((month) => isoDay(year, month, day));
  const [firstName, secondDay, lastYear] = groups(dayAfterName) ?? [];
  return firstName === undefined ? [] : monthsNamed(firstName).flatMap((month) => isoDay(lastYear, month, secondDay));
}

/**
 * Returns a function that lists the days, as YYYY-MM-DD, that a cell of this column may mean. The list is empty if the
 * cell is not a date. The whole column decides the order of day and month, so `31/01/2030` settles `01/02/2030`.
 */
export function createDateReader(column: readonly string[]): (cell: string) => readonly string[] {
  const texts = column.map(simplify).filter((text) => unordered.test(text));
  const fitting = orders.filter((order) => texts.every((text) => readInOrder(text, order).length > 0));
  // If the cells contradict each other, none of them settles another.
  const possible = fitting.length > 0 ? fitting : orders;
  return (cell) => {
    const text = simplify(cell);
    if (!unordered.test(text)) return readFixedOrder(text);
    return [...new Set(possible.flatMap((order) => readInOrder(text, order)))].sort();
  };
}
