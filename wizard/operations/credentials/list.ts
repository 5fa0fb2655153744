// Lists everything that a user can authenticate with or obtain a certificate with.

import { isAccepted } from '../../access/probes/revocations.ts';
import { membersOf, type Verification } from '../../access/probes/verification.ts';
import { isPending } from '../../access/records/decisions.ts';
import { certificateDeviceId, type Device } from '../../access/records/devices.ts';
import type { InvitationWithId } from '../../access/records/invitations.ts';
import { isFromAccessRequest } from '../../access/records/people.ts';
import { readRoster } from '../../access/records/roster.ts';
import type { PortalView } from '../../access/records/synchronize.ts';
import { findOpenConnections, type OpenConnections } from '../../access/restarts/open-connections.ts';
import { needsCaImport } from '../../artifacts/missing-ca.ts';
import { withDirLedgers } from '../../dir/authority.ts';
import type { DirState } from '../../dir/dir-state.ts';
import type { Workspace } from '../../members/workspace.ts';
import { certificateOwner } from '../../plan/gateway-certificate.ts';
import { findUser, type Plan, usersOf } from '../../plan/plan.ts';
import { formatTimestamp, quoteIfNeeded } from '../../util/format.ts';
import { validUserCertificates } from './certificates.ts';
import { observeStore } from './observe.ts';

export type Credential =
  | OpenConnections
  | AcceptedCertificate
  | ({ readonly user: string } & (
      | { readonly kind: 'certificate'; readonly serial: string; readonly validUntil: string }
      /** A key whose certificate the portal renews. */
      | ({ readonly kind: 'device' } & Pick<Device, 'id' | 'name' | 'state' | 'renewed'>)
      | { readonly kind: 'invitation'; readonly validUntil: string }
      | { readonly kind: 'request'; readonly role: string }
      | { readonly kind: 'password' | 'sign-in' | 'job-token' }
    ));

/** A revoked certificate that gives access at these members. */
export interface AcceptedCertificate {
  readonly kind: 'revoked-certificate';
  readonly user: string;
  readonly serial: string;
  readonly members: readonly string[];
}

export function acceptedCertificates(verifications: readonly Verification[]): readonly AcceptedCertificate[] {
  const working = verifications.filter((each) => each.outcome === 'refuted' && isAccepted(each));
  const users = new Map(working.map(({ serial = '', subject }) => [serial, subject]));
  return [...users].map(([serial, user]) => ({
    kind: 'revoked-certificate',
    user,
    serial,
    members: membersOf(working.filter((each) => each.serial === serial)),
  }));
}

export const isOpenConnection = (credential: Credential): credential is OpenConnections =>
  credential.kind === 'connections' || credential.kind === 'watches';

/** Lists the users' valid certificates and their devices. A device's certificates are not listed separately. */
async function listCertificates(
  workspace: Workspace,
  names: readonly string[],
  { issued, devices }: PortalView,
): Promise<Credential[]> {
  const { plan, dir, dirState, now } = workspace;
  if (await needsCaImport(plan, dirState)) return [];
  const active = devices.filter(({ user, state }) => names.includes(user) && ['valid', 'expired'].includes(state));
  const ids = new Set(active.map(({ id }) => id));
  const ofDevices = new Set(issued.filter((each) => ids.has(certificateDeviceId(each))).map(({ serial }) => serial));
  // During a rotation, a certificate may be in several ledgers.
  const entries = await withDirLedgers({ dir }, (ledgers) =>
    ledgers.flatMap((ledger) => names.flatMap((name) => validUserCertificates(ledger, { name, plan }, now()))),
  );
  return [
    ...[...new Map(entries.map((entry) => [entry.serial, entry])).values()]
      .filter(({ serial }) => !ofDevices.has(serial))
      .map(
        (entry): Credential => ({
          kind: 'certificate',
          user: certificateOwner(entry),
          serial: entry.serial,
          validUntil: entry.notAfter,
        }),
      ),
    ...active.map(
      ({ user, id, name, state, renewed }): Credential => ({ kind: 'device', user, id, name, state, renewed }),
    ),
  ];
}

