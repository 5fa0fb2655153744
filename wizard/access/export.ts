import { isUtf8 } from 'node:buffer';
import { Document, isMap, type YAMLMap, type YAMLSeq } from 'yaml';
import { keyBytes, keyText } from '#cluster';
import type { PlanFinding } from '../finding.js';
import { accessChecks } from '../plan/access-checks.js';
import { duplicateNames } from '../plan/member-checks.js';
import { parseSource } from '../plan/parse.js';
import { partsOf, readable } from '../plan/parts.js';
import { type PlanPermission, prefixEnd } from '../plan/permissions.js';
import { root } from '../plan/plan.js';
import { yamlText } from '../plan/print.js';
import { accessFileShape, storeUserShape } from '../plan/shape.js';
import { checked, readSource } from '../plan/source.js';
import type { Permission } from './rights.js';
import type { Declared, UsersAndRoles } from './users-and-roles.js';
import { keyWords } from './words.js';

interface Exported {
  readonly declared: Declared;
  /** Messages about permissions for binary keys, which YAML can't express. */
  readonly leftOut: readonly string[];
}

/**
 * The access of a running cluster as a declaration, without the role root, which is built in, and users who signed in with the company's
 * account, whose roles their groups give.
 */
export function declarationOf({ roles, users, people }: UsersAndRoles): Exported {
  const others = [...roles].filter(([name]) => name !== root);
  const leftOut = others.flatMap(([role, permissions]) =>
    permissions
      .filter((permission) => planned(permission) === undefined)
      .map(({ key }) => `role ${role}: left out the permission for ${keyWords(key)}, which is not UTF-8 text`),
  );
  return {
    declared: {
      roles: others.map(([name, permissions]) => ({
        name,
        permissions: permissions.flatMap((each) => planned(each) ?? []),
      })),
      users: [...users]
        .filter(([name]) => people?.has(name) !== true)
        .map(([name, held]) => ({ name, roles: held, password: false })),
    },
    leftOut,
  };
}

/** Returns undefined if a key is not UTF-8 text. */
function planned({ access, key, end }: Permission): PlanPermission | undefined {
  if (end === '\0' && (key === '\0' || key === '')) return { access, prefix: '' };
  const [keyAsBytes, endAsBytes] = [keyBytes(key), keyBytes(end ?? '')];
  if (!isUtf8(keyAsBytes)) return undefined;
  const from = keyAsBytes.toString();
  if (end !== undefined && keyText(prefixEnd(keyAsBytes)) === end) return { access, prefix: from };
  if (end === undefined) return { access, key: from };
  return isUtf8(endAsBytes) ? { access, key: from, end: endAsBytes.toString() } : undefined;
}

/** Prints YAML for `access plan` and `access apply`, with one line for each permission and user. */
export function printDeclaration({ roles, users }: Declared): string {
  const document = new Document({
    access: { roles, users: users.map(({ name, roles: held }) => ({ name, roles: held })) },
  });
  const list = (path: readonly unknown[]): readonly unknown[] => (document.getIn(path) as YAMLSeq).items;
  const inline = [
    ...list(['access', 'users']),
    ...roles.flatMap((_, at) => list(['access', 'roles', at, 'permissions'])),
  ];
  for (const node of inline) if (isMap(node)) (node as YAMLMap).flow = true;
  return yamlText(document);
}

/**
 * Reads users, roles and permissions from a plan, or from a file with its section `access` only. In the latter, user names need not
 * be valid in certificates.
 * @param file its name, for messages
 * @throws WizardError `plan-refused` with all mistakes
 */
export function parseDeclared(text: string, file: string): { declared: Declared; warnings: readonly PlanFinding[] } {
  const source = readSource(text, file);
  if (isPlan(source.value)) {
    const { plan, warnings } = parseSource(source);
    return { declared: plan.access, warnings };
  }
  const path = ['access', 'users'];
  const users = (source.value as { access?: { users?: unknown } } | null)?.access?.users;
  const parts = { ...partsOf(source.value), users: readable(storeUserShape, users, path) };
  const { value, warnings } = checked(source, accessFileShape, [
    ...duplicateNames(parts.users, false),
    ...accessChecks.flatMap((check) => check(parts)),
  ]);
  return { declared: value.access, warnings };
}

const isPlan = (value: unknown): boolean => typeof value === 'object' && value !== null && 'members' in value;
