// A short notation for the input and output of the pure decisions about access.

import assert from 'node:assert/strict';
import test from 'ava';
import { parse, stringify } from 'yaml';
import type { EndDate } from '#cluster';
import { byName, planFacts } from '../../../wizard/access/desired/facts.ts';
import { type NewAccessEvent, stampEvents } from '../../../wizard/access/history/events.ts';
import { summarizeHistory } from '../../../wizard/access/history/log.ts';
import { toUsersAndRoles, type UsersAndRoles } from '../../../wizard/access/users-and-roles.ts';
import { fromPlanPermission, type Permission } from '../../../wizard/members/client/permissions.ts';
import { type AccessDecision, planEditOf } from '../../../wizard/operations/users/decision.ts';
import { keepEndDates } from '../../../wizard/operations/users/end-dates.ts';
import { dropUnstatedAccess } from '../../../wizard/operations/users/limit.ts';
import type { AccessState } from '../../../wizard/operations/users/state.ts';
import type { PlanPermission } from '../../../wizard/plan/permissions.ts';
import type { Access, Plan, PortalSettings, Role, User } from '../../../wizard/plan/plan.ts';
import { plannedEndDates } from '../../../wizard/plan/until.ts';
import { WizardError } from '../../../wizard/util/errors/errors.ts';

const now = new Date('2030-01-01');

type ByName<Value> = Readonly<Record<string, Value>>;

export interface Given {
  /** `{ team: 'read /a/, write /b/' }`. A role with a name like `ann-reader` is ann's own. */
  readonly roles?: ByName<string>;
  /** `{ ann: 'team 2031-01-31, ops' }`, where team has an end date. Today is 2030-01-01. */
  readonly users?: ByName<string>;
  /** Further fields of the users' entries. */
  readonly fields?: ByName<Partial<User>>;
  /** The roles that the portal gives. */
  readonly portal?: { readonly requested?: string; readonly ofGroups?: string };
  /** Where the store differs from the plan. Null for what it lacks. */
  readonly storedRoles?: ByName<string | readonly Permission[] | null>;
  readonly storedUsers?: ByName<string | null>;
  readonly events?: readonly (Omit<NewAccessEvent, 'by'> & { readonly by?: string })[];
  readonly removed?: readonly string[];
  /** The users whom the portal manages. */
  readonly people?: readonly string[];
  readonly unreachable?: string;
}

export const listIn = (text: string): string[] => (text === '' ? [] : text.split(', '));
const pairsIn = (text: string) => listIn(text).map((item) => item.split(' ') as [string, string?]);

export const permissionsIn = (text: string): PlanPermission[] =>
  pairsIn(text).map(([access, prefix = '']) => ({ access: access as Access, prefix }));

/** `ann team 2031, bob ops 2032`, where each role ends as that year begins. */
export const datesIn = (text: string): EndDate[] =>
  listIn(text).map((item) => {
    const [user = '', role = '', year] = item.split(' ');
    return { user, role, endsAt: Date.UTC(Number(year), 0) };
  });

export const formatDates = ({ dates = [] }: UsersAndRoles): string =>
  dates.map(({ user, role, endsAt }) => `${user} ${role} ${new Date(endsAt).getUTCFullYear()}`).join(', ');

const ownerOf = (role: string): string | undefined => /^(.+)-(reader|writer)/.exec(role)?.[1];

function toRole([name, text]: readonly [string, string]): Role {
  const owner = ownerOf(name);
  return { name, ...(owner && { owner }), permissions: permissionsIn(text) };
}

function toUser([name, text]: readonly [string, string]): User {
  const dated = pairsIn(text).filter(([, until]) => until !== undefined);
  const roles = pairsIn(text).map(([role]) => role);
  return { name, roles, password: false, ...(dated.length > 0 && { until: Object.fromEntries(dated) }) };
}

function withChanges<Change, Value>(
  planned: ReadonlyMap<string, Value>,
  changes: ByName<Change | null> | undefined,
  convert: (change: Change) => Value,
): ReadonlyMap<string, Value> {
  const result = new Map(planned);
  for (const [name, change] of Object.entries(changes ?? {}))
    if (change === null) result.delete(name);
    else result.set(name, convert(change));
  return result;
}

const toPortal = ({ requested, ofGroups }: NonNullable<Given['portal']>): PortalSettings =>
  ({
    requests: requested && { roles: listIn(requested) },
    signIn: ofGroups && { roles: { staff: listIn(ofGroups) } },
  }) as unknown as PortalSettings;

const usualRoles = { team: 'readwrite /a/, read /b/', ops: 'read /ops/' };

