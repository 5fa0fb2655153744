import {
  ClusterError,
  type ConnectionFailure,
  connectionFailuresOf,
  type EtcdClient,
  subtractIntervals,
} from '#cluster';
import {
  type EffectivePermissions,
  everyKey,
  readFirstKey,
  readRolePermissions,
} from '../members/client/permissions.ts';
import { quoteIfNeeded } from '../util/format.ts';
import { formatKeyInterval, formatPermissions } from './format-keys.ts';

/** The result of one test of a client kit. */
export interface KitCheck {
  readonly what: 'connection' | 'identity' | 'allowed' | 'refused';
  readonly outcome: 'ok' | 'failed' | 'left-out';
  /** The message for the user. */
  readonly said: string;
}

const ok = (what: KitCheck['what'], said: string): KitCheck => ({ what, outcome: 'ok', said });
const failed = (what: KitCheck['what'], said: string): KitCheck => ({ what, outcome: 'failed', said });
const leftOut = (what: KitCheck['what'], said: string): KitCheck => ({ what, outcome: 'left-out', said });

const timeout = { timeoutMs: 5_000 } as const;

/** Tests a client kit without changing the cluster: the connection, the user name, an allowed and a forbidden read. */
export async function testKit(client: EtcdClient, name: string, signal: AbortSignal): Promise<readonly KitCheck[]> {
  const { checks, rights } = await testGrantedAccess(client, name, signal);
  return rights === undefined ? checks : [...checks, await testDeniedRead(client, rights, signal)];
}

interface GrantedAccess {
  readonly checks: readonly KitCheck[];
  /** The user's permissions. Undefined if signing in with the kit failed. */
  readonly rights?: EffectivePermissions;
}

/**
 * Tests a client kit's connection, its user name and an allowed read. Unlike `testKit`, it tries no forbidden read,
 * which the store would log as a denied request.
 */
export async function testGrantedAccess(client: EtcdClient, name: string, signal: AbortSignal): Promise<GrantedAccess> {
  let roles: readonly string[];
  try {
    roles = await client.auth.userGet(name, { signal, ...timeout });
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return { checks: [noIdentity(error, name)] };
  }
  const connection = ok('connection', `connected to ${client.preferredEndpoint} with mutual TLS`);
  const identity = ok(
    'identity',
    `signed in as ${quoteIfNeeded(name)}, with ${roles.length === 0 ? 'no roles' : `the roles ${roles.map(quoteIfNeeded).join(', ')}`}`,
  );
  const rights = await readRolePermissions(client, roles, signal);
  const allowed =
    roles.length === 0
      ? leftOut('allowed', 'you have no role, so your access has ended or was never granted: ask the administrator')
      : await tryAllowed(client, rights, signal);
  return { checks: [connection, identity, allowed], rights };
}

/**
 * Tests only that a kit signs in, so that the store logs no denied request.
 * @returns Why signing in failed, or undefined if it worked.
 */
export async function findSignInProblem(
  client: EtcdClient,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  try {
    await client.auth.userGet(name, { signal, ...timeout });
    return undefined;
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return noIdentity(error, name).said;
  }
}

const unreachable: readonly ConnectionFailure[] = ['refused', 'unresolved', 'no-route', 'timeout'];
const rejected: readonly ConnectionFailure[] = ['client-rejected', 'client-expired', 'closed'];

/** Explains a failed connection to the user of a kit, who can't read the servers' logs. */
function describeFailure(error: ClusterError): string {
  const { message, hint } = error;
  const failures = connectionFailuresOf(error);
  if (failures.includes('server-untrusted'))
    return "this kit does not trust the servers' CA, which was probably replaced; renew the kit, or ask the administrator for a new one";
  if (failures.some((failure) => rejected.includes(failure)))
    return 'the cluster did not accept this certificate, so it has probably expired or your access has ended; ask the administrator';
  if (failures.length > 0 && failures.every((failure) => unreachable.includes(failure)))
    return `the cluster is unreachable (${message}); check your VPN, firewall or proxy, or ask the administrator whether it is running`;
  return hint === undefined ? message : `${message}; ${hint}`;
}

function noIdentity(error: ClusterError, name: string): KitCheck {
  switch (error.code) {
    case 'user-not-found':
      return failed(
        'identity',
        `the store has no user ${quoteIfNeeded(name)}: ask the administrator to run quorate access apply`,
      );
    case 'permission-denied':
      return failed(
        'identity',
        `you are not signed in as ${quoteIfNeeded(name)}: the store sees a different user, or no user`,
      );
    default:
      return failed('connection', describeFailure(error));
  }
}

async function tryAllowed(client: EtcdClient, rights: EffectivePermissions, signal: AbortSignal): Promise<KitCheck> {
  const [first] = rights.read;
  const permissions = formatPermissions(rights).join(', ') || 'none';
  if (first === undefined) return leftOut('allowed', `your permissions: ${permissions}; there is no key to read`);
  try {
    await readFirstKey(client, first, { signal, ...timeout });
    return ok('allowed', `your permissions: ${permissions}; reading ${formatKeyInterval(first)} works`);
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    return failed('allowed', `reading ${formatKeyInterval(first)} should be allowed, but failed: ${error.message}`);
  }
}

/** Tries to read a key outside the user's permissions. The test passes if the store rejects the request. */
export async function testDeniedRead(
  client: EtcdClient,
  rights: EffectivePermissions,
  signal: AbortSignal,
): Promise<KitCheck> {
  const [outside] = subtractIntervals(everyKey, rights.read);
  if (outside === undefined) return leftOut('refused', 'you may read all keys');
  const key = outside.from === '' ? '\0' : outside.from;
  const one = { from: key, to: `${key}\0` };
  try {
    await readFirstKey(client, one, { signal, ...timeout });
    return failed(
      'refused',
      `reading ${formatKeyInterval(one)} works without permission: tell the administrator, auth may be disabled`,
    );
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    if (error.code === 'permission-denied' || error.code === 'user-empty')
      return ok('refused', 'reading other keys is rejected, as it should be');
    return failed('refused', error.message);
  }
}
