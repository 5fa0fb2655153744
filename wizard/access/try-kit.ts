import { ClusterError, type EtcdClient, type Interval, keyBytes, minus } from '#cluster';
import { printable } from '../shown.js';
import { everyKey, type Rights, rightsOfRoles } from './rights.js';
import { intervalWords, rightsLines } from './words.js';

/** The result of one test of a client kit. */
export interface Trial {
  readonly what: 'connection' | 'identity' | 'allowed' | 'refused';
  readonly outcome: 'ok' | 'failed' | 'left-out';
  /** The message for the user. */
  readonly said: string;
}

const ok = (what: Trial['what'], said: string): Trial => ({ what, outcome: 'ok', said });
const failed = (what: Trial['what'], said: string): Trial => ({ what, outcome: 'failed', said });
const leftOut = (what: Trial['what'], said: string): Trial => ({ what, outcome: 'left-out', said });

const timeout = { timeoutMs: 5_000 } as const;

/** Tests a client kit without changing the cluster: the connection, the user name, an allowed and a forbidden read. */
export async function tryKit(client: EtcdClient, name: string, signal: AbortSignal): Promise<readonly Trial[]> {
  let roles: readonly string[];
  try {
    roles = await client.auth.userGet(name, { signal, ...timeout });
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return [noIdentity(error, name)];
  }
  const connection = ok('connection', `connected to ${client.endpoints.join(', ')} with mutual TLS`);
  const identity = ok(
    'identity',
    `signed in as ${printable(name)}, with ${roles.length === 0 ? 'no roles' : `the roles ${roles.map(printable).join(', ')}`}`,
  );
  const rights = await rightsOfRoles(client, roles, signal);
  return [connection, identity, await tryAllowed(client, rights, signal), await tryRefused(client, rights, signal)];
}

function noIdentity({ code, message, hint }: ClusterError, name: string): Trial {
  const more = hint === undefined ? '' : `; ${hint}`;
  switch (code) {
    case 'user-not-found':
      return failed(
        'identity',
        `the store has no user ${printable(name)}: ask the administrator to run quorate access apply`,
      );
    case 'permission-denied':
      return failed('identity', `you are not signed in as ${printable(name)}, but as another user or none`);
    default:
      return failed('connection', `${message}${more}`);
  }
}

/** Reads at most one key, and discards it. */
async function read(client: EtcdClient, { from, to }: Interval, signal: AbortSignal): Promise<void> {
  const end = to === undefined ? Buffer.of(0) : keyBytes(to);
  const range = { key: from === '' ? Buffer.of(0) : keyBytes(from), end, limit: 1, keysOnly: true, serializable: true };
  await client.range(range, { signal, ...timeout });
}

async function tryAllowed(client: EtcdClient, rights: Rights, signal: AbortSignal): Promise<Trial> {
  const [first] = rights.read;
  const permissions = rightsLines(rights).join(', ') || 'none';
  if (first === undefined) return leftOut('allowed', `your permissions: ${permissions}; there is no key to read`);
  try {
    await read(client, first, signal);
    return ok('allowed', `your permissions: ${permissions}; reading ${intervalWords(first)} works`);
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    return failed('allowed', `reading ${intervalWords(first)} should be allowed, but failed: ${error.message}`);
  }
}

/** Reads a key without permission, which the store has to reject. */
export async function tryRefused(client: EtcdClient, rights: Rights, signal: AbortSignal): Promise<Trial> {
  const [outside] = minus(everyKey, rights.read);
  if (outside === undefined) return leftOut('refused', 'you may read all keys');
  const key = outside.from === '' ? '\0' : outside.from;
  const one = { from: key, to: `${key}\0` };
  try {
    await read(client, one, signal);
    return failed(
      'refused',
      `reading ${intervalWords(one)} works without permission: tell the administrator, auth may be disabled`,
    );
  } catch (error) {
    if (!(error instanceof ClusterError)) throw error;
    if (error.code === 'permission-denied') return ok('refused', 'reading other keys is rejected, as it should be');
    return failed('refused', error.message);
  }
}
