// Reviews an adopted cluster's clients before auth is enabled: decides which get a user, and asks for confirmation.

import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { readAccess } from '../../../../access/live.ts';
import { toUsersAndRoles } from '../../../../access/users-and-roles.ts';
import { issuedFolder, kitFiles } from '../../../../dir/layout.ts';
import { servesKubernetes } from '../../../../members/client/client.ts';
import { openWorkspace } from '../../../../members/workspace.ts';
import { clientRoles } from '../../../../operations/adopt/clients.ts';
import {
  type AuthLockout,
  evidenceOfUse,
  findLockoutsToName,
  kubernetesClient,
} from '../../../../operations/adopt/lockout.ts';
import type { ReviewedClients } from '../../../../operations/apply/auth-review.ts';
import { AccessDecision } from '../../../../operations/users/decision.ts';
import {
  type ClientUser,
  type ExistingClient,
  findExistingClients,
  findHttpClients,
  planClientUsers,
  recordExistingClients,
  roleNameOf,
} from '../../../../operations/users/existing-clients.ts';
import { proposeRole } from '../../../../operations/users/own-role.ts';
import { readAccessState } from '../../../../operations/users/state.ts';
import { type Plan, rootUserAndRole } from '../../../../plan/plan.ts';
import { userNameRule } from '../../../../plan/rules.ts';
import { WizardError } from '../../../../util/errors/errors.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { quoteIfNeeded } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import { confirmChange } from '../../prompts/ask.ts';
import { askForClientRole, askWhetherHttp } from '../../prompts/role-choice.ts';

/** Whether the plan can have a user with this name. It has to be valid, and differ from every member's name. */
const canBeUser = ({ members }: Plan, name: string): boolean =>
  userNameRule(name) === undefined && !members.some((member) => member.name === name);

interface Situation {
  readonly clientCount: number;
  readonly hasKubernetes: boolean;
}

/**
 * Asks which role an existing client should get. Changes nothing.
 * @returns Undefined if the client should get no user.
 */
async function askForUser(
  context: Context,
  plan: Plan,
  client: ExistingClient,
  { clientCount, hasKubernetes }: Situation,
): Promise<ClientUser | undefined> {
  const { name } = client;
  const isMember = client.isPresented && evidenceOfUse(client, clientCount) === undefined;
  // If Kubernetes uses the store, any client other than a member may be the API server, which needs root.
  const chosen = await askForClientRole(plan, { ...client, isMember, needsRoot: hasKubernetes && !isMember });
  if (chosen === undefined) return undefined;
  const decision = new AccessDecision(await readAccessState(openWorkspace(context, plan), []));
  const role = typeof chosen === 'string' ? chosen : proposeRole(decision, name, [chosen]);
  const isPlanned = plan.access.users.some((user) => user.name === name);
  return { name, role, usesHttp: !isPlanned && (await askWhetherHttp(name)) };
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
  else
    terminal.warn(
      `would be locked out: ${who}${client.isPresented ? ', if a client uses it; a member presents it' : ''}`,
    );
}

/** Checks that each name in `--lock-out` is a known client that has no role. */
function requireLockable(names: readonly string[], withoutRole: readonly ExistingClient[]): void {
  const known = [...withoutRole.map(({ name }) => name), kubernetesClient];
  const wrong = names.find((name) => !known.includes(name));
  if (wrong !== undefined)
    throw usageError(
      `--lock-out ${quoteIfNeeded(wrong)}: this is not a known client without a role`,
      `choose from: ${known.map(quoteIfNeeded).join(', ')}`,
    );
}

/** Fails if there are any lockouts, with hints on how to keep the client's access or to proceed anyway. */
function refuseLockouts(plan: Plan, lockouts: readonly AuthLockout[], given: Options<'bootstrap'>): void {
  const [first] = lockouts;
  if (first === undefined) return;
  const who = lockouts.map(({ name, evidence }) => `${quoteIfNeeded(name)} (${evidence})`).join(' and ');
  const names = new Set([...(given.lockOut ?? []), ...lockouts.map(({ name }) => name)]);
  const clients = given.clients === undefined ? [] : ['--clients', ...given.clients];
  const user = first.name === kubernetesClient ? 'COMMON-NAME' : first.name;
  const role = names.has(kubernetesClient) ? rootUserAndRole : 'ROLE';
  throw new WizardError('answer-refused', `enabling auth would lock out ${who}`, {
    hint: [
      canBeUser(plan, first.name)
        ? { text: 'to keep its access', command: ['user', 'add', user, '--role', role] }
        : {
            text: 'no user can have that name, so give its clients a kit',
            command: ['user', 'add', 'NAME', '--role', role],
          },
      { text: 'to go ahead', command: ['bootstrap', '--yes', ...clients, '--lock-out', ...names] },
    ],
  });
}

