// Lists how the store's users and roles differ from the desired access. The functions are pure.

import { formatExactEndDate } from '../plan/until.ts';
import { quoteIfNeeded } from '../util/format.ts';
import {
  type AccessComparison,
  accessAfter,
  accessInEffect,
  compareAccess,
  type DatedRole,
  type PasswordChanges,
  type RoleComparison,
  type UserComparison,
} from './comparison.ts';
import { type DesiredAccess, desiredAccess } from './desired/desired.ts';
import type { AccessFacts } from './desired/facts.ts';
import { hasEnded, isOfPortal } from './desired/user.ts';
import { formatPermissions } from './format-keys.ts';

/** How one role or user differs from the plan, as listed in the JSON output of `access plan`, `plan` and `status`. */
export interface UserOrRoleChange {
  readonly kind: 'role' | 'user';
  readonly name: string;
  readonly action: 'create' | 'keep' | 'change' | 'remove';
  readonly because: string;
  /** Lines for what is added and removed, such as `+ read prefix /app/` or `- role app-writer`. */
  readonly diff: readonly string[];
}

export interface AccessPreview extends AccessComparison {
  /** An entry for every role and then for every user, each sorted by name. */
  readonly changes: readonly UserOrRoleChange[];
  /** The users in the store whom neither the plan nor the portal manages. */
  readonly unowned: readonly string[];
}

interface PreviewOptions {
  /** By default, exactly what the plan and the portal grant. */
  readonly desired?: DesiredAccess;
  readonly passwords?: PasswordChanges;
  /** Set if the desired end dates will not be recorded, so that those in the history stay in effect. */
  readonly keepsEndDates?: boolean;
}

const sortedByName = <Item extends { readonly name: string }>(items: readonly Item[]): Item[] =>
  items.toSorted((a, b) => (a.name < b.name ? -1 : 1));

export function previewAccess(facts: AccessFacts, options: PreviewOptions = {}): AccessPreview {
  const { plan, store, now } = facts;
  const { desired = desiredAccess(facts, { level: 'exact' }), passwords, keepsEndDates } = options;
  const after = keepsEndDates ? accessInEffect({ ...facts, store: desired.target }) : accessAfter(facts, desired);
  const comparison = compareAccess(accessInEffect(facts), after, passwords);
  const [roles, users] = [sortedByName(comparison.roles), sortedByName(comparison.users)];
  const owned = new Map(
    desired.users.filter((user) => isOfPortal(user) || plan?.users.has(user.name)).map((user) => [user.name, user]),
  );
  const isOverdue = (user: string, { role }: DatedRole): boolean =>
    owned.get(user)?.grants.some((grant) => grant.role === role && hasEnded(grant, now)) === true;
  const changes = [
    ...roles.map((role) => roleChange(role, plan?.roles.has(role.name) === true)),
    ...users.map((user) => {
      const overdue = user.lost.filter((held) => isOverdue(user.name, held));
      return userChange(user, owned.has(user.name), overdue);
    }),
  ];
  return { roles, users, changes, unowned: [...store.users.keys()].filter((name) => !owned.has(name)) };
}

const added = (line: string): string => `+ ${line}`;
const removed = (line: string): string => `- ${line}`;

const missing = { action: 'create', because: 'missing in the cluster' } as const;
const pruned = { action: 'remove', because: 'not in the plan' } as const;
const kept = (isDeclared: boolean) =>
  ({ action: 'keep', because: isDeclared ? 'up to date' : 'not in the plan; --prune removes it' }) as const;

function roleChange({ name, before, after, gained, lost }: RoleComparison, isDeclared: boolean): UserOrRoleChange {
  const diff = [...formatPermissions(gained).map(added), ...formatPermissions(lost).map(removed)];
  const base = { kind: 'role', name } as const;
  if (after === undefined) return { ...base, ...pruned, diff };
  if (before === undefined) return { ...base, ...missing, diff };
  if (diff.length === 0) return { ...base, ...kept(isDeclared), diff };
  return { ...base, action: 'change', because: 'permissions differ from the plan', diff };
}

export const formatRole = ({ role }: DatedRole): string => `role ${quoteIfNeeded(role)}`;

const passwordTexts = {
  set: { because: 'the password in the client kit does not work', line: '+ password of the client kit' },
  removed: { because: 'the plan allows no password, but the one in the client kit still works', line: '- password' },
} as const;

function userDiff({ gained, lost, redated, password }: UserComparison): string[] {
  const endDate = (held: DatedRole, until: string | undefined): string[] =>
    until === undefined ? [] : [`end date ${formatExactEndDate(until)} of ${formatRole(held)}`];
  return [
    ...gained.map(formatRole).map(added),
    ...lost.map(formatRole).map(removed),
    ...redated.flatMap((held) => [
      ...endDate(held, held.until).map(added),
      ...endDate(held, held.previousUntil).map(removed),
    ]),
    ...(password === undefined ? [] : [passwordTexts[password].line]),
  ];
}

/** Returns why a user has to change, or undefined if they do not. */
function reasonFor({ gained, lost, redated, password }: UserComparison, overdue: readonly DatedRole[]) {
  const differences = gained.length + lost.length;
  const roles = overdue.map(({ role }) => quoteIfNeeded(role)).join(', ');
  const ended = `access as ${roles} has ended, but is still in effect`;
  if (overdue.length > 0)
    return overdue.length === differences ? ended : `${ended}, and other roles differ from the plan`;
  if (differences > 0) return 'roles differ from the plan';
  if (redated.length > 0) return 'end dates differ from the plan';
  return password && passwordTexts[password].because;
}

/** @param overdue - The roles that the user loses because their end date has passed. */
function userChange(user: UserComparison, isDeclared: boolean, overdue: readonly DatedRole[]): UserOrRoleChange {
  const diff = userDiff(user);
  const base = { kind: 'user', name: user.name } as const;
  if (user.after === undefined) return { ...base, ...pruned, diff };
  if (user.before === undefined) return { ...base, ...missing, diff };
  const because = reasonFor(user, overdue);
  return because === undefined ? { ...base, ...kept(isDeclared), diff } : { ...base, action: 'change', because, diff };
}
