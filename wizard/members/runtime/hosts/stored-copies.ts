// Reads and writes the copies of DIR on the hosts. Unreachable hosts are skipped. Use it within `withSshPool`.

import { parseDirCopyHeader } from '../../../dir/dir-copy.ts';
import { mapConcurrent } from '../../../util/concurrent.ts';
import { toArchive } from '../../packaging/release.ts';
import { storeCopyAhead } from '../dir-copies.ts';
import type { CopyStore } from '../runtime.ts';
import { asHostError, connectAll } from '../ssh/connect.ts';
import { isDeployed } from './deployed.ts';
import { Host, type HostContext } from './host.ts';
import { identifyHosts } from './identify.ts';

export type CopyContext = Pick<HostContext, 'plan' | 'dir' | 'dirState' | 'layout' | 'signal'>;

/**
 * Returns the reachable hosts in name order. Taking leases in a fixed order keeps two commands from deadlocking.
 * @param signal - Cancels the later actions on the hosts.
 */
export async function reachableHosts(context: CopyContext, signal = context.signal): Promise<readonly Host[]> {
  const all = context.plan.members
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map((member) => new Host({ ...context, signal }, member));
  const failures = await connectAll(all, context.signal, false);
  return all.filter((host) => !failures.has(host));
}

export const hostCopyStore = (context: CopyContext): CopyStore => ({
  async readHeaders() {
    const headers = await mapConcurrent(await reachableHosts(context), async (host) => {
      const text = await host.run('copy_header').catch(asHostError);
      return [host.member.name, typeof text === 'string' ? parseDirCopyHeader(Buffer.from(text)) : undefined] as const;
    });
    return new Map(headers);
  },
  async storeCopy(copy, names) {
    const { hosts } = await identifyHosts(context, false);
    const own = hosts.filter(
      ({ member, installation, conflict }) =>
        names.includes(member.name) && installation?.state === 'installed' && conflict === undefined,
    );
    const results = await mapConcurrent(own, ({ host, member }) =>
      host.send('store_copy', toArchive(copy)).then(() => member.name, asHostError),
    );
    return {
      stored: results.filter((result) => typeof result === 'string'),
      failures: results.filter((result) => typeof result !== 'string'),
    };
  },
});

/** `storeCopyAhead` for the plan's hosts. Before the first deployment, they have no member and keep no copy. */
export async function storeCopyOnHosts(context: CopyContext): Promise<void> {
  if (await isDeployed(context.dirState)) await storeCopyAhead(context, hostCopyStore(context));
}

/** Like `storeCopyOnHosts`, for a step that must not fail for it. The command tries again at its end, and reports that. */
export const tryStoreCopyOnHosts = (context: CopyContext): Promise<void> =>
  storeCopyOnHosts(context).catch((error: unknown) => {
    if (context.signal.aborted) throw error;
  });
