import { isUtf8 } from 'node:buffer';
import { Document, isMap, type YAMLMap, type YAMLSeq } from 'yaml';
import { keyFromLatin1, keyToLatin1 } from '#cluster';
import type { Permission } from '../members/client/permissions.ts';
import { accessChecks } from '../plan/access-checks.ts';
import { checkDuplicateNames } from '../plan/member-checks.ts';
import { openPlanSource } from '../plan/parse.ts';
import { extractPlanParts, parseValidItems } from '../plan/parts.ts';
import { type PlanPermission, prefixEnd } from '../plan/permissions.ts';
import { rootUserAndRole } from '../plan/plan.ts';
import { stringifyYaml } from '../plan/print.ts';
import { accessFileSchema, storeUserSchema } from '../plan/schema.ts';
import { readPlanSource, validateSource } from '../plan/source.ts';
import { toPlanExpiry } from '../plan/until.ts';
import type { PlanFinding } from '../util/errors/finding.ts';
import { formatKey } from './format-keys.ts';
import { groupByUser } from './history/grants.ts';
import type { DeclaredAccess, UsersAndRoles } from './users-and-roles.ts';

interface Exported {
  readonly declared: DeclaredAccess;
  /** Messages about permissions for binary keys, which YAML can't express. */
  readonly leftOut: readonly string[];
}

/**
 * Exports the users and roles of a running cluster as a declaration. It omits the built-in role root, and the users
 * whom the portal manages, whose roles come from their groups or requests.
 */
export function toAccessDeclaration({ roles, users, people, dates = [] }: UsersAndRoles): Exported {
  // If a role has several dates, the earliest comes last and counts.
  const datesByUser = groupByUser(dates.toSorted((a, b) => b.endsAt - a.endsAt));
  const untilOf = (name: string, held: readonly string[]) => {
    const entries = (datesByUser.get(name) ?? [])
      .filter(({ role }) => held.includes(role))
      .map(({ role, endsAt }) => [role, toPlanExpiry(endsAt)] as const);
    return entries.length === 0 ? {} : { until: Object.fromEntries(entries) };
  };
  const others = [...roles].filter(([name]) => name !== rootUserAndRole);
  const leftOut = others.flatMap(([role, permissions]) =>
    permissions
      .filter((permission) => toPlanPermission(permission) === undefined)
      .map(({ key }) => `role ${role}: left out the permission for ${formatKey(key)}, which is not UTF-8 text`),
  );
  return {
    declared: {
      roles: others.map(([name, permissions]) => ({
        name,
        permissions: permissions.flatMap((each) => toPlanPermission(each) ?? []),
      })),
      users: [...users]
        .filter(([name]) => people?.has(name) !== true)
        .map(([name, held]) => ({ name, roles: held, ...untilOf(name, held), password: false })),
    },
    leftOut,
  };
}

/** Converts a permission to the plan's notation. Returns undefined if one of its keys is not UTF-8 text. */
export function toPlanPermission({ access, key, end }: Permission): PlanPermission | undefined {
  if (end === '\0' && (key === '\0' || key === '')) return { access, prefix: '' };
  const keyAsBytes = keyFromLatin1(key);
  const endAsBytes = keyFromLatin1(end ?? '');
  if (!isUtf8(keyAsBytes)) return undefined;
  const from = keyAsBytes.toString();
  if (end !== undefined && keyToLatin1(prefixEnd(keyAsBytes)) === end) return { access, prefix: from };
  if (end === undefined) return { access, key: from };
  return isUtf8(endAsBytes) ? { access, key: from, end: endAsBytes.toString() } : undefined;
}

/** Prints YAML for `access plan` and `access apply`, with one line for each permission and user. */
export function printDeclaration({ roles, users }: DeclaredAccess): string {
  const document = new Document({
    access: { roles, users: users.map(({ name, roles: held, until }) => ({ name, roles: held, until })) },
  });
  const list = (path: readonly unknown[]): readonly unknown[] => (document.getIn(path) as YAMLSeq).items;
  const inline = [
    ...list(['access', 'users']),
    ...roles.flatMap((_, at) => list(['access', 'roles', at, 'permissions'])),
  ];
  for (const node of inline) if (isMap(node)) (node as YAMLMap).flow = true;
  return stringifyYaml(document);
}

/**
 * Reads users, roles and permissions from a plan, or from a file that has only an `access` section. In such a file,
 * user names need not be valid in certificates.
 * @param file - The name of the file, for messages.
 * @throws {@link WizardError} `plan-refused` if the text is invalid. The error lists all problems.
 */
export function parseAccessDeclaration(
  text: string,
  file: string,
): { declared: DeclaredAccess; warnings: readonly PlanFinding[] } {
  const source = readPlanSource(text, file);
  if (isPlan(source.value)) {
    const { plan, warnings } = openPlanSource(source);
    return { declared: plan.access, warnings };
  }
  const path = ['access', 'users'];
  const users = (source.value as { access?: { users?: unknown } } | null)?.access?.users;
  const parts = { ...extractPlanParts(source.value), users: parseValidItems(storeUserSchema, users, path) };
  const { value, warnings } = validateSource(source, accessFileSchema, [
    ...checkDuplicateNames(parts.users, false),
    ...accessChecks.flatMap((check) => check(parts)),
  ]);
  return { declared: value.access, warnings };
}

const isPlan = (value: unknown): boolean => typeof value === 'object' && value !== null && 'members' in value;
