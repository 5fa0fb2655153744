// Lists a comparison of access by what each user can do, and words the result for the reports of commands.

import { coversIntervals } from '#cluster';
import type { Reporter } from '../dir/session.ts';
import {
  type EffectivePermissions,
  intersectPermissions,
  noPermissions,
  subtractPermissions,
  unionPermissions,
} from '../members/client/permissions.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { endsBefore, formatEndDate, formatExactEndDate } from '../plan/until.ts';
import { formatNames, pluralize, quoteIfNeeded } from '../util/format.ts';
import { groupsOf } from '../util/groups.ts';
import type { AccessDifference } from './access-difference.ts';
import { accessInEffect, compareAccess, type DatedRole, type UserComparison } from './comparison.ts';
import type { AccessFacts } from './desired/facts.ts';
import { type RoleReport, reportAccess } from './desired/report.ts';
import { type DifferenceLine, formatKeyInterval, listPermissionDifference } from './format-keys.ts';

export const newPasswordOf = (user: string): AccessDifference => ({ user, change: 'gains', access: 'a new password' });

/** The key of a text for people. As a symbol, it is not part of the JSON output. */
const ability = Symbol('ability');

interface WordedDifference extends AccessDifference {
  /** For a gain with exceptions that the user had already: what the user can do now, such as `read every key`. */
  readonly [ability]?: string;
}

/** The part of a user's permissions that expires at `until`, or never if that is undefined. */
interface Term {
  readonly until: string | undefined;
  readonly allowed: EffectivePermissions;
}

/** The roles that the store gives the user. */
export const heldRoles = (facts: AccessFacts, user: string): readonly RoleReport[] =>
  (reportAccess(facts, true, [user])[0]?.grants ?? []).filter(({ state }) => state !== 'pending');

const allOf = (terms: readonly Term[]): EffectivePermissions =>
  terms.map(({ allowed }) => allowed).reduce(unionPermissions, noPermissions);

/**
 * Groups a user's permissions by their end date. If several roles allow the same access, the latest end date applies.
 */
function termsOf(roles: readonly DatedRole[] = []): readonly Term[] {
  return [...new Set(roles.map(({ until }) => until))].map((until) => {
    const own = allOf(roles.filter((role) => role.until === until));
    const longer = allOf(roles.filter((role) => endsBefore(until, role.until)));
    return { until, allowed: subtractPermissions(own, longer) };
  });
}

/**
 * "gains read every key except prefix /" is exact for a user who could read `/`, but reads as if those keys were denied.
 * Returns the wording without the exceptions, provided that the user has them for at least as long.
 */
function describeAbility({ modes, whole }: DifferenceLine, after: readonly Term[], until?: string): string | undefined {
  const lasting = allOf(after.filter((term) => !endsBefore(term.until, until)));
  if (whole === undefined || !modes.every((mode) => coversIntervals(lasting[mode], [whole]))) return undefined;
  return `${modes.join(' and ')} ${formatKeyInterval(whole)}`;
}

function compareTerms(user: string, before: readonly Term[], after: readonly Term[]): AccessDifference[] {
  const entries = (
    change: AccessDifference['change'],
    allowed: EffectivePermissions,
    until?: string,
    previousUntil?: string,
  ) =>
    listPermissionDifference(allowed).map((line): WordedDifference => {
      const worded = change === 'gains' ? describeAbility(line, after, until) : undefined;
      return {
        user,
        change,
        access: line.text,
        ...(until && { until }),
        ...(previousUntil && { previousUntil }),
        ...(worded && { [ability]: worded }),
      };
    });
  const redated = (term: Term): AccessDifference[] =>
    before
      .filter(({ until }) => until !== term.until)
      .flatMap((old) => entries('keeps', intersectPermissions(old.allowed, term.allowed), term.until, old.until));
  return [
    ...after.flatMap(({ allowed, until }) => entries('gains', subtractPermissions(allowed, allOf(before)), until)),
    ...entries('loses', subtractPermissions(allOf(before), allOf(after))),
    ...after.flatMap(redated),
  ];
}

