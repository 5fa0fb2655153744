// Coordinates several administrators of one cluster, with a lease and a copy of DIR on its hosts.

import { randomUUID } from 'node:crypto';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { again, poll } from '../../../util/poll.ts';
import type { SharedHosts } from '../runtime.ts';
import { asHostError } from '../ssh/connect.ts';
import type { Host, HostContext } from './host.ts';
import { hostCopyStore, reachableHosts } from './stored-copies.ts';

const leaseSeconds = 60;
/**
 * How long to wait for another administrator's lease. This is longer than a crashed machine's lease takes to expire.
 */
const waitMs = 90_000;
const pollMs = 1000;

/**
 * Gives access to the hosts that hold the lease and the copy of DIR. Unreachable hosts are skipped. Use it within
 * `withSshPool`.
 */
export function sharedHosts(context: HostContext): SharedHosts {
  const { signal, report } = context;

  async function withLease<Result>(who: string, work: () => Promise<Result>): Promise<Result> {
    const id = randomUUID();
    // Use a new signal: the lease must also be released after cancellation.
    const hosts = await reachableHosts(context, new AbortController().signal);
    const take = async (host: Host): Promise<string | undefined> => {
      const answer = await host.run('lease', [id, String(leaseSeconds), who]).catch(asHostError);
      return typeof answer === 'string' ? /^held (.*)/.exec(answer)?.[1] : undefined;
    };
    const held: Host[] = [];
    let renewing: Promise<unknown> = Promise.resolve();
    const timer = setInterval(
      () => {
        renewing = mapConcurrent(held, take).catch(() => undefined);
      },
      (leaseSeconds * 1000) / 4,
    );
    try {
      const deadline = performance.now() + waitMs;
      for (const host of hosts) {
        await poll({ intervalMs: pollMs, timeoutMs: deadline - performance.now(), signal }, async (isLate) => {
          const holder = await take(host);
          if (holder === undefined) return undefined;
          const what = `${escapeInvisible(holder)} is changing the cluster`;
          if (isLate())
            throw new WizardError('busy', what, { hint: `wait until that has ended, then run ${command('pull')}` });
          report.progress(`waiting: ${what}`);
          return again;
        });
        held.push(host);
      }
      return await work();
    } finally {
      clearInterval(timer);
      await renewing;
      await mapConcurrent(held, (host) => host.run('end_lease', [id]).catch(asHostError));
    }
  }

  return {
    withLease,
    ...hostCopyStore(context),
    async forwardCopy(names) {
      const hosts = (await reachableHosts(context)).filter(({ member }) => names.includes(member.name));
      await mapConcurrent(hosts, (host) => host.run('start_upkeep').catch(asHostError));
    },
  };
}
