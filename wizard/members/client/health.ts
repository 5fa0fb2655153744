import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { ClusterError, EtcdClient } from '#cluster';
import { runFolder } from '../../dir/layout.ts';
import type { Session } from '../../dir/session.ts';
import type { Member } from '../../plan/plan.ts';
import { clientUrl } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { again, poll } from '../../util/poll.ts';
import { hasResponded, requestStatus, serves } from './survey.ts';
import { currentTransport, tryConnect } from './transport.ts';

export const healthPollIntervalMs = 15;
export const healthTimeoutMs = 60_000;
export const responseTimeoutMs = 2_000;

/** Tries a plain TCP connection, which puts no load on a starting member and fails fast. */
export async function acceptsConnections(
  { host, clientPort: port }: Pick<Member, 'host' | 'clientPort'>,
  timeoutMs = responseTimeoutMs,
): Promise<boolean> {
  const path = await currentTransport().socketFor(host, port);
  return (await tryConnect(path === undefined ? { host, port } : { path }, timeoutMs)) === 'open';
}

/** Transient errors of a starting member. */
const transientCodes = new Set<ClusterError['code']>([
  'connection-failed',
  'no-leader',
  'leader-changed',
  'timeout',
  'timeout-leader-failure',
  'too-many-requests',
]);

/**
 * Why the member is not healthy yet; undefined when it is.
 * @throws {@link ClusterError} for permanent errors
 */
export async function checkHealth(
  client: EtcdClient,
  member: Member,
  signal: AbortSignal,
): Promise<string | undefined> {
  const endpoint = clientUrl(member);
  if (!(await acceptsConnections(member))) return `no response from ${endpoint} yet`;
  const response = await requestStatus(client, endpoint, { signal });
  if (hasResponded(response)) return serves(response) ? undefined : 'no leader yet';
  if (transientCodes.has(response.error.code)) return response.error.message;
  throw response.error;
}

/**
 * Waits until every member serves its clients and knows the leader.
 * @returns those that don't in time, with the reason
 * @throws the signal's reason; ClusterError when a member refuses root
 */
export async function pollHealth(
  client: EtcdClient,
  members: readonly Member[],
  { timeoutMs, signal }: Pick<Session, 'signal'> & { readonly timeoutMs: number },
): Promise<ReadonlyMap<string, string>> {
  let waiting = members;
  return poll({ intervalMs: healthPollIntervalMs, timeoutMs, signal }, async (isLate) => {
    signal.throwIfAborted();
    const reasons = new Map<string, string>();
    const results = await Promise.all(waiting.map((member) => checkHealth(client, member, signal)));
    for (const [at, { name }] of waiting.entries()) if (results[at] !== undefined) reasons.set(name, results[at]);
    if (reasons.size === 0 || isLate()) return reasons;
    waiting = waiting.filter(({ name }) => reasons.has(name));
    return again;
  });
}

export function notHealthyError(reasons: ReadonlyMap<string, string>, dir: string, timeoutMs: number): WizardError {
  const what = [...reasons].map(([name, reason]) => `${name} (${reason})`).join(', ');
  const logs = [...reasons.keys()]
    .map((name) => join(dir, runFolder, `${name}.log`))
    .filter((path) => existsSync(path));
  const hint =
    logs.length === 0
      ? 'their logs show why: journalctl on their hosts, or /var/log/pods for static pods'
      : `their logs are ${logs.join(' ')}`;
  return new WizardError('unhealthy', `not healthy after ${timeoutMs / 1000} s: ${what}`, { hint });
}

/**
 * Clients may have written since, so a later revision is fine.
 * @throws {@link WizardError} `unverified`
 */
export async function verifyRestoredRevision(
  client: EtcdClient,
  members: readonly Member[],
  restored: number,
  signal: AbortSignal,
): Promise<void> {
  for (const member of members) {
    const { revision } = (await client.status(clientUrl(member), { signal })).header;
    if (revision >= restored) continue;
    throw new WizardError(
      'unverified',
      `${member.name} serves revision ${revision}, but the restored data has revision ${restored}`,
      {
        hint: 'it reads another data folder: set dataDir in the plan to that one, apply it, and restore the snapshot again',
      },
    );
  }
}
