import { join } from 'node:path';
import { ClusterError, type EtcdClient } from '#cluster';
import { authorityFiles, pathExists, readExistingKeyPair } from '#pki';
import { withDirLedger } from '../dir/authority.ts';
import { kitFiles, pkiFolder } from '../dir/layout.ts';
import { connectAs, readAdminTls } from '../members/client/client.ts';
import type { Workspace } from '../members/workspace.ts';
import { type Member, rootUserAndRole, type User } from '../plan/plan.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { quoteIfNeeded } from '../util/format.ts';
import type { AccessFacts } from './desired/facts.ts';
import { observeAccess } from './dir-site.ts';
import { formatPermissions } from './format-keys.ts';
import { type AccessPreview, formatRole, previewAccess } from './preview.ts';
import { noCertificate, tryAs } from './probes/admission.ts';
import { isDenial, probeTimeoutMs } from './probes/members.ts';
import { testDeniedRead } from './try-kit.ts';
import { effectiveUserPermissions, type UsersAndRoles } from './users-and-roles.ts';

/** Output lines about a cluster whose access was verified. */
export interface AccessCheck {
  /** What was seen to work as planned. */
  readonly verified: readonly string[];
  /** What is more open than the plan says, or could not be tested. */
  readonly notes: readonly string[];
}

/**
 * Verifies that access control works. It reads the users and roles back, and sends two kinds of request that must be
 * rejected: one without a certificate, and one without permission.
 * @throws {@link WizardError} `unverified` if a check fails.
 */
export async function verifyAccess(client: EtcdClient, workspace: Workspace): Promise<AccessCheck> {
  const [facts, { enabled }] = await Promise.all([
    observeAccess(client, workspace),
    client.auth.status({ signal: workspace.signal }),
  ]);
  if (!enabled)
    throw unverified('auth is disabled again', `${command('bootstrap')} enables it; was it disabled by someone else?`);
  const preview = previewAccess(facts);
  const strangers = preview.unowned;
  const { lacking, beyond } = findDeviations(facts, preview);
  if (lacking.length > 0)
    throw unverified(
      `the store is missing permissions that the plan grants to ${lacking.join(', ')}`,
      `${command('access plan')} shows it`,
    );
  const anonymous = await tryWithoutCertificate(workspace);
  const tried = await checkWithoutPermission(facts.store, workspace);
  const notes = describeOpenMembers(anonymous);
  if (beyond.length > 0)
    notes.push(
      `the store grants more than the plan to ${beyond.join(', ')}: ${command('access plan')} shows it, ${command('access apply')} revokes it`,
    );
  if (strangers.length > 0)
    notes.push(
      `the store has users that are not in the plan: ${strangers.map(quoteIfNeeded).join(', ')}; ${command('access apply --prune')} removes them`,
    );
  return { verified: describeRejections(anonymous, tried), notes };
}

/**
 * Names the roles and users that have less in the store than in the plan, and those that have more. It ignores the
 * portal's users, because they are reconciled in a later step.
 */
function findDeviations({ plan }: AccessFacts, { roles, users }: AccessPreview) {
  const entries = [
    ...roles.map(({ name, before, gained, lost }) => ({
      subject: `role ${quoteIfNeeded(name)}`,
      isLacking: before === undefined || formatPermissions(gained).length > 0,
      surplus: formatPermissions(lost),
    })),
    ...users
      .filter(({ name }) => plan?.users.has(name))
      .map(({ name, before, gained, lost }) => ({
        subject: `user ${quoteIfNeeded(name)}`,
        isLacking: before === undefined || gained.length > 0,
        surplus: lost.map(formatRole),
      })),
  ];
  return {
    lacking: entries.flatMap(({ subject, isLacking }) => (isLacking ? subject : [])),
    beyond: entries.flatMap(({ subject, surplus }) => (surplus.length > 0 ? `${subject} (${surplus.join(', ')})` : [])),
  };
}

const unverified = (what: string, hint: string): WizardError => new WizardError('unverified', what, { hint });

/** The names of the members, grouped by how they treat a client that has no certificate. */
interface AnonymousAccess {
  readonly rejected: readonly string[];
  /** The members that let such a client connect, so that it could sign in with a password. */
  readonly admitted: readonly string[];
  readonly unknown: readonly string[];
}

