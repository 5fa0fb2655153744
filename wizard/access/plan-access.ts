import { WizardError } from '../errors.js';
import { root } from '../plan/plan.js';
import { printable } from '../shown.js';
import { rightsWithout, sameRights } from './rights.js';
import type { Phase } from './steps.js';
import { accessPhases, wantedAccess } from './steps.js';
import { accessOf, type Declared, roleRights, type UsersAndRoles, withPeople } from './users-and-roles.js';
import { rightsLines } from './words.js';

interface AccessPlan {
  readonly changes: readonly AccessChange[];
  readonly phases: readonly Phase[];
}

/**
 * Plans the steps that turn `live` into what is declared.
 * @param operator the user that applies them; undefined if auth is disabled
 * @throws WizardError `locked-out` if that user would lose the role root
 */
export function planAccess(
  live: UsersAndRoles,
  declaration: Declared,
  prune: boolean,
  operator: string | undefined,
): AccessPlan {
  const declared = withPeople(accessOf(declaration), live);
  const wanted = wantedAccess(live, declared, prune);
  if (operator !== undefined && !wanted.users.get(operator)?.includes(root)) {
    const what = `you are signed in as ${operator}, who would lose the role root`;
    const hint = `add { name: ${operator}, roles: [root] } to the users, or sign in as root`;
    throw new WizardError('locked-out', what, { hint });
  }
  return { changes: accessChanges(live, declared, wanted), phases: accessPhases(live, wanted) };
}

/** How one role or user differs from the plan. */
export interface AccessChange {
  readonly kind: 'role' | 'user';
  readonly name: string;
  readonly action: 'create' | 'keep' | 'change' | 'remove';
  readonly because: string;
  /** `+ read prefix /app/`, `- role app-writer` */
  readonly diff: readonly string[];
}

const added = (lines: readonly string[]): string[] => lines.map((line) => `+ ${line}`);
const removed = (lines: readonly string[]): string[] => lines.map((line) => `- ${line}`);

/** Compares all roles and users of the cluster and of the plan. */
export function accessChanges(live: UsersAndRoles, declared: UsersAndRoles, wanted: UsersAndRoles): AccessChange[] {
  const roles = [...new Set([...live.roles.keys(), ...wanted.roles.keys()])].filter((role) => role !== root);
  const users = [...new Set([...live.users.keys(), ...wanted.users.keys()])];
  return [
    ...roles.sort().map((role) => roleChangeOf(role, live, declared, wanted)),
    ...users.sort().map((user) => userChangeOf(user, live, declared, wanted)),
  ];
}

function roleChangeOf(name: string, live: UsersAndRoles, declared: UsersAndRoles, wanted: UsersAndRoles): AccessChange {
  const [has, goal] = [roleRights(live, name), roleRights(wanted, name)];
  const base = { kind: 'role', name } as const;
  const isLive = live.roles.has(name);
  if (!wanted.roles.has(name)) return { ...base, ...pruned, diff: removed(rightsLines(has)) };
  if (!isLive) return { ...base, ...missing, diff: added(rightsLines(goal)) };
  if (sameRights(has, goal)) return { ...base, ...kept(declared.roles.has(name)) };
  const diff = [...added(rightsLines(rightsWithout(goal, has))), ...removed(rightsLines(rightsWithout(has, goal)))];
  return { ...base, action: 'change', because: 'permissions differ from the plan', diff };
}

function userChangeOf(name: string, live: UsersAndRoles, declared: UsersAndRoles, wanted: UsersAndRoles): AccessChange {
  const [has, goal] = [live.users.get(name) ?? [], wanted.users.get(name) ?? []];
  const base = { kind: 'user', name } as const;
  const roles = (list: readonly string[], others: readonly string[]): string[] =>
    list.filter((role) => !others.includes(role)).map((role) => `role ${printable(role)}`);
  if (!wanted.users.has(name)) return { ...base, ...pruned, diff: removed(roles(has, [])) };
  if (!live.users.has(name)) return { ...base, ...missing, diff: added(roles(goal, [])) };
  const diff = [...added(roles(goal, has)), ...removed(roles(has, goal))];
  if (diff.length === 0) return { ...base, ...kept(declared.users.has(name)) };
  return { ...base, action: 'change', because: 'roles differ from the plan', diff };
}

const missing = { action: 'create', because: 'missing in the cluster' } as const;
const pruned = { action: 'remove', because: 'not in the plan' } as const;
const kept = (isDeclared: boolean) =>
  ({
    action: 'keep',
    because: isDeclared ? 'up to date' : 'not in the plan; --prune removes it',
    diff: [],
  }) as const;
