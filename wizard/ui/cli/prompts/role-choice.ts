import { type Plan, rootUserAndRole } from '../../../plan/plan.ts';
import { quoteIfNeeded } from '../../../util/format.ts';
import { prompter } from './ask.ts';
import { prefixQuestion, roleQuestion } from './role-questions.ts';

export interface NewRoleChoice {
  readonly access: 'read' | 'readwrite';
  readonly prefix: string;
}

/** The choices that create a role. Their values begin with NUL, so that they can't collide with a role's name. */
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

const noUser = { value: '\0none', label: 'no user', description: 'it is locked out once auth is enabled' };

const allKeys = { value: '\0all', label: 'all keys', description: 'a new role that reads and writes every key' };

interface ClientInQuestion {
  readonly name: string;
  readonly file: string;
  readonly notAfter: Date | undefined;
  /** Whether the certificate belongs to a member. Members need no user, but a client may share their certificate. */
  readonly isMember: boolean;
  readonly needsRoot: boolean;
}

/**
 * Returns the default choice, which keeps a client working. It allows managing users and members only if `needsRoot` is
 * set.
 */
function defaultRoleOf({ isMember, needsRoot }: ClientInQuestion): string {
  if (needsRoot) return rootUserAndRole;
  return isMember ? noUser.value : allKeys.value;
}

/**
 * Asks for the role of a client that enabling auth would lock out.
 * @returns Undefined if it gets no user.
 */
export async function askForClientRole(
  plan: Plan,
  client: ClientInQuestion,
): Promise<string | NewRoleChoice | undefined> {
  const { name, file, notAfter, isMember } = client;
  const expiry = notAfter === undefined ? '' : `, until ${notAfter.toISOString().slice(0, 10)}`;
  const who = `${name} (${quoteIfNeeded(file)}${expiry})`;
  const planned = roleQuestion(plan).choices.map((choice) =>
    choice.value === rootUserAndRole
      ? { ...choice, description: 'for API servers and jobs that save snapshots' }
      : choice,
  );
  const chosen = await prompter.ask(
    {
      kind: 'choice',
      id: 'role',
      message: isMember
        ? `${who} belongs to a member. Role, if a client uses it too`
        : `${who} would be locked out. Role for its user`,
      choices: [allKeys, ...newRoles, ...planned, isMember ? { ...noUser, description: 'members need none' } : noUser],
      default: defaultRoleOf(client),
    },
    false,
  );
  if (chosen === noUser.value) return undefined;
  return chosen === allKeys.value ? { access: 'readwrite', prefix: '' } : completeChoice(plan, name, String(chosen));
}

/** Asks whether a client uses the HTTP API, because etcd does not report which protocol a client uses. */
export async function askWhetherHttp(name: string): Promise<boolean> {
  const message = `Does ${name} use the HTTP API instead of gRPC, as Patroni, APISIX and curl do?`;
  const isLikely = /patroni|apisix/i.test(name);
  return (await prompter.ask({ kind: 'yes-no', id: 'http', message, default: isLikely }, false)) === true;
}

/** Asks for the key prefix if the choice is a new role. An existing role's name is returned unchanged. */
async function completeChoice(plan: Plan, user: string, chosen: string): Promise<string | NewRoleChoice> {
  const access = newRoles.find(({ value }) => value === chosen)?.access;
  if (access === undefined) return chosen;
  const [inUse = '/'] = plan.access.roles
    .flatMap(({ permissions }) => permissions)
    .flatMap((permission) => ('prefix' in permission && permission.prefix !== '' ? permission.prefix : []));
  const prefix = await prompter.ask({ ...prefixQuestion, default: access === 'read' ? inUse : `/${user}/` }, false);
  return { access, prefix: String(prefix) };
}