/**
 * Tries to read a key without a client certificate at every member.
 * @throws {@link WizardError} `unverified` if a member allows the read.
 */
async function tryWithoutCertificate({ plan, dir, signal }: Workspace): Promise<AnonymousAccess> {
  const tls = await readAdminTls(dir);
  const call = { signal, timeoutMs: probeTimeoutMs };
  const tryMember = async (member: Member): Promise<keyof AnonymousAccess> => {
    try {
      // The read is linearizable, because a follower may not have applied the enabling of auth yet.
      const admission = await tryAs({ member, tls, call }, noCertificate, (client) => client.get('quorate', call));
      if (admission === 'rejected') return 'rejected';
    } catch (error) {
      if (signal.aborted || !(error instanceof ClusterError)) throw error;
      return isDenial(error) ? 'admitted' : 'unknown';
    }
    const hint = `${command('doctor')} shows the setting that allows it`;
    throw unverified(`a request without a certificate was answered by ${member.name}`, hint);
  };
  const results = await Promise.all(plan.members.map(tryMember));
  const namesWith = (result: keyof AnonymousAccess): string[] =>
    plan.members.filter((_, position) => results[position] === result).map(({ name }) => name);
  return { rejected: namesWith('rejected'), admitted: namesWith('admitted'), unknown: namesWith('unknown') };
}

const claim = 'requests without a certificate are rejected';

/**
 * Returns output lines that say which rejections were verified, and at which members.
 * @param deniedUser - The user whose unauthorized request was rejected, if one was tried.
 */
function describeRejections(
  { rejected, admitted, unknown }: AnonymousAccess,
  deniedUser: string | undefined,
): string[] {
  const unauthorized = deniedUser && `unauthorized requests by ${quoteIfNeeded(deniedUser)}`;
  if (admitted.length + unknown.length === 0)
    return [`verified: ${claim}${unauthorized ? `, as are ${unauthorized}` : ''}`];
  const lines: string[] = [];
  if (unauthorized) lines.push(`verified: ${unauthorized} are rejected`);
  if (rejected.length > 0) lines.push(`verified at ${rejected.join(', ')}: ${claim}`);
  return lines;
}

/** Returns output lines about the members that accept clients without a certificate, or could not be tested. */
function describeOpenMembers({ admitted, unknown }: AnonymousAccess): string[] {
  const lines: string[] = [];
  if (unknown.length > 0)
    lines.push(`not verified at ${unknown.join(', ')} that ${claim}: ${command('status')} shows why`);
  if (admitted.length > 0)
    lines.push(`clients need no certificate at ${admitted.join(', ')}: only passwords protect the keys`);
  return lines;
}

async function userToTry({ plan, dir }: Workspace): Promise<User | undefined> {
  const hasLedger = await pathExists(join(dir, pkiFolder, authorityFiles.certificate));
  for (const user of plan.access.users.filter(
    ({ roles, key }) => !roles.includes(rootUserAndRole) && key === undefined,
  )) {
    const files = kitFiles(user.name);
    const paths = { certificate: join(dir, files.certificate), key: join(dir, files.key) };
    const kit = await readExistingKeyPair(paths).catch(() => undefined);
    if (kit?.certificate === undefined || kit.key !== 'matches') continue;
    const { serial, notAfter } = kit.certificate;
    const isRevoked =
      hasLedger && (await withDirLedger({ dir }, (ledger) => ledger.revocationOf(serial))) !== undefined;
    if (!isRevoked && notAfter > new Date()) return user;
  }
  return undefined;
}

/**
 * Checks that the store rejects a user's read of a key outside their permissions.
 * @returns The name of that user. Undefined if no user with limited permissions has a valid certificate and key in DIR.
 */
async function checkWithoutPermission(store: UsersAndRoles, workspace: Workspace): Promise<string | undefined> {
  const { plan, dirState, signal } = workspace;
  const user = await userToTry(workspace);
  if (user === undefined) return undefined;
  await using client = await connectAs(user.name, plan, dirState);
  // Use the permissions in the store rather than the plan. The store may grant more, which the caller reports.
  const { outcome, said } = await testDeniedRead(client, effectiveUserPermissions(store, user.name), signal);
  if (outcome === 'failed') throw unverified(`as ${user.name}: ${said}`, `${command('doctor')} looks for the reason`);
  return outcome === 'ok' ? user.name : undefined;
}
