// The clients that an adopted cluster had before Quorate, when auth is enabled. They keep their own files.

import type { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { type Certificate, listFolder, PkiError, pathExists, readCertificates, readClientFiles } from '#pki';
import { needsCaImport } from '../../artifacts/missing-ca.js';
import { recordFoundCertificates } from '../../certificates/ca-history.js';
import { memberTlsEndpoints } from '../../certificates/verify/endpoints.js';
import { readAdminTls } from '../../client/client.js';
import { tlsHandshake } from '../../client/handshake.js';
import { withGrants, withUser } from '../../plan/edit-text.js';
import type { Plan, Role } from '../../plan/plan.js';
import { type Probe, withNewConnection } from '../../probes/members.js';
import { trySignIn } from '../../probes/users.js';
import { type KnownClient, recordClients, recordedClients } from '../../workspace/adoption.js';
import { withDirLedger } from '../../workspace/authority.js';
import { issuedFolder } from '../../workspace/layout.js';
import { withLock } from '../../workspace/lock.js';
import { editPlan } from '../../workspace/plan-store.js';
import type { Workspace } from '../../workspace.js';
import { openWorkspace } from '../../workspace.js';
import { distinctClients, readClientCertificates } from '../adopt/clients.js';
import { applyPlanFiles } from '../plan-files.js';
import { withProposedRole } from './own-role.js';

export interface ExistingClient extends KnownClient {
  /** `member`: it is a member's certificate, which a client may use too. */
  readonly state: 'valid' | 'member' | 'expired' | 'revoked';
  /** Undefined if the file can't be read any more. */
  readonly notAfter: Date | undefined;
}

/** The common names of the certificates that members present at their client and peer ports. */
async function readServedNames({ plan, signal }: Workspace): Promise<ReadonlySet<string>> {
  const endpoints = memberTlsEndpoints(plan);
  const handshakes = await Promise.all(endpoints.map((endpoint) => tlsHandshake({ endpoint, signal })));
  return new Set(handshakes.flatMap(({ chain: [leaf] }) => commonNameOf(leaf) ?? []));
}

const commonNameOf = (leaf: X509Certificate | undefined): string | undefined =>
  /^CN=(.*)$/m.exec(leaf?.subject ?? '')?.[1];

/** The peer port of a single member often has no TLS, so its certificate is only known by its name or address. */
function looksLikeMember({ members }: Plan, { name, file }: KnownClient, certificate?: Certificate): boolean {
  if (/\b(peer|server)\b[^/]*$/.test(file) || members.some((member) => member.name === name)) return true;
  const hasAddress = certificate?.names.some(({ value }) => members.some(({ host }) => host === value));
  return hasAddress === true && certificate?.extendedUsages.includes('serverAuth') === true;
}

async function examineClient(
  workspace: Workspace,
  client: KnownClient,
  served: ReadonlySet<string>,
): Promise<ExistingClient> {
  const { plan, dir, now } = workspace;
  const [certificate] = await readCertificates(client.file).catch(() => []);
  const hasLedger = !(await needsCaImport(plan, dir));
  const entries = hasLedger
    ? await withDirLedger({ dir }, (ledger) => [...ledger.select({ now: now(), subject: client.name })])
    : [];
  const known = { ...client, notAfter: certificate?.notAfter };
  if (entries.length > 0 && entries.every(({ revocation }) => revocation)) return { ...known, state: 'revoked' };
  if (certificate !== undefined && certificate.notAfter <= now()) return { ...known, state: 'expired' };
  const isMember = served.has(client.name) || looksLikeMember(plan, client, certificate);
  return { ...known, state: isMember ? 'member' : 'valid' };
}

/** Those found at adoption, and those in `paths`, which are recorded. @throws WizardError `usage` */
export async function findExistingClients(
  workspace: Workspace,
  paths: readonly string[],
): Promise<readonly ExistingClient[]> {
  const { plan, dir, now } = workspace;
  const named = await readClientCertificates(paths, await readAdminTls(dir));
  const clients = distinctClients([...(await recordedClients(dir)), ...named]);
  if (named.length > 0) await recordClients(dir, clients);
  await recordFoundCertificates(plan, dir, now());
  const served = await readServedNames(workspace);
  const examined: ExistingClient[] = [];
  for (const client of clients) examined.push(await examineClient(workspace, client, served));
  return examined;
}

/** The clients that have a certificate for the HTTP gateway, from an earlier `bootstrap` or by its hint. */
export async function findHttpClients(
  { dir }: Workspace,
  clients: readonly KnownClient[],
): Promise<ReadonlySet<string>> {
  const issued = await listFolder(join(dir, issuedFolder('proxy-client')));
  return new Set(clients.map(({ name }) => name).filter((name) => issued.includes(`${name}-gateway.crt`)));
}

/** The user that an existing client is to get. */
export interface ClientUser {
  readonly name: string;
  /** An existing role, or a new one. */
  readonly role: string | Role;
  /** The HTTP gateway identifies clients by password only. */
  readonly usesHttp: boolean;
}

export const roleNameOf = ({ role }: ClientUser): string => (typeof role === 'string' ? role : role.name);

function withClientUser(before: string, plan: Plan, user: ClientUser): string {
  const { name, role, usesHttp } = user;
  const text = withProposedRole(before, plan, typeof role === 'string' ? undefined : role);
  const roles = [roleNameOf(user)];
  if (plan.access.users.some((each) => each.name === name)) return withGrants(text, { name, roles });
  return withUser(text, usesHttp ? { name, roles, password: true } : { name, roles, key: 'existing' });
}

/** Adds the users to the plan. Only a client of the HTTP gateway gets a kit, for its password. */
export async function planClientUsers(workspace: Workspace, users: readonly ClientUser[]): Promise<void> {
  const { dir, signal } = workspace;
  await withLock(dir, { signal }, async () => {
    for (const user of users) {
      const plan = await editPlan(dir, (text, before) => withClientUser(text, before, user));
      await applyPlanFiles(openWorkspace(workspace, plan), { users: [user.name] });
    }
  });
}

/** `app.key` beside `app.crt` is openssl's custom, and `app-key.pem` beside `app.pem` cfssl's. */
async function readClientCredentials(certificate: string) {
  const stem = certificate.replace(/(-cert)?\.\w+$/, '');
  for (const key of [`${stem}.key`, `${stem}-key.pem`, `${stem}.key.pem`])
    if (await pathExists(key)) return readClientFiles({ certificate, key });
  throw new PkiError('file-missing', 'its key is not beside its certificate');
}

/** Signs in with the client's own certificate and key, over gRPC. */
export const existingClientProbe = ({ name, file }: KnownClient): Probe => ({
  statement: { claim: 'client-keeps-access', subject: name },
  async run(at) {
    const tls = { ...at.tls, ...(await readClientCredentials(file)) };
    const hint = [{ text: 'to give it a kit', command: ['user', 'add', name, '--role', 'ROLE'] }];
    return withNewConnection(at.member, tls, (client) => trySignIn(client, at, { name, what: file, hint }));
  },
});
