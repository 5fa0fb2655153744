// Coordinates several administrators of one cluster, with a lease and a copy of DIR on its hosts.

import { AsyncLocalStorage } from 'node:async_hooks';
import { createHash, randomUUID } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { basename } from 'node:path';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { again, poll } from '../../../util/poll.ts';
import { hostUpkeepSettings } from '../host-upkeep.ts';
import type { SharedHosts } from '../runtime.ts';
import { asHostError } from '../ssh/connect.ts';
import type { Host, HostContext } from './host.ts';
import { hostCopyStore, reachableHosts } from './stored-copies.ts';

const leaseSeconds = 60;
/**
 * How long to wait for another administrator's lease. This is longer than a crashed machine's lease takes to expire.
 */
const defaultWaitMs = 90_000;
const pollMs = 1000;

/** The lease of the running command, and the members on whose hosts it has that. A job takes it before its pull. */
const outerLease = new AsyncLocalStorage<{ readonly id: string; readonly names: readonly string[] }>();

async function hashFile(path: string): Promise<string> {
  const digest = createHash('sha256');
  for await (const chunk of createReadStream(path)) digest.update(chunk);
  return digest.digest('hex');
}

/**
 * Gives access to the hosts that hold the lease and the copy of DIR. Unreachable hosts are skipped. Use it within
 * `withSshPool`.
 */
export function sharedHosts(context: HostContext): SharedHosts {
  const { signal, report } = context;

  async function withLease<Result>(who: string, work: () => Promise<Result>, waitMs = defaultWaitMs): Promise<Result> {
    const { id, names } = outerLease.getStore() ?? { id: randomUUID(), names: [] as readonly string[] };
    // Use a new signal: the lease must also be released after cancellation.
    const reachable = await reachableHosts(context, new AbortController().signal);
    const hosts = reachable.filter(({ member }) => !names.includes(member.name));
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
      return await outerLease.run({ id, names: reachable.map(({ member }) => member.name) }, work);
    } finally {
      clearInterval(timer);
      await renewing;
      await mapConcurrent(held, (host) => host.run('end_lease', [id]).catch(asHostError));
    }
  }

  return {
    withLease,
    ...hostCopyStore(context),
    async storeSnapshot(path) {
      const { folder } = hostUpkeepSettings(context.plan).backups;
      const sha256 = await hashFile(path);
      const stored = await mapConcurrent(await reachableHosts(context), (host) =>
        host
          .run('store_backup', [sha256, folder, basename(path)], createReadStream(path))
          .then(() => host.member.name, asHostError),
      );
      const [names, [failure]] = [
        stored.filter((each) => typeof each === 'string'),
        stored.filter((each) => typeof each !== 'string'),
      ];
      if (names.length > 0) return { names, path: `${folder}/${basename(path)}` };
      throw failure ?? new WizardError('host-failed', 'no host can store the snapshot');
    },
    async forwardCopy(names) {
      const hosts = (await reachableHosts(context)).filter(({ member }) => names.includes(member.name));
      await mapConcurrent(hosts, (host) => host.run('start_upkeep').catch(asHostError));
    },
  };
}