export function stateOf(given: Given): AccessState {
  const access: Plan['access'] = {
    roles: Object.entries({ ...usualRoles, ...given.roles }).map(toRole),
    users: Object.entries({ ann: 'team', ...given.users })
      .map(toUser)
      .map((user) => ({ ...user, ...given.fields?.[user.name] })),
  };
  const applied = toUsersAndRoles(access, now);
  const store = {
    roles: withChanges(applied.roles, given.storedRoles, (each) =>
      typeof each === 'string' ? permissionsIn(each).map(fromPlanPermission) : each,
    ),
    users: withChanges(applied.users, given.storedUsers, listIn),
    dates: plannedEndDates(access.users),
    ...(given.people && { people: new Map(given.people.map((name) => [name, []])) }),
  };
  const events = (given.events ?? []).map((event) => ({ by: 'admin', ...event }));
  const history = stampEvents([], events, new Date('2029-01-01'));
  const facts = {
    plan: planFacts(access, store),
    log: summarizeHistory(history),
    isLogCurrent: true,
    removals: byName((given.removed ?? []).map((name) => ({ name, at: now.toISOString() }))),
    store,
    records: undefined,
    now,
  };
  const plan = { access, ...(given.portal && { portal: toPortal(given.portal) }) } as Plan;
  return { plan, facts, history, usersRead: undefined, authIsOn: true, unreachable: given.unreachable };
}

const formatList = (items: readonly string[]): string => items.join(', ') || 'none';
export const formatPermissions = (permissions: readonly Permission[]): string =>
  formatList([...new Set(permissions.map(({ access, key }) => `${access} ${key}`))]);

function formatUser({ name: _, roles, until, ...others }: User): string {
  const grants = roles.map((role) => `${role} ${until?.[role] ?? ''}`.trim());
  const dated = Object.keys(until ?? {});
  const hasStrayDates = until !== undefined && (dated.length === 0 || dated.some((role) => !roles.includes(role)));
  const fields = Object.entries({ ...others, hasStrayDates }).filter(([, value]) => value !== false);
  return [formatList(grants), ...fields.map((field) => field.join('=')).sort()].join(' ');
}

const formatRole = ({ name, owner, permissions }: Role): string =>
  formatPermissions(permissions.map(fromPlanPermission)) + (owner === ownerOf(name) ? '' : ` owner=${owner}`);

const entriesOf = ({ roles, users }: Plan['access']): ReadonlyMap<string, string> =>
  new Map([
    ...roles.map((role) => [role.name, formatRole(role)] as const),
    ...users.map((user) => [user.name, formatUser(user)] as const),
  ]);

/** Edits the text of the plan, and compares its entries. */
function changesOfPlan(decision: AccessDecision): string[] {
  const { plan } = decision.state;
  const before = entriesOf(plan.access);
  const { access } = parse(planEditOf(decision)(stringify(plan), plan));
  const after = entriesOf(access);
  assert.equal(after.size, access.roles.length + access.users.length, 'an entry is in the plan twice');
  return [...new Set([...after.keys(), ...before.keys()])]
    .filter((name) => before.get(name) !== after.get(name))
    .map((name) => `${name}: ${after.get(name) ?? 'deleted'}`);
}

/** Several changes are separated by semicolons. Parts without changes are omitted. */
interface Changes {
  readonly plan?: string;
  /** Roles with their new permissions, then `USER + ROLES` and `USER - ROLES`. */
  readonly store?: string;
  readonly events?: string;
  readonly notes?: string;
  readonly unsaved?: string;
}

function changesOf(decision: AccessDecision): Changes {
  dropUnstatedAccess(decision);
  keepEndDates(decision);
  const { storedRoles, granted, revoked, events, notes, unsaved } = decision;
  const parts = {
    plan: changesOfPlan(decision),
    store: [
      ...[...storedRoles].map(([role, each]) => `${role}: ${each === undefined ? 'deleted' : formatPermissions(each)}`),
      ...[...granted].map(([user, roles]) => `${user} + ${formatList(roles)}`),
      ...[...revoked].map(([user, roles]) => `${user} - ${formatList(roles)}`),
    ],
    events: events.map(({ kind, user, role, until = '' }) => `${kind} ${user} ${role} ${until}`.trim()),
    notes,
    unsaved,
  };
  const changed = Object.entries(parts).filter(([, lines]) => lines.length > 0);
  return Object.fromEntries(changed.map(([part, lines]) => [part, lines.join('; ')]));
}

/** A pattern stands for a refusal, and matches `MESSAGE; HINT`. */
export type Row<Request> = readonly [title: string, given: Given, request: Request, expected: Changes | RegExp];

export function testDecisions<Request>(
  topic: string,
  decide: (state: AccessState, request: Request) => AccessDecision,
  rows: readonly Row<Request>[],
): void {
  for (const [title, given, request, expected] of rows)
    test(`${topic}: ${title}`, (t) => {
      const run = (): Changes => changesOf(decide(stateOf(given), request));
      if (expected instanceof RegExp) {
        const { message, hint } = t.throws(run, { instanceOf: WizardError, code: 'answer-refused' });
        t.regex(`${message}; ${hint}`, expected);
      } else t.deepEqual(run(), expected);
    });
}
