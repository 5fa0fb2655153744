import { formatPermissions } from '../../access/format-keys.js';
import { fromPlanPermission, toEffectivePermissions } from '../../client/permissions.js';
import { type Plan, type Role, rootUserAndRole } from '../../plan/plan.js';
import { type ChoiceQuestion, createChoiceQuestion, createTextQuestion } from './question.js';

export const grantsOf = ({ permissions }: Role): string =>
  formatPermissions(toEffectivePermissions(permissions.map(fromPlanPermission))).join(', ') || 'no permissions yet';

export const roleQuestion = ({ access }: Plan): ChoiceQuestion =>
  createChoiceQuestion('role', 'Role', [
    ...access.roles.map((role) => [role.name, role.name, grantsOf(role)] as const),
    [rootUserAndRole, rootUserAndRole, 'everything, including users, roles and members'],
  ]);

export const prefixQuestion = createTextQuestion('prefix', 'Key prefix', '/shop/', (prefix) =>
  prefix.includes('*')
    ? { what: 'etcd has no wildcards', hint: 'a prefix covers all keys that begin with it' }
    : undefined,
);