/**
 * Lists the changes of one user's access. Gaining or losing the role root is reported as one entry instead of its key permissions,
 * because that role also administers users and members.
 */
export function differencesOf({
  name: user,
  before,
  after,
  gained,
  lost,
}: UserComparison): readonly AccessDifference[] {
  const ofKeys = compareTerms(user, termsOf(before), termsOf(after));
  const root = [...gained, ...lost].find(({ role }) => role === rootUserAndRole);
  if (root === undefined) return ofKeys;
  const change = gained.includes(root) ? 'gains' : 'loses';
  const until = change === 'gains' ? root.until : undefined;
  const others = ofKeys.filter((entry) => entry.change !== change || entry.until !== until);
  return [{ user, change, access: 'the role root', ...(until && { until }) }, ...others];
}

/** Returns how each user's access differs. `before` and `after` must cover the same users, and include all roles. */
export function compareUserAccess(before: AccessFacts, after: AccessFacts): readonly AccessDifference[] {
  return compareAccess(accessInEffect(before), accessInEffect(after)).users.flatMap(differencesOf);
}

interface DatedChange extends Pick<AccessDifference, 'change'> {
  readonly until?: string | undefined;
  readonly previousUntil?: string | undefined;
}

export const formatTerm = (until: string | undefined, formatDate = formatEndDate): string =>
  until === undefined ? 'without an end date' : `until ${formatDate(until)}`;

/** Words the end date that follows what is gained or kept. The text is empty, or starts with a space. */
export function describeEnd({ change, until, previousUntil }: DatedChange): string {
  if (change !== 'keeps') return until === undefined ? '' : ` ${formatTerm(until)}`;
  const formatDate = formatTerm(until) === formatTerm(previousUntil) ? formatExactEndDate : formatEndDate;
  return ` ${formatTerm(until, formatDate)}, instead of ${formatTerm(previousUntil, formatDate)}`;
}

const limitsPermanentAccess = ({ change, previousUntil }: AccessDifference): boolean =>
  change === 'keeps' && previousUntil === undefined;

const maxLines = 20;

/**
 * The changes as sentences, such as `ann gains read prefix /a/, write prefix /b/`. Users with the same change share
 * one.
 */
export function describeDifference(difference: readonly AccessDifference[]): readonly string[] {
  const entries = difference
    .filter((entry) => !limitsPermanentAccess(entry))
    .map((entry: WordedDifference) => ({
      user: entry.user,
      verb: entry[ability] === undefined ? entry.change : 'can now',
      access: entry[ability] ?? entry.access,
      end: describeEnd(entry),
    }));
  const changes = groupsOf(entries, ({ verb, access, end }) => [verb, access, end]).map((same) => ({
    ...same[0],
    subject: `${same.length > 1 ? 'each of ' : ''}${formatNames(same.map(({ user }) => user))} ${same[0].verb}`,
  }));
  const lines = groupsOf(changes, ({ subject, end }) => [subject, end]).map(
    (same) => `${same[0].subject} ${same.map(({ access }) => access).join(', ')}${same[0].end}`,
  );
  return lines.length > maxLines
    ? [...lines.slice(0, maxLines), `and ${pluralize(lines.length - maxLines, 'more change')}`]
    : lines;
}

/** Warns if permanent access has been given an end date. `describeDifference` leaves that out. */
export function warnOfNewEndDates(report: Reporter, difference: readonly AccessDifference[]): void {
  for (const { user, access, until = '' } of difference.filter(limitsPermanentAccess))
    report.warn(`${quoteIfNeeded(user)}'s ${access} had no end date, and now ends on ${formatEndDate(until)}`);
}

export function reportDifference(report: Reporter, difference: readonly AccessDifference[]): void {
  warnOfNewEndDates(report, difference);
  for (const line of describeDifference(difference)) report.say(line);
}
