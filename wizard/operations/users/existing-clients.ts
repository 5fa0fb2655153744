// Handles the clients that an adopted cluster had before Quorate, for when auth is enabled. They keep their own
// certificates and keys.

import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { listFolder, PkiError, pathExists, readCertificates, readClientFiles, stateOf } from '#pki';
import { checkGatewayUsers, checkNamelessCertificate } from '../../access/probes/gateway-user.ts';
import { type Probe, tryRead } from '../../access/probes/members.ts';
import { tryCertificateSignIn } from '../../access/probes/users.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { recordFoundCertificates } from '../../certificates/ca-history.ts';
import { type KnownClient, recordClients, recordedClients } from '../../dir/adoption.ts';
import { withDirLedger } from '../../dir/authority.ts';
import { issuedFolder } from '../../dir/layout.ts';
import { connectToMembers, readAdminTls } from '../../members/client/client.ts';
import type { Workspace } from '../../members/workspace.ts';
import { withGrants, withRole, withUser } from '../../plan/edit-text.ts';
import type { Plan, Role } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { distinctClients, readClientCertificates } from '../adopt/clients.ts';
import { type ObservedPort, observePorts } from '../adopt/presented.ts';
import { changePlan } from '../change-plan.ts';

export interface ExistingClient extends KnownClient {
  readonly state: 'valid' | 'expired' | 'revoked';
  /**
   * Whether members present every known certificate with this client's name. A client may still use the same
   * certificate.
   */
  readonly isPresented: boolean;
  /** When the certificate expires. Undefined if its file can no longer be read. */
  readonly notAfter: Date | undefined;
}

async function examineClient(
  workspace: Workspace,
  client: KnownClient,
  ports: readonly ObservedPort[],
): Promise<ExistingClient> {
  const { plan, dir, dirState, now } = workspace;
  const [certificate] = await readCertificates(client.file).catch(() => []);
  const hasLedger = !(await needsCaImport(plan, dirState));
  const entries = hasLedger
    ? await withDirLedger({ dir }, (ledger) => [...ledger.select({ now: now(), subject: client.name })])
    : [];
  const valid = entries.filter((entry) => stateOf(entry, now()) === 'issued');
  const isPresented =
    certificate !== undefined &&
    [certificate, ...valid].every(({ fingerprint }) => ports.some((port) => port.fingerprint === fingerprint));
  const known = { ...client, isPresented, notAfter: certificate?.notAfter };
  const isInLedger = entries.some(({ serial }) => certificate === undefined || serial === certificate.serial);
  const isRevoked = isInLedger && entries.every(({ revocation }) => revocation);
  if (isRevoked) return { ...known, state: 'revoked' };
  if (certificate !== undefined && certificate.notAfter <= now()) return { ...known, state: 'expired' };
  return { ...known, state: 'valid' };
}

/** Lists the clients found at adoption and the clients in `paths`, without changing anything. */
export async function findExistingClients(
  workspace: Workspace,
  paths: readonly string[],
): Promise<readonly ExistingClient[]> {
  const { plan, dir, dirState, signal } = workspace;
  const named = await readClientCertificates(paths, await readAdminTls(dir));
  const clients = distinctClients([...(await recordedClients(dirState)), ...named]);
  const ports = await observePorts(plan, signal);
  const examined: ExistingClient[] = [];
  for (const client of clients) examined.push(await examineClient(workspace, client, ports));
  return examined;
}

/** Records the clients in DIR for later commands, and adds their certificates to the ledger. */
export async function recordExistingClients(
  { plan, dirState, now }: Workspace,
  clients: readonly KnownClient[],
): Promise<void> {
  const found = clients.map(({ name, file }) => ({ name, file }));
  await recordClients(dirState, distinctClients([...(await recordedClients(dirState)), ...found]));
  await recordFoundCertificates(plan, dirState, now());
}

/**
 * Returns the clients that have a certificate for the HTTP gateway, issued by an earlier `bootstrap` or by following
 * its hint.
 */
