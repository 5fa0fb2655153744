import type { EndDate } from '#cluster';
import { dayMs } from '#pki';
import { command } from '../util/errors/hints.ts';
import { usageError } from '../util/errors/usage.ts';
import { quoteValue } from '../util/format.ts';
import type { ValidationRule } from './rules.ts';

// The expiry of a grant: a date (inclusive, in UTC), or a time with its zone.

const pattern = /^(\d{4}-\d\d-\d\d)(T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d))?$/;

/** The first moment without the grant, in milliseconds; NaN for an invalid text. */
export function parseExpiry(until: string): number {
  const [, day, time] = pattern.exec(until) ?? [];
  const midnight = Date.parse(`${day}T00:00Z`);
  // Date.parse parses February 30 as a day in March.
  if (Number.isNaN(midnight) || !new Date(midnight).toISOString().startsWith(`${day}`)) return Number.NaN;
  return time === undefined ? midnight + dayMs : Date.parse(until);
}

/** Returns the shortest spelling of an end date: only the last day, if the grant ends at midnight in UTC. */
export function toPlanExpiry(until: string): string {
  const end = parseExpiry(until);
  if (end % dayMs === 0) return new Date(end - dayMs).toISOString().slice(0, 10);
  return new Date(end).toISOString().replace('.000Z', 'Z');
}

/** `2027-03-31` for a last day, otherwise `2027-03-31 18:00 UTC`, with seconds if it has any. */
export function formatExactEndDate(until: string): string {
  const text = toPlanExpiry(until);
  return text.includes('T') ? `${text.slice(0, 19).replace('T', ' ').replace(/:00$/, '')} UTC` : text;
}

/** Like `formatExactEndDate`, but without the time if the date is more than a week away. */
export function formatEndDate(until: string): string {
  const exact = formatExactEndDate(until);
  return Math.abs(parseExpiry(until) - Date.now()) > 7 * dayMs ? exact.slice(0, 10) : exact;
}

export type EndDateFormat = typeof formatEndDate;

function expiryHint(value: string): string {
  if (/^\d{4}-\d\d-\d\d$/.test(value)) return 'the calendar has no such day; write YEAR-MONTH-DAY';
  const examples = 'examples: 2030-01-31, 2030-01-31T18:00+01:00';
  return /\d:\d\d/.test(value) ? `a time needs its zone; ${examples}` : examples;
}

export const expiryRule: ValidationRule<string> = (value) =>
  Number.isNaN(parseExpiry(value))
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

/** Returns the earliest of these end dates. Undefined stands for permanent access. */
export const earlierEndDate = (...dates: readonly (string | undefined)[]): string | undefined =>
  dates.flatMap((until) => until ?? []).toSorted((a, b) => parseExpiry(a) - parseExpiry(b))[0];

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
  if (parseExpiry(date) <= now.getTime())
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
      return until === undefined ? [] : { user: user.name, role, endsAt: parseExpiry(until) };
    }),
  );

/** The roles that have not expired. */
export const activeRoles = (user: Holder, now: Date): readonly string[] =>
  user.roles.filter((role) => !(parseExpiry(grantExpiry(user, role) ?? '') <= now.getTime()));

/** The same end date for each role, as a user's `until`. */
export const endDatesOf = (roles: readonly string[], until: string | undefined): Readonly<Record<string, string>> =>
  until === undefined ? {} : Object.fromEntries(roles.map((role) => [role, until]));
