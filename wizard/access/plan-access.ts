import { arePermissionsEqual, subtractPermissions } from '../client/permissions.js';
import { WizardError } from '../errors/errors.js';
import { rootUserAndRole } from '../plan/plan.js';
import { quoteIfNeeded } from '../util/format.js';
import { desiredAccess } from './desired/desired.js';
import type { AccessFacts } from './desired/facts.js';
import { hasEnded, isOfPortal } from './desired/user.js';
import { formatPermissions } from './format-keys.js';
import type { NewAccessEvent } from './history/events.js';
import { type AccessPhase, planAccessPhases } from './steps.js';
import { effectiveRolePermissions, type UsersAndRoles } from './users-and-roles.js';

interface AccessPlan {
  readonly changes: readonly AccessChange[];
  readonly phases: readonly AccessPhase[];
  /** Events to add to the history before the steps are taken. */
  readonly decisions: readonly NewAccessEvent[];
  /** The users in the store whom neither the plan nor the portal manages. */
  readonly unowned: readonly string[];
}

/**
 * Plans the steps that give the store exactly the desired access.
 * @param operator - The user who will take the steps, or undefined if auth is disabled.
 * @throws {@link WizardError} `locked-out` if that user would lose the role root.
 */
export function planAccess(facts: AccessFacts, prune = false, operator?: string): AccessPlan {
  const { store: live, plan } = facts;
  const { target: wanted, users, decisions } = desiredAccess(facts, { level: prune ? 'prune' : 'exact' });
  const owned = new Set(users.flatMap((user) => (isOfPortal(user) || plan?.users.has(user.name) ? user.name : [])));
  if (operator !== undefined && !wanted.users.get(operator)?.includes(rootUserAndRole)) {
    const what = `you are signed in as ${operator}, who would lose the role root`;
    const hint = `add { name: ${operator}, roles: [root] } to the users, or sign in as root`;
    throw new WizardError('locked-out', what, { hint });
  }
  const ended = new Map(
    users.map(({ name, grants }) => [name, grants.flatMap((grant) => (hasEnded(grant, facts.now) ? grant.role : []))]),
  );
  return {
    changes: accessChanges(live, { roles: new Set(plan?.roles.keys()), users: owned, ended }, wanted),
    phases: planAccessPhases(live, wanted),
    decisions,
    unowned: [...live.users.keys()].filter((name) => !owned.has(name)),
  };
}

/** How one role or user differs from the plan. */
export interface AccessChange {
  readonly kind: 'role' | 'user';
  readonly name: string;
  readonly action: 'create' | 'keep' | 'change' | 'remove';
  readonly because: string;
  /** Lines for what is added and removed, such as `+ read prefix /app/` or `- role app-writer`. */
  readonly diff: readonly string[];
}

const added = (lines: readonly string[]): string[] => lines.map((line) => `+ ${line}`);
const removed = (lines: readonly string[]): string[] => lines.map((line) => `- ${line}`);

const linesWith = (sign: '+' | '-', { diff }: AccessChange): string[] =>
  diff.filter((line) => line.startsWith(sign)).map((line) => line.slice(2));

/** Returns what a change adds to the store. `lossesOf` returns what it removes. */
export const gainsOf = (change: AccessChange): string[] => linesWith('+', change);
export const lossesOf = (change: AccessChange): string[] => linesWith('-', change);

interface Declared {
  readonly roles: ReadonlySet<string>;
  readonly users: ReadonlySet<string>;
  /** By user, the roles whose end date has passed. */
  readonly ended: ReadonlyMap<string, readonly string[]>;
}

/** Compares all roles and users of the cluster and of the plan. */
function accessChanges(live: UsersAndRoles, declared: Declared, wanted: UsersAndRoles): AccessChange[] {
  const roles = [...new Set([...live.roles.keys(), ...wanted.roles.keys()])].filter((role) => role !== rootUserAndRole);
  const users = [...new Set([...live.users.keys(), ...wanted.users.keys()])];
  return [
    ...roles.sort().map((role) => roleChangeOf(role, live, declared, wanted)),
    ...users.sort().map((user) => userChangeOf(user, live, declared, wanted)),
  ];
}

function roleChangeOf(name: string, live: UsersAndRoles, declared: Declared, wanted: UsersAndRoles): AccessChange {
  const has = effectiveRolePermissions(live, name);
  const goal = effectiveRolePermissions(wanted, name);
  const base = { kind: 'role', name } as const;
  const isLive = live.roles.has(name);
  if (!wanted.roles.has(name)) return { ...base, ...pruned, diff: removed(formatPermissions(has)) };
  if (!isLive) return { ...base, ...missing, diff: added(formatPermissions(goal)) };
  if (arePermissionsEqual(has, goal)) return { ...base, ...kept(declared.roles.has(name)) };
  const diff = [
    ...added(formatPermissions(subtractPermissions(goal, has))),
    ...removed(formatPermissions(subtractPermissions(has, goal))),
  ];
  return { ...base, action: 'change', because: 'permissions differ from the plan', diff };
}

function userChangeOf(name: string, live: UsersAndRoles, declared: Declared, wanted: UsersAndRoles): AccessChange {
  const has = live.users.get(name) ?? [];
  const goal = wanted.users.get(name) ?? [];
  const base = { kind: 'user', name } as const;
  const roles = (list: readonly string[], others: readonly string[]): string[] =>
    list.filter((role) => !others.includes(role)).map((role) => `role ${quoteIfNeeded(role)}`);
  if (!wanted.users.has(name)) return { ...base, ...pruned, diff: removed(roles(has, [])) };
  if (!live.users.has(name)) return { ...base, ...missing, diff: added(roles(goal, [])) };
  const diff = [...added(roles(goal, has)), ...removed(roles(has, goal))];
  if (diff.length === 0) return { ...base, ...kept(declared.users.has(name)) };
  const overdue = declared.ended.get(name)?.filter((role) => has.includes(role) && !goal.includes(role)) ?? [];
  return { ...base, action: 'change', because: describeRoleDifference(overdue, diff.length), diff };
}

function describeRoleDifference(overdue: readonly string[], differences: number): string {
  if (overdue.length === 0) return 'roles differ from the plan';
  const ended = `access as ${overdue.map(quoteIfNeeded).join(', ')} has ended, but is still in effect`;
  return overdue.length === differences ? ended : `${ended}, and other roles differ from the plan`;
}

const missing = { action: 'create', because: 'missing in the cluster' } as const;
const pruned = { action: 'remove', because: 'not in the plan' } as const;
const kept = (isDeclared: boolean) =>
  ({
    action: 'keep',
    because: isDeclared ? 'up to date' : 'not in the plan; --prune removes it',
    diff: [],
  }) as const;
