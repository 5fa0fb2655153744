import { join } from 'node:path';
import type { EtcdClient } from '#cluster';
import { type LedgerEntry, readText } from '#pki';
import { readAccess } from '../../../access/live.js';
import { toUsersAndRoles } from '../../../access/users-and-roles.js';
import { needsCaImport } from '../../../artifacts/missing-ca.js';
import { recordFoundCertificates } from '../../../certificates/earlier.js';
import { WizardError } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { clientRoles, distinctClients, readClientCertificates } from '../../../operations/adopt/clients.js';
import { addUsers, createPlanEditOptions } from '../../../operations/users/add.js';
import { proposeRole } from '../../../operations/users/own-role.js';
import { type Plan, usersOf } from '../../../plan/plan.js';
import { userNameRule } from '../../../plan/rules.js';
import { servesKubernetes, withRootClient } from '../../../store/client.js';
import { quoteIfNeeded } from '../../../text/shown.js';
import { adminFiles } from '../../../workspace/admin-files.js';
import { isAdopted, type KnownClient, recordClients, recordedClients } from '../../../workspace/adoption.js';
import { withDirLedger } from '../../../workspace/authority.js';
import { kitFolder } from '../../../workspace/layout.js';
import { confirmChange } from '../../questions/ask.js';
import { askForClientRole, type NewRoleChoice } from '../../questions/role-choice.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';
import { readPlan } from '../plan-file.js';

/** Those found at adoption, and those of `--clients`, which are recorded. */
async function knownClients(
  context: Context,
  plan: Plan,
  given: Options<'bootstrap'>,
): Promise<readonly KnownClient[]> {
  const { dir } = context;
  const named = await readClientCertificates(
    given.clients ?? [],
    await readText(join(dir, (await adminFiles(dir)).ca)),
  );
  const clients = distinctClients([...(await recordedClients(dir)), ...named]);
  if (named.length > 0) await recordClients(dir, clients);
  await recordFoundCertificates(plan, dir, context.now());
  return clients;
}

const ledgerEntriesOf = (context: Context, { name }: KnownClient): Promise<LedgerEntry[]> =>
  withDirLedger(context, (ledger) => [...ledger.select({ now: context.now(), subject: name })]);

const areRevoked = (entries: readonly LedgerEntry[]): boolean =>
  entries.length > 0 && entries.every(({ revocation }) => revocation !== undefined);

function isOfMember(entries: readonly LedgerEntry[]): boolean {
  const found = entries.filter(({ foundAt }) => foundAt !== undefined);
  return found.length > 0 && found.every(({ profile }) => profile === 'server');
}

async function giveRole(context: Context, name: string, chosen: string | NewRoleChoice): Promise<void> {
  const plan = await readPlan(context);
  const newRole = typeof chosen === 'string' ? undefined : await proposeRole(context, plan, name, [chosen]);
  const role = newRole?.name ?? String(chosen);
  if (!usersOf(plan).some((user) => user.name === name)) {
    await addUsers(createPlanEditOptions(context), [{ name, roles: [role], password: false }], newRole);
    context.say(`added the user ${name}: its certificate keeps working, and a new kit is in ${kitFolder(name)}`);
    return;
  }
  if (typeof chosen !== 'string') await context.run(['role', 'add', role, `--${chosen.access}=${chosen.prefix}`]);
  await context.run(['user', 'grant', name, role]);
}

/** Asks for a role for each known client that enabling auth would lock out, and adds those users. */
export async function offerClientUsers(context: Context, plan: Plan, given: Options<'bootstrap'>): Promise<void> {
  const { dir, signal } = context;
  if (!(await isAdopted(dir)) || (await needsCaImport(plan, dir))) return;
  const live = await withRootClient(plan, dir, async (client) =>
    (await client.auth.status({ signal })).enabled ? undefined : readAccess(client, signal),
  );
  if (live === undefined) return;
  const declared = toUsersAndRoles(plan.access);
  for (const client of await knownClients(context, plan, given)) {
    const entries = await ledgerEntriesOf(context, client);
    const hasRole = clientRoles(client, live, declared).length > 0;
    if (hasRole || areRevoked(entries) || userNameRule(client.name) !== undefined) continue;
    const chosen = await askForClientRole(await readPlan(context), { ...client, isMember: isOfMember(entries) });
    if (chosen !== undefined) await giveRole(context, client.name, chosen);
  }
}

/**
 * Before auth is enabled on an adopted cluster: lists its known clients, and requires confirmation, because the store can't tell
 * which other clients it has.
 * @throws WizardError `answer-refused` without a terminal and `--yes`, `cancelled`, `usage`
 */
export async function confirmLockout(
  context: Context,
  plan: Plan,
  client: EtcdClient,
  given: Options<'bootstrap'>,
): Promise<void> {
  const { terminal, signal } = context;
  const clients = await knownClients(context, plan, given);
  const [live, declared] = [await readAccess(client, signal), toUsersAndRoles(plan.access)];
  terminal.say('with auth enabled, a client needs a user with the common name of its certificate, and a role');
  const hasLedger = !(await needsCaImport(plan, context.dir));
  for (const each of clients) {
    const entries = hasLedger ? await ledgerEntriesOf(context, each) : [];
    const roles = clientRoles(each, live, declared).map(quoteIfNeeded);
    const who = `${quoteIfNeeded(each.name) || '(no common name)'} (${quoteIfNeeded(each.file)})`;
    if (roles.length > 0) terminal.say(`keeps access: ${who}, as ${roles.join(', ')}`);
    else if (areRevoked(entries)) terminal.say(`is revoked, and gets no access: ${who}`);
    else if (isOfMember(entries))
      terminal.warn(`would be locked out: ${who}, if a client uses it; members need no user`);
    else terminal.warn(`would be locked out: ${who}`);
  }
  terminal.say(`there may be other clients; to check their certificates: ${command('bootstrap --clients PATH…')}`);
  if (await servesKubernetes(client, signal))
    terminal.warn(
      'Kubernetes uses this store: the certificate in --etcd-certfile of every API server needs a user with the role root',
    );
  if (given.yes === true) return;
  const hint = `${command('user add NAME --role ROLE')} gives a client access (API servers and backup jobs need the role root); ${command('bootstrap --yes')} enables auth`;
  if (!terminal.interactive)
    throw new WizardError(
      'answer-refused',
      'enabling auth on an adopted cluster needs confirmation; nothing was changed',
      { hint },
    );
  if (!(await confirmChange('Enable auth, and lock out every client without a user and a role?')))
    throw new WizardError('cancelled', 'cancelled: auth is still disabled', { hint });
}