/**
 * Returns the users to whom Quorate has given a password. Former users are included, because a password works as long
 * as the store has the user. The store does not reveal whether other users have a password.
 */
export async function namesWithPassword(plan: Plan, dirState: DirState, now: Date): Promise<ReadonlySet<string>> {
  const { users, removed } = await readRoster(plan, dirState, now);
  const latest = new Map([...removed, ...users, ...usersOf(plan)].map(({ name, password }) => [name, password]));
  return new Set([...latest].flatMap(([name, password]) => (password ? name : [])));
}

async function listPasswords(workspace: Workspace, names: readonly string[]): Promise<Credential[]> {
  const { plan } = workspace;
  const given = await namesWithPassword(plan, workspace.dirState, workspace.now());
  const users = names.filter((name) => given.has(name));
  if (users.length === 0) return [];
  const observed = await observeStore(workspace, { users, roles: [] });
  return users
    .filter((user) => 'unknown' in observed || (observed.store.users.has(user) && !observed.records?.has(user)))
    .map((user) => ({ kind: 'password', user }));
}

const fromInvitation = ({ name: user, state, request, ends }: InvitationWithId): Credential =>
  request !== undefined && state === 'waiting'
    ? { kind: 'request', user, role: request.role }
    : { kind: 'invitation', user, validUntil: ends };

/** Lists the ways in which a user can get a certificate or a role from the portal. */
function listEnrolments(plan: Plan, user: string, { store, history }: PortalView, now: Date): Credential[] {
  const { signIn, jobs = [] } = plan.portal ?? {};
  const isPlanned = findUser(plan, user) !== undefined;
  const record = store?.people.find(({ name }) => name === user);
  // Removing a user does not disable their account at the OIDC provider.
  const hasAccount =
    record === undefined
      ? !isPlanned && history.some((event) => event.user === user && event.source === 'sign-in')
      : !isFromAccessRequest(record);
  const canSignIn = hasAccount && signIn !== undefined && !signIn.blocked?.includes(user);
  return [
    ...(canSignIn ? [{ kind: 'sign-in', user } as const] : []),
    ...(isPlanned && jobs.some((job) => job.user === user) ? [{ kind: 'job-token', user } as const] : []),
    ...(store?.invitations ?? []).filter((each) => each.name === user && isPending(each, now)).map(fromInvitation),
  ];
}

/** Lists the credentials of the named users, without changing anything. */
export async function listCredentials(
  workspace: Workspace,
  names: readonly string[],
  view: PortalView,
): Promise<readonly Credential[]> {
  const { plan } = workspace;
  if (names.length === 0) return [];
  return [
    ...(await listCertificates(workspace, names, view)),
    ...(await listPasswords(workspace, names)),
    ...names.flatMap((name) => listEnrolments(plan, name, view, workspace.now())),
    ...(await findOpenConnections(workspace, names)),
  ];
}

export function describeCredential(credential: Credential): string {
  switch (credential.kind) {
    case 'certificate':
      return `certificate ${credential.serial}: valid, expires ${credential.validUntil}`;
    case 'revoked-certificate':
      return `certificate ${credential.serial}: revoked, but still accepted at ${credential.members.join(', ')}`;
    case 'device':
      return `device ${quoteIfNeeded(credential.name ?? 'unnamed')} (${credential.id.slice(0, 8)}): ${credential.state}, renewed ${credential.renewed}`;
    case 'password':
      return 'password';
    case 'sign-in':
      return 'single sign-on';
    case 'job-token':
      return 'tokens of a CI job in portal.jobs';
    case 'invitation':
      return `invitation, expires ${formatTimestamp(credential.validUntil)} UTC`;
    case 'request':
      return `waiting request for the role ${quoteIfNeeded(credential.role)}`;
    case 'connections':
    case 'watches':
      return `${credential.kind} from before a revocation, if any are open on ${credential.members.join(', ')}`;
  }
}
