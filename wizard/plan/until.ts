// The end date of a grant: a date (inclusive, in UTC), or a time with its zone. It is parsed, compared and formatted as
// a `Temporal.Instant`, the first moment without the grant. Records keep the form in which they are stored, because an
// instant can't be cloned or compared by value.

import assert from 'node:assert/strict';
import type { EndDate } from '#cluster';
import { dayMs } from '#pki';
import { command } from '../util/errors/hints.ts';
import { usageError } from '../util/errors/usage.ts';
import { quoteValue } from '../util/format.ts';
import type { ValidationRule } from './rules.ts';

/** An instant, a text of the plan or the history, or the store's Unix milliseconds. Undefined is permanent access. */
export type Expiry = Temporal.Instant | string | number | undefined;

/** YAML libraries such as PyYAML write a space instead of the T. */
const pattern = /^(\d{4}-\d\d-\d\d)([T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d))?$/;

/** The last day of 9999 ends a millisecond early, because the history's years have four digits. */
const latestMs = Date.UTC(10_000, 0) - 1;

/** The end of permanent access. It is later than every end date. */
const forever = Temporal.Instant.fromEpochMilliseconds(8.64e15);

/** Whether the calendar has this day, which is written as YYYY-MM-DD. */
export function isCalendarDay(day: string): boolean {
  try {
    return Temporal.PlainDate.from(day).toString() === day;
  } catch {
    return false;
  }
}

/** Parses a last day in UTC, or a time with its zone. Returns undefined for any other text. */
export function parseExpiry(until: string): Temporal.Instant | undefined {
  const [, day = '', time] = pattern.exec(until) ?? [];
  if (!isCalendarDay(day)) return undefined;
  // Plans may have 24:00, which Temporal refuses, but not 18:00:60, which it accepts.
  const ms = Date.parse(until.replace(' ', 'T')) + (time === undefined ? dayMs : 0);
  return Number.isNaN(ms) ? undefined : Temporal.Instant.fromEpochMilliseconds(Math.min(ms, latestMs));
}

/** Returns the instant of an end date that has been validated. */
export function endOf(until: Expiry): Temporal.Instant {
  if (typeof until === 'number') return Temporal.Instant.fromEpochMilliseconds(until);
  if (typeof until !== 'string') return until ?? forever;
  return parseExpiry(until) ?? assert.fail(`${until} is not an end date`);
}

export const isForever = (end: Temporal.Instant): boolean => end.epochMilliseconds === forever.epochMilliseconds;

/** Sorts the earlier end date first, and permanent access last. */
export const compareEnds = (a: Expiry, b: Expiry): number => endOf(a).epochMilliseconds - endOf(b).epochMilliseconds;

export const endsBefore = (a: Expiry, b: Expiry): boolean => compareEnds(a, b) < 0;

export const isSameEnd = (a: Expiry, b: Expiry): boolean => compareEnds(a, b) === 0;

export const hasPassed = (until: Expiry, now: Date): boolean => endOf(until).epochMilliseconds <= now.getTime();

/** Returns the earliest of these end dates, as it was given, or undefined if there is none. */
export const earlierEndDate = <Until extends Expiry>(...dates: readonly Until[]): Until | undefined =>
  dates.toSorted(compareEnds)[0];

/** Returns the spelling of the history and the portal's records, such as `2027-04-01T00:00:00.000Z`. */
export const toHistoryExpiry = (until: NonNullable<Expiry>): string =>
  endOf(until).toString({ smallestUnit: 'millisecond' });

/** Returns the shortest spelling of an end date: only the last day, if the grant ends at midnight in UTC. */
export function toPlanExpiry(until: NonNullable<Expiry>): string {
  const end = endOf(until);
  const isWholeDay = end.epochMilliseconds % dayMs === 0 || end.epochMilliseconds === latestMs;
  if (isWholeDay) return end.subtract({ milliseconds: 1 }).toString().slice(0, 10);
  return toHistoryExpiry(end).replace('.000Z', 'Z');
}

/** `2027-03-31` for a last day, otherwise `2027-03-31 18:00 UTC`, with seconds if it has any. */
export function formatExactEndDate(until: NonNullable<Expiry>): string {
  const text = toPlanExpiry(until);
  return text.includes('T') ? `${text.slice(0, 19).replace('T', ' ').replace(/:00$/, '')} UTC` : text;
}

/** Like `formatExactEndDate`, but without the time if the date is more than a week away. */
export function formatEndDate(until: NonNullable<Expiry>): string {
  const end = endOf(until);
  const exact = formatExactEndDate(end);
  return Math.abs(end.epochMilliseconds - Date.now()) > 7 * dayMs ? exact.slice(0, 10) : exact;
}

export type EndDateFormat = typeof formatEndDate;

