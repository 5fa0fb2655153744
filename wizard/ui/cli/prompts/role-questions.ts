import { formatPlanPermissions } from '../../../access/format-access.ts';
import { type Plan, type Role, rootUserAndRole } from '../../../plan/plan.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { type ChoiceQuestion, createChoiceQuestion, createTextQuestion } from './question.ts';

export const grantsOf = ({ permissions }: Role): string => formatPlanPermissions(permissions);

export const roleQuestion = ({ access }: Plan): ChoiceQuestion =>
  createChoiceQuestion('role', 'Role', [
    ...access.roles.map((role) => [role.name, role.name, grantsOf(role)] as const),
    [rootUserAndRole, rootUserAndRole, 'administrator: every key, users, roles and members'],
  ]);

export const wildcardFinding = (prefix: string): Finding | undefined =>
  prefix.includes('*')
    ? { what: 'etcd has no wildcards', hint: 'a prefix covers all keys that begin with it' }
    : undefined;

export const prefixQuestion = createTextQuestion('prefix', 'Key prefix', '/shop/', wildcardFinding);
