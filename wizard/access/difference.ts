// What users can do after a command that they could not do before, and the reverse. Pure.

import {
  type EffectivePermissions,
  intersectPermissions,
  noPermissions,
  subtractPermissions,
  unionPermissions,
} from '../client/permissions.js';
import type { Reporter } from '../dir/session.js';
import { rootUserAndRole } from '../plan/plan.js';
import { formatEndDate, parseExpiry, toPlanExpiry } from '../plan/until.js';
import { formatNames, quoteIfNeeded } from '../util/format.js';
import type { AccessDifference } from './access-difference.js';
import type { AccessFacts } from './desired/facts.js';
import { type RoleReport, reportAccess } from './desired/report.js';
import { formatPermissionDifference } from './format-keys.js';
import { effectiveRolePermissions } from './users-and-roles.js';

export const newPasswordOf = (user: string): AccessDifference => ({ user, change: 'gains', access: 'a new password' });

/** The keys to which access ends at one time. */
interface Term {
  readonly until: string | undefined;
  readonly allowed: EffectivePermissions;
}

export const endOf = (until: string | undefined): number =>
  until === undefined ? Number.MAX_VALUE : parseExpiry(until);

/** The roles that the store gives the user. */
export const heldRoles = (facts: AccessFacts, user: string): readonly RoleReport[] =>
  (reportAccess(facts, true, [user])[0]?.grants ?? []).filter(({ state }) => state !== 'pending');

const allOf = (terms: readonly Term[]): EffectivePermissions =>
  terms.map(({ allowed }) => allowed).reduce(unionPermissions, noPermissions);

/** Where roles overlap, the one that ends last counts. */
function termsOf(facts: AccessFacts, user: string): readonly Term[] {
  const logged = facts.log.users.get(user)?.open ?? [];
  const roles = heldRoles(facts, user).map((held): Term => {
    // The plan may have another date, which the history gets when it is applied.
    const { until } = logged.find(({ role, source }) => role === held.role && source === held.source) ?? held;
    return { until: until && toPlanExpiry(until), allowed: effectiveRolePermissions(facts.store, held.role) };
  });
  return [...new Set(roles.map(({ until }) => until))].map((until) => {
    const own = allOf(roles.filter((role) => role.until === until));
    const longer = allOf(roles.filter((role) => endOf(role.until) > endOf(until)));
    return { until, allowed: subtractPermissions(own, longer) };
  });
}

function compareTerms(user: string, before: readonly Term[], after: readonly Term[]): AccessDifference[] {
  const entries = (
    change: AccessDifference['change'],
    allowed: EffectivePermissions,
    until?: string,
    previousUntil?: string,
  ) =>
    formatPermissionDifference(allowed).map((access) => ({
      user,
      change,
      access,
      ...(until && { until }),
      ...(previousUntil && { previousUntil }),
    }));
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

/** The role root also administers users and members, so one entry replaces those for the keys that it gives. */
function compareUser(user: string, before: AccessFacts, after: AccessFacts): readonly AccessDifference[] {
  const ofKeys = compareTerms(user, termsOf(before, user), termsOf(after, user));
  const isRoot = ({ store }: AccessFacts): boolean => store.users.get(user)?.includes(rootUserAndRole) === true;
  if (isRoot(before) === isRoot(after)) return ofKeys;
  const change = isRoot(after) ? 'gains' : 'loses';
  const end = heldRoles(after, user).find(({ role }) => role === rootUserAndRole)?.until;
  const until = end && toPlanExpiry(end);
  const others = ofKeys.filter((entry) => entry.change !== change || entry.until !== until);
  return [{ user, change, access: 'the role root', ...(until && { until }) }, ...others];
}

/** Both facts have to be read for the same users, with all roles. */
export function compareUserAccess(before: AccessFacts, after: AccessFacts): readonly AccessDifference[] {
  const users = new Set([...before.store.users.keys(), ...after.store.users.keys()]);
  return [...users].flatMap((user) => compareUser(user, before, after));
}

export const formatTerm = (until: string | undefined): string =>
  until === undefined ? 'without an end date' : `until ${formatEndDate(until)}`;

function describeEntry({ change, access, until, previousUntil }: AccessDifference): string {
  if (change === 'keeps') return `${change} ${access} ${formatTerm(until)}, instead of ${formatTerm(previousUntil)}`;
  return until === undefined ? `${change} ${access}` : `${change} ${access} ${formatTerm(until)}`;
}

const maxLines = 20;

/** Users with the same change share a line. Permanent access that now ends is a warning. */
export function reportDifference(report: Reporter, difference: readonly AccessDifference[]): void {
  const usersByLine = new Map<string, string[]>();
  for (const entry of difference) {
    const { user, change, access, until = '', previousUntil } = entry;
    if (change === 'keeps' && previousUntil === undefined) {
      report.warn(`${quoteIfNeeded(user)}'s ${access} had no end date, and now ends on ${formatEndDate(until)}`);
      continue;
    }
    const line = describeEntry(entry);
    const users = usersByLine.get(line) ?? [];
    users.push(user);
    usersByLine.set(line, users);
  }
  for (const [line, users] of [...usersByLine].slice(0, maxLines))
    report.say(`  ${users.length > 1 ? 'each of ' : ''}${formatNames(users)} ${line}`);
  if (usersByLine.size > maxLines) report.say(`  and ${usersByLine.size - maxLines} more changes`);
}