export async function findHttpClients(
  { dir }: Workspace,
  clients: readonly KnownClient[],
): Promise<ReadonlySet<string>> {
  const issued = await listFolder(join(dir, issuedFolder('proxy-client')));
  return new Set(clients.map(({ name }) => name).filter((name) => issued.includes(`${name}-gateway.crt`)));
}

/** The user to create for an existing client. */
export interface ClientUser {
  readonly name: string;
  /** The name of an existing role, or the definition of a new role. */
  readonly role: string | Role;
  /** Whether the client uses the HTTP gateway, which identifies clients only by password. */
  readonly usesHttp: boolean;
}

export const roleNameOf = ({ role }: ClientUser): string => (typeof role === 'string' ? role : role.name);

function withClientUser(before: string, plan: Plan, user: ClientUser): string {
  const { name, role, usesHttp } = user;
  const isNew = typeof role !== 'string' && plan.access.roles.every((each) => each.name !== role.name);
  const text = isNew ? withRole(before, role) : before;
  const roles = [roleNameOf(user)];
  if (plan.access.users.some((each) => each.name === name)) return withGrants(text, { name, roles });
  return withUser(text, usesHttp ? { name, roles, password: true } : { name, roles, key: 'existing' });
}

/** Adds the users to the plan. Only a client of the HTTP gateway gets a kit, for its password. */
export async function planClientUsers(workspace: Workspace, users: readonly ClientUser[]): Promise<void> {
  if (users.length === 0) return;
  const names = users.map(({ name }) => name);
  await changePlan(workspace, {
    edit: (original, plan) => users.reduce((text, user) => withClientUser(text, plan, user), original),
    scope: { users: names },
    async prepare(next) {
      await checkGatewayUsers(next, names);
      if (users.some(({ usesHttp }) => usesHttp)) await checkNamelessCertificate(next);
    },
  });
}

/**
 * Reads a client's certificate and key. Unless the key's path is known, it tries the usual names: openssl's `app.key`
 * beside `app.crt`, and cfssl's `app-key.pem` beside `app.pem`.
 */
async function readClientCredentials({ file: certificate, key: given }: KnownClient) {
  if (given !== undefined) return readClientFiles({ certificate, key: given });
  const stem = certificate.replace(/(-cert)?\.\w+$/, '');
  for (const key of [`${stem}.key`, `${stem}-key.pem`, `${stem}.key.pem`])
    if (await pathExists(key)) return readClientFiles({ certificate, key });
  throw new PkiError('file-missing', 'its key is not beside its certificate');
}

/** Signs in with the client's own certificate and key, over gRPC. */
export const existingClientProbe = (known: KnownClient): Probe => ({
  statement: { claim: 'client-keeps-access', subject: known.name },
  async run(at) {
    const { name, file } = known;
    const tls = { ...at.tls, ...(await readClientCredentials(known)) };
    const hint = [{ text: 'to give it a kit', command: ['user', 'add', name, '--role', 'ROLE'] }];
    return tryCertificateSignIn(at, tls, { name, what: file, hint });
  },
});

const readTimeoutMs = 5_000;

type ReadResult = 'allowed' | 'denied' | 'unknown';

async function tryClientRead({ plan, dir, signal }: Workspace, known: KnownClient): Promise<ReadResult> {
  try {
    const tls = { ...(await readAdminTls(dir)), ...(await readClientCredentials(known)) };
    const client = await connectToMembers(plan.members, tls);
    const read = await tryRead(client, { signal, timeoutMs: readTimeoutMs }).finally(() => client.close());
    return read === 'allowed' ? 'allowed' : 'denied';
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError || error instanceof PkiError)) throw error;
    return 'unknown';
  }
}

/** Tries a read with each client's own certificate and key, and returns the clients with the `wanted` result. */
export async function selectByRead(
  workspace: Workspace,
  clients: readonly KnownClient[],
  wanted: 'allowed' | 'denied',
): Promise<readonly KnownClient[]> {
  const results = await mapConcurrent(clients, (client) => tryClientRead(workspace, client));
  return clients.filter((_, at) => results[at] === wanted);
}
