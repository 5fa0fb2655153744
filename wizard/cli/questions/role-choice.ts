import type { PlanPermission } from '../../plan/permissions.js';
import type { Plan } from '../../plan/plan.js';
import { prefixQuestion, roleQuestion } from './access-tasks.js';
import { chooseOne, prompter } from './ask.js';

/** No role has a control character in its name. */
const newRoles = [
  {
    value: '\0read',
    access: 'read',
    label: 'read-only access',
    description: 'a new role that reads the keys with a prefix',
  },
  {
    value: '\0readwrite',
    access: 'readwrite',
    label: 'a new role',
    description: 'reads and writes the keys with a prefix',
  },
] as const;

/** @returns an existing role, or the permission of a new one @throws WizardError `cancelled` */
export async function askForRole(plan: Plan, user: string): Promise<string | PlanPermission> {
  // root stays last.
  const chosen = await chooseOne(`Role of ${user}`, roleQuestion(plan).choices.toSpliced(-1, 0, ...newRoles));
  const access = newRoles.find(({ value }) => value === chosen)?.access;
  if (access === undefined) return chosen;
  const [inUse = '/'] = plan.access.roles
    .flatMap(({ permissions }) => permissions)
    .flatMap((permission) => ('prefix' in permission && permission.prefix !== '' ? permission.prefix : []));
  const prefix = await prompter.ask({ ...prefixQuestion, default: access === 'read' ? inUse : `/${user}/` }, false);
  return { access, prefix: String(prefix) };
}