function expiryHint(value: string): string {
  const [day] = /^\d{4}-\d\d-\d\d/.exec(value) ?? [];
  if (day !== undefined && !isCalendarDay(day)) return 'the calendar has no such day; write YEAR-MONTH-DAY';
  const examples = 'examples: 2030-01-31, 2030-01-31T18:00+01:00';
  return /\d:\d\d/.test(value) ? `a time needs its zone, as Z or +HH:MM; ${examples}` : examples;
}

export const expiryRule: ValidationRule<string> = (value) =>
  parseExpiry(value) === undefined
    ? { what: `${quoteValue(value)} is not a date`, hint: expiryHint(value) }
    : undefined;

const units = {
  seconds: /^(s| ?seconds?)$/,
  minutes: /^(m| ?min(ute)?s?)$/,
  hours: /^(h| ?hours?)$/,
  days: /^(d| ?days?)$/,
  weeks: /^(w| ?weeks?)$/,
  months: /^(mo| ?months?)$/,
  years: /^(y| ?years?)$/,
};

/**
 * Converts a duration such as `30m`, `8h`, `7d` or `3 months` to milliseconds. Returns NaN for any other text.
 * @param from - The start, from which months and years are counted by the calendar, in UTC.
 */
export function parseDuration(text: string, from = new Date()): number {
  const [, count, typed = ''] = /^(\d{1,5})(\D+)$/.exec(text.trim()) ?? [];
  const unit = Object.entries(units).find(([, spelling]) => spelling.test(typed))?.[0];
  if (unit === undefined) return Number.NaN;
  const start = from.toTemporalInstant().toZonedDateTimeISO('UTC');
  return start.add({ [unit]: Number(count) }).epochMilliseconds - from.getTime();
}

const maxLikelyMonths = 24;

/** Explains a duration such as `6m`, which may be meant as months. Undefined for any other text. */
export function describeAmbiguousDuration(text = ''): string | undefined {
  const count = Number(/^(\d+)m$/.exec(text.trim())?.[1]);
  if (!(count > 0 && count <= maxLikelyMonths)) return undefined;
  return `${count}m may mean minutes or months; write ${count}min or ${count}mo`;
}

/** Throws `usage` if the value of an option may mean minutes or months. */
export function refuseAmbiguousDuration(option: string, text: string): void {
  const ambiguity = describeAmbiguousDuration(text);
  if (ambiguity !== undefined) throw usageError(`${option} ${ambiguity}`);
}

/** The end date of a permanent role. */
export const noEndDate = 'never';

/** Whether a request has a date or says `never`. */
export const namesEndDate = (request: {
  readonly until?: string | undefined;
  readonly isPermanent?: boolean;
}): boolean => request.until !== undefined || request.isPermanent === true;

/**
 * Converts the value of an option, a date or a duration, to the plan's format.
 * @throws {@link WizardError} `usage`
 */
export function resolveEndDate(option: string, until: string | undefined, now: Date): string | undefined {
  if (until === undefined || until === noEndDate) return undefined;
  refuseAmbiguousDuration(option, until);
  const duration = parseDuration(until, now);
  const date = Number.isNaN(duration) ? until : new Date(now.getTime() + duration).toISOString().replace(/\.\d+/, '');
  const finding = expiryRule(date);
  if (finding !== undefined) throw usageError(`${option}: ${finding.what}`, `${finding.hint}, 8h, 30d, 6mo`);
  if (hasPassed(date, now))
    throw usageError(`${option} ${until} is in the past`, `${command('user revoke')} ends a role now`);
  return date;
}

interface Holder {
  readonly roles: readonly string[];
  readonly until?: Readonly<Record<string, string>> | undefined;
}

/** When a user loses a role, as written in the plan. */
export const grantExpiry = ({ until = {} }: Holder, role: string): string | undefined =>
  Object.hasOwn(until, role) ? until[role] : undefined;

/** The end dates of these users' roles, including those that have passed. */
export const plannedEndDates = (users: readonly (Holder & { readonly name: string })[]): readonly EndDate[] =>
  users.flatMap((user) =>
    [...new Set(user.roles)].flatMap((role) => {
      const until = grantExpiry(user, role);
      return until === undefined ? [] : { user: user.name, role, endsAt: endOf(until).epochMilliseconds };
    }),
  );

/** The roles that have not expired. */
export const activeRoles = (user: Holder, now: Date): readonly string[] =>
  user.roles.filter((role) => !hasPassed(grantExpiry(user, role), now));

/** The same end date for each role, as a user's `until`. */
export const endDatesOf = (roles: readonly string[], until: string | undefined): Readonly<Record<string, string>> =>
  until === undefined ? {} : Object.fromEntries(roles.map((role) => [role, until]));
