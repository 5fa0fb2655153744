// Before auth is enabled on an adopted cluster: which of its clients get a user, and the confirmation.

import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { readAccess } from '../../../access/live.js';
import { toUsersAndRoles } from '../../../access/users-and-roles.js';
import { servesKubernetes } from '../../../client/client.js';
import { WizardError } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { clientRoles } from '../../../operations/adopt/clients.js';
import {
  type ClientUser,
  type ExistingClient,
  findExistingClients,
  findHttpClients,
  planClientUsers,
  roleNameOf,
} from '../../../operations/users/existing-clients.js';
import { proposeRole } from '../../../operations/users/own-role.js';
import { apiServerUser } from '../../../plan/applications.js';
import type { Plan } from '../../../plan/plan.js';
import { userNameRule } from '../../../plan/rules.js';
import { quoteIfNeeded } from '../../../util/format.js';
import { issuedFolder, kitFiles } from '../../../workspace/layout.js';
import { openWorkspace } from '../../../workspace.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import { confirmChange } from '../../prompts/ask.js';
import { askForClientRole, askWhetherHttp } from '../../prompts/role-choice.js';

/** k3s names the API server's certificate etcd-client, as tutorials name any client's. */
const isApiServer = ({ name }: ExistingClient, hasKubernetes: boolean): boolean =>
  name === apiServerUser || (hasKubernetes && /apiserver|^kubernetes$|^etcd-client$/.test(name));

const canGetUser = ({ name, state }: ExistingClient): boolean =>
  (state === 'valid' || state === 'member') && userNameRule(name) === undefined;

/** Changes nothing. @returns undefined if the client gets no user */
async function askForUser(
  context: Context,
  plan: Plan,
  client: ExistingClient,
  hasKubernetes: boolean,
): Promise<ClientUser | undefined> {
  const { name } = client;
  const needsRoot = isApiServer(client, hasKubernetes);
  const chosen = await askForClientRole(plan, { ...client, isMember: client.state === 'member', needsRoot });
  if (chosen === undefined) return undefined;
  const role = typeof chosen === 'string' ? chosen : await proposeRole(openWorkspace(context, plan), name, [chosen]);
  const isPlanned = plan.access.users.some((user) => user.name === name);
  return { name, role, usesHttp: !needsRoot && !isPlanned && (await askWhetherHttp(name)) };
}

function printProspect(
  { terminal }: Context,
  client: ExistingClient,
  roles: readonly string[],
  usesHttp: boolean,
): void {
  const who = `${quoteIfNeeded(client.name) || '(no common name)'} (${quoteIfNeeded(client.file)})`;
  const as = `as ${roles.map(quoteIfNeeded).join(', ')}`;
  if (client.state === 'expired' || client.state === 'revoked') terminal.say(`${client.state}, and skipped: ${who}`);
  else if (usesHttp) terminal.warn(`locked out until it has a new password and certificate: ${who}, ${as}`);
  else if (roles.length > 0) terminal.say(`keeps access over gRPC: ${who}, ${as}`);
  else if (client.state === 'valid') terminal.warn(`would be locked out: ${who}`);
  else terminal.say(`gets no user, as a member needs none: ${who}`);
}

/** @throws WizardError `answer-refused` without a terminal, `cancelled` */
async function requireConsent({ terminal }: Context): Promise<void> {
  const hint = `${command('user add NAME --role ROLE')} gives a client access (API servers and backup jobs need the role root); ${command('bootstrap --yes')} enables auth`;
  if (!terminal.interactive) {
    const what = 'enabling auth on an adopted cluster needs confirmation; nothing was changed';
    throw new WizardError('answer-refused', what, { hint });
  }
  if (!(await confirmChange('Enable auth, and lock out every client without a user and a role?')))
    throw new WizardError('cancelled', 'cancelled: auth is still disabled', { hint });
}

async function prepareHttpClient(context: Context, name: string, isPrepared: boolean): Promise<void> {
  const { terminal, dir } = context;
  if (!isPrepared) await context.run(['cert', 'issue', 'proxy-client', `${name}-gateway`]);
  const password = terminal.path(join(dir, kitFiles(name).password));
  const folder = terminal.path(join(dir, issuedFolder('proxy-client')));
  terminal.say(
    `configure ${name} with the user ${name}, the password in ${password}, and ${name}-gateway in ${folder}`,
  );
}

/**
 * Lists the known clients, and requires confirmation, because the store can't tell which other clients it has. At a
 * terminal it asks for their roles first. Users are added to the plan only after the confirmation.
 * @returns the clients that should keep access with their own certificates
 * @throws WizardError `answer-refused` without a terminal and `--yes`, `cancelled`, `usage`
 */
export async function reviewLockout(
  context: Context,
  plan: Plan,
  store: EtcdClient,
  given: Options<'bootstrap'>,
): Promise<readonly ExistingClient[]> {
  const { terminal, signal } = context;
  const workspace = openWorkspace(context, plan);
  const clients = await findExistingClients(workspace, given.clients ?? []);
  const live = await readAccess(store, signal);
  const declared = toUsersAndRoles(plan.access);
  const hasKubernetes = await servesKubernetes(store, signal);

  const users = new Map<string, ClientUser>();
  const asks = terminal.interactive && given.yes !== true;
  for (const client of asks ? clients.filter(canGetUser) : []) {
    if (clientRoles(client, live, declared).length > 0) continue;
    const user = await askForUser(context, plan, client, hasKubernetes);
    if (user !== undefined) users.set(client.name, user);
  }
  const rolesOf = (client: ExistingClient): readonly string[] => {
    const user = users.get(client.name);
    return user === undefined ? clientRoles(client, live, declared) : [roleNameOf(user)];
  };
  const prepared = await findHttpClients(workspace, clients);
  const usesHttp = ({ name }: ExistingClient): boolean => users.get(name)?.usesHttp ?? prepared.has(name);

  terminal.say('with auth enabled, a client needs a user with the common name of its certificate, and a role');
  for (const client of clients) printProspect(context, client, rolesOf(client), usesHttp(client));
  terminal.say(`there may be other clients; to check their certificates: ${command('bootstrap --clients PATH…')}`);
  if (users.size + prepared.size === 0)
    terminal.warn(
      `a client of the HTTP API, such as Patroni or APISIX, is locked out unless it has a password and a certificate without a common name: ${command('user add NAME --role ROLE --password')} and ${command('cert issue proxy-client NAME-gateway')}`,
    );
  if (hasKubernetes)
    terminal.warn(
      'Kubernetes uses this store: the certificate in --etcd-certfile of every API server needs a user with the role root',
    );
  if (given.yes !== true) await requireConsent(context);

  await planClientUsers(workspace, [...users.values()]);
  for (const { name } of clients.filter(usesHttp)) await prepareHttpClient(context, name, prepared.has(name));
  return clients.filter((client) => canGetUser(client) && rolesOf(client).length > 0 && !usesHttp(client));
}
