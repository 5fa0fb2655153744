import { type Seen, seeMembers } from '../../doctor/members.js';
import { isSparse } from '../../doctor/metrics.js';
import { clientUrl } from '../../plan/plan.js';
import { asRoot } from '../../store/client.js';
import { waitUntilHealthy } from '../../store/health.js';
import { withLock } from '../../workspace/lock.js';
import type { Task } from './task.js';

const healthyWithinMs = 15_000;
/** A member copies its whole store: etcd needs about 10 s per GB on a slow disk. */
const defragmentedWithinMs = 600_000;

/** Defragments members that have much unused space: one at a time, the leader last, and only while all are healthy. */
export const defragment: Task = async ({ context, plan, did }) => {
  const { dir, signal } = context;
  return asRoot(plan, dir, async (client) => {
    const { seen } = await seeMembers(client, signal);
    const sparse = seen.filter(({ status }) => isSparse(status)).sort((a, b) => Number(leads(a)) - Number(leads(b)));
    if (sparse.length === 0) return;
    await withLock(dir, { command: 'upkeep', signal }, async () => {
      for (const { endpoint, status } of sparse) {
        await waitUntilHealthy(client, plan.members, { dir, timeoutMs: healthyWithinMs, signal });
        await client.defragment(endpoint, { signal, timeoutMs: defragmentedWithinMs });
        const freed = status.dbSize - (await client.status(endpoint, { signal })).dbSize;
        const name = plan.members.find((member) => clientUrl(member) === endpoint)?.name ?? endpoint;
        did(`defragmented ${name}: ${Math.round(freed / 1024 / 1024)} MB freed`);
      }
    });
  });
};

const leads = ({ status }: Seen): boolean => status.leader === status.header.memberId;
