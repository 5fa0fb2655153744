import { type Plan, rootUserAndRole } from '../../plan/plan.js';
import { quoteIfNeeded } from '../../text/shown.js';
import { prefixQuestion, roleQuestion } from './access-tasks.js';
import { chooseOne, prompter } from './ask.js';

export interface NewRoleChoice {
  readonly access: 'read' | 'readwrite';
  readonly prefix: string;
}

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
export async function askForRole(plan: Plan, user: string): Promise<string | NewRoleChoice> {
  // root stays last.
  const chosen = await chooseOne(`Role of ${user}`, roleQuestion(plan).choices.toSpliced(-1, 0, ...newRoles));
  return completeChoice(plan, user, chosen);
}

const noUser = { value: '\0none', label: 'no user', description: 'it is locked out once auth is enabled' };

export interface ExistingClient {
  readonly name: string;
  readonly file: string;
  /** Members need no user, but a client may share a member's certificate. */
  readonly isMember: boolean;
}

/** Like `askForRole`, for a client that enabling auth would lock out. @returns undefined if it gets no user */
export async function askForClientRole(
  plan: Plan,
  { name, file, isMember }: ExistingClient,
): Promise<string | NewRoleChoice | undefined> {
  const who = `${name} (${quoteIfNeeded(file)})`;
  const roles = [...roleQuestion(plan).choices, ...newRoles];
  // The default keeps a client working, which the role of another client would not.
  const chosen = await prompter.ask(
    {
      kind: 'choice',
      id: 'role',
      message: isMember
        ? `${who} belongs to a member. Role, if a client uses it too`
        : `${who} would be locked out. Role for its user`,
      choices: [...roles, isMember ? { ...noUser, description: 'members need none' } : noUser],
      default: isMember ? noUser.value : rootUserAndRole,
    },
    false,
  );
  return chosen === noUser.value ? undefined : completeChoice(plan, name, String(chosen));
}

/** Asks for the prefix of a new role. */
async function completeChoice(plan: Plan, user: string, chosen: string): Promise<string | NewRoleChoice> {
  const access = newRoles.find(({ value }) => value === chosen)?.access;
  if (access === undefined) return chosen;
  const [inUse = '/'] = plan.access.roles
    .flatMap(({ permissions }) => permissions)
    .flatMap((permission) => ('prefix' in permission && permission.prefix !== '' ? permission.prefix : []));
  const prefix = await prompter.ask({ ...prefixQuestion, default: access === 'read' ? inUse : `/${user}/` }, false);
  return { access, prefix: String(prefix) };
}
