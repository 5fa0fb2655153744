import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError, type EtcdClient } from '#cluster';
import { WizardError } from '../errors.js';
import type { Member } from '../plan/plan.js';
import { clientUrl } from '../runtime/member-settings.js';
import type { Session } from '../session.js';
import { runFolder } from '../workspace/layout.js';

export const attemptMs = 15;
export const healthyWithinMs = 60_000;
export const answerMs = 2_000;

/** Tries a bare connection first: it costs a starting member nothing, and is refused at once. */
export const accepts = ({ host, clientPort }: Member, timeoutMs = answerMs): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect({ host, port: clientPort });
    const end = (result: boolean) => {
      socket.destroy();
      resolve(result);
    };
    socket.setTimeout(timeoutMs, () => end(false));
    socket.once('connect', () => end(true));
    socket.once('error', () => end(false));
  });

/** Errors that a starting member may answer with. */
const passing = new Set<ClusterError['code']>([
  'connection-failed',
  'no-leader',
  'leader-changed',
  'timeout',
  'timeout-leader-failure',
  'too-many-requests',
]);

/**
 * Why the member is not healthy yet; undefined when it is.
 * @throws ClusterError errors that waiting does not help against
 */
export async function checkHealth(
  client: EtcdClient,
  member: Member,
  signal: AbortSignal,
): Promise<string | undefined> {
  const endpoint = clientUrl(member);
  if (!(await accepts(member))) return `no response from ${endpoint} yet`;
  try {
    const { leader } = await client.status(endpoint, { signal, timeoutMs: answerMs });
    return leader === 0n ? 'no leader yet' : undefined;
  } catch (error) {
    if (error instanceof ClusterError && passing.has(error.code)) return error.message;
    throw error;
  }
}

/**
 * Resolves once every member serves its clients and knows the leader.
 * @throws WizardError unhealthy naming those that are not healthy in time, and why; the signal's reason; ClusterError when a member refuses root
 */
export async function waitUntilHealthy(
  client: EtcdClient,
  members: readonly Member[],
  { dir, timeoutMs, signal }: Pick<Session, 'dir' | 'signal'> & { readonly timeoutMs: number },
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  let waiting = members;
  for (;;) {
    signal.throwIfAborted();
    const obstacles = await Promise.all(waiting.map((member) => checkHealth(client, member, signal)));
    const reasons = new Map(waiting.map(({ name }, position) => [name, obstacles[position]]));
    waiting = waiting.filter(({ name }) => reasons.get(name) !== undefined);
    if (waiting.length === 0) return;
    if (performance.now() > deadline) {
      const what = waiting.map(({ name }) => `${name} (${reasons.get(name)})`).join(', ');
      const logs = waiting.map(({ name }) => join(dir, runFolder, `${name}.log`)).filter((path) => existsSync(path));
      const hint =
        logs.length === 0
          ? 'their logs show why: journalctl on their hosts, or /var/log/pods for static pods'
          : `their logs are ${logs.join(' ')}`;
      throw new WizardError('unhealthy', `not healthy after ${timeoutMs / 1000} s: ${what}`, { hint });
    }
    await delay(attemptMs, undefined, { signal });
  }
}