/** Asks whether to enable auth. Fails if the user declines, or there is no terminal. */
async function requireConsent({ terminal }: Context): Promise<void> {
  const hint = `${command('user add NAME --role ROLE')} gives a client access (API servers and backup jobs need the role root); ${command('bootstrap --yes')} enables auth`;
  if (!terminal.interactive) {
    throw usageError('enabling auth on an adopted cluster needs confirmation; nothing was changed', hint);
  }
  if (!(await confirmChange('Enable auth, and lock out every client without a user and a role?')))
    throw new WizardError('cancelled', 'cancelled: auth is still disabled', { hint });
}

async function prepareHttpClient(context: Context, name: string, isPrepared: boolean): Promise<void> {
  const { terminal, dir } = context;
  if (!isPrepared) await context.run(['cert', 'issue', 'proxy-client', `${name}-gateway`, '--before-auth']);
  const password = terminal.path(join(dir, kitFiles(name).password));
  const folder = terminal.path(join(dir, issuedFolder('proxy-client')));
  terminal.say(
    `configure ${name} with the user ${name}, the password in ${password}, and ${name}-gateway in ${folder}`,
  );
}

/**
 * Lists the known clients and requires confirmation to enable auth, because the store can't report which other clients
 * it has. At a terminal, it first asks for the clients' roles. Users are added to the plan only after the confirmation.
 * @throws {@link WizardError} `answer-refused` if there is neither a terminal nor `--yes`, or if a client would be
 *   locked out without the user's decision.
 */
export async function reviewLockout(
  context: Context,
  plan: Plan,
  store: EtcdClient,
  given: Options<'bootstrap'>,
): Promise<ReviewedClients> {
  const { terminal, signal } = context;
  const workspace = openWorkspace(context, plan);
  const clients = await findExistingClients(workspace, given.clients ?? []);
  const live = await readAccess(store, signal);
  const declared = toUsersAndRoles(plan.access);
  const hasKubernetes = await servesKubernetes(store, signal);

  const valid = clients.filter(({ state }) => state === 'valid');
  const atRisk = valid.filter((client) => clientRoles(client, live, declared).length === 0);
  const { lockOut = [] } = given;
  requireLockable(lockOut, atRisk);

  const users = new Map<string, ClientUser>();
  const asks = terminal.interactive && given.yes !== true;
  const asked = atRisk.filter(({ name }) => asks && canBeUser(plan, name) && !lockOut.includes(name));
  for (const client of asked) {
    const user = await askForUser(context, plan, client, { clientCount: valid.length, hasKubernetes });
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
      `a client of the HTTP API, such as Patroni or APISIX, is locked out unless it has a password and a certificate without a common name: ${command('user add NAME --for http --role ROLE')} creates both`,
    );
  if (hasKubernetes)
    terminal.warn(
      'Kubernetes uses this store: the certificate in --etcd-certfile of every API server needs a user with the role root',
    );
  const prospects = valid.map((client) => ({ ...client, roles: rolesOf(client) }));
  const lockouts = findLockoutsToName(prospects, new Map([...live.users, ...declared.users]), hasKubernetes);
  const decided = [...lockOut, ...asked.map(({ name }) => name)];
  const undecided = lockouts.filter(({ name }) => !decided.includes(name));
  refuseLockouts(plan, undecided, given);
  if (given.yes !== true) await requireConsent(context);

  await recordExistingClients(workspace, clients);
  await planClientUsers(workspace, [...users.values()]);
  for (const { name } of clients.filter(usesHttp)) await prepareHttpClient(context, name, prepared.has(name));
  return {
    kept: prospects.filter((client) => client.roles.length > 0 && !usesHttp(client)),
    withoutRole: prospects.filter(({ roles }) => roles.length === 0),
  };
}
