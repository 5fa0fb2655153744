import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError, type EtcdClient } from '#cluster';
import { authorityFiles, pathExists, readCertificates } from '#pki';
import { connectAs, connectToMembers } from '../client/client.js';
import { WizardError } from '../errors/errors.js';
import { command } from '../errors/hints.js';
import { type Plan, rootUserAndRole, type User } from '../plan/plan.js';
import { quoteIfNeeded } from '../util/format.js';
import { adminFiles } from '../workspace/admin-files.js';
import { withDirLedger } from '../workspace/authority.js';
import { kitFiles, pkiFolder } from '../workspace/layout.js';
import { observeAccess } from './dir-site.js';
import { planAccess } from './plan-access.js';
import { testDeniedRead } from './try-kit.js';
import { effectiveUserPermissions, type UsersAndRoles } from './users-and-roles.js';

const patienceMs = 5_000;

/**
 * Verifies that access control works: reads users and roles back, and makes two requests that must be rejected.
 * @returns output lines
 * @throws WizardError `unverified`
 */
export async function verifyAccess(
  client: EtcdClient,
  plan: Plan,
  dir: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const [facts, { enabled }] = await Promise.all([
    observeAccess(client, plan, dir, signal),
    client.auth.status({ signal }),
  ]);
  if (!enabled)
    throw unverified('auth is disabled again', `${command('bootstrap')} enables it; was it disabled by someone else?`);
  const { changes: all, unowned: strangers } = planAccess(facts);
  // Users of the portal are reconciled next.
  const changes = all.filter(({ kind, name }) => kind === 'role' || facts.plan?.users.has(name));
  const differing = (sign: '+' | '-') =>
    changes.filter(({ action, diff }) => action === 'change' && diff.some((line) => line.startsWith(sign)));
  const lacking = [...changes.filter(({ action }) => action === 'create'), ...differing('+')];
  if (lacking.length > 0) {
    const names = lacking.map(({ kind, name }) => `${kind} ${quoteIfNeeded(name)}`).join(', ');
    throw unverified(
      `the store is missing permissions that the plan grants to ${names}`,
      `${command('access plan')} shows it`,
    );
  }
  await checkWithoutCertificate(plan, dir, signal);
  // An unreachable cluster must not count as a rejection.
  await client.auth.status({ signal });
  const tried = await checkWithoutPermission(facts.store, plan, dir, signal);
  const beyond = differing('-').map(({ kind, name, diff }) => {
    const extra = diff.flatMap((line) => (line.startsWith('-') ? line.slice(1).trim() : []));
    return `${kind} ${quoteIfNeeded(name)} (${extra.join(', ')})`;
  });
  return [
    `verified: requests without a certificate are rejected${tried === undefined ? '' : `, as are unauthorized requests by ${quoteIfNeeded(tried)}`}`,
    ...(beyond.length === 0
      ? []
      : [
          `the store grants more than the plan to ${beyond.join(', ')}: ${command('access plan')} shows it, ${command('access apply')} revokes it`,
        ]),
    ...(strangers.length === 0
      ? []
      : [
          `the store has users that are not in the plan: ${strangers.map(quoteIfNeeded).join(', ')}; ${command('access apply --prune')} removes them`,
        ]),
  ];
}

const unverified = (what: string, hint: string): WizardError => new WizardError('unverified', what, { hint });

/** A client that connects without a certificate could still sign in with a password. */
async function checkWithoutCertificate(plan: Plan, dir: string, signal: AbortSignal): Promise<void> {
  const ca = await readFile(join(dir, (await adminFiles(dir)).ca), 'utf8');
  const client = await connectToMembers(plan.members, { ca });
  try {
    await client.get('quorate', { signal, timeoutMs: patienceMs });
  } catch (error) {
    // An unreachable member must not count as a rejection.
    if (error instanceof ClusterError && error.code !== 'timeout' && error.code !== 'cancelled') return;
    throw error;
  } finally {
    client.close();
  }
  throw unverified(
    'a request without a certificate was answered',
    `${command('doctor')} shows the setting that allows it`,
  );
}

async function userToTry(plan: Plan, dir: string): Promise<User | undefined> {
  const hasLedger = await pathExists(join(dir, pkiFolder, authorityFiles.certificate));
  for (const user of plan.access.users.filter(
    ({ roles, key }) => !roles.includes(rootUserAndRole) && key === undefined,
  )) {
    const path = join(dir, kitFiles(user.name).certificate);
    if (!(await pathExists(path))) continue;
    const [{ serial, notAfter }] = await readCertificates(path);
    const isRevoked =
      hasLedger && (await withDirLedger({ dir }, (ledger) => ledger.revocationOf(serial))) !== undefined;
    if (!isRevoked && notAfter > new Date()) return user;
  }
  return undefined;
}

/** @returns the user it was tried as; undefined when no user with limited permissions has a valid certificate and its key here */
async function checkWithoutPermission(
  store: UsersAndRoles,
  plan: Plan,
  dir: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const user = await userToTry(plan, dir);
  if (user === undefined) return undefined;
  const client = await connectAs(user.name, plan, dir);
  try {
    // The store may grant more than the plan, which the caller reports.
    const { outcome, said } = await testDeniedRead(client, effectiveUserPermissions(store, user.name), signal);
    if (outcome === 'failed') throw unverified(`as ${user.name}: ${said}`, `${command('doctor')} looks for the reason`);
    return outcome === 'ok' ? user.name : undefined;
  } finally {
    client.close();
  }
}
