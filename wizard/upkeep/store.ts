// A store keeps every version of every key until it is compacted. At its quota it refuses all writes.

import { join } from 'node:path';
import * as z from 'zod';
import { ClusterError, type EtcdClient, revision } from '#cluster';
import { dayMs, privateMode, readTextIfPresent, replaceFile } from '#pki';
import { clientUrl } from '../artifacts/member-settings.js';
import { runFolder } from '../dir/layout.js';
import { aloneIn } from '../dir/lock.js';
import { type Seen, seeMembers } from '../doctor/members.js';
import { isSparse } from '../doctor/metrics.js';
import { asRoot } from '../run/cluster-client.js';
import { untilHealthy } from '../run/health.js';
import type { Task } from './task.js';

const compactedWithinMs = 600_000;

const markShape = z.object({ at: z.iso.datetime(), revision: z.int() });

/** A revision, and when it was the latest. */
type Mark = z.infer<typeof markShape>;

const markPath = (dir: string): string => join(dir, runFolder, 'revision.json');

/** Deletes the history that is older than a day: before the revision that an earlier run noted. */
export const compact: Task = async ({ context, plan, did }) => {
  const { dir, now, signal } = context;
  if (plan.upkeep?.keepHistory === true) return;
  const mark = await readMark(dir);
  if (mark !== undefined && now().getTime() - Date.parse(mark.at) < dayMs) return;
  return asRoot(plan, dir, async (client) => {
    const { header } = await client.range({ key: Uint8Array.of(0) }, { signal });
    if (mark !== undefined && (await compactTo(client, mark, signal)))
      did(`deleted the history of keys before ${mark.at}`);
    const next: Mark = { at: now().toISOString(), revision: header.revision };
    await replaceFile(markPath(dir), `${JSON.stringify(next)}\n`, privateMode);
  });
};

/** @returns false if there was nothing to delete */
async function compactTo(client: EtcdClient, mark: Mark, signal: AbortSignal): Promise<boolean> {
  try {
    await client.compact(revision(mark.revision), { physical: true, signal, timeoutMs: compactedWithinMs });
    return true;
  } catch (error) {
    // Kubernetes compacts its store by itself. A restored store may be at an earlier revision.
    if (error instanceof ClusterError && ['compacted', 'future-revision'].includes(error.code)) return false;
    throw error;
  }
}

/** Undefined before the first run. */
async function readMark(dir: string): Promise<Mark | undefined> {
  const text = await readTextIfPresent(markPath(dir));
  try {
    return markShape.parse(JSON.parse(text ?? ''));
  } catch {
    return undefined;
  }
}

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
    await aloneIn(dir, { command: 'upkeep', signal }, async () => {
      for (const { endpoint, status } of sparse) {
        await untilHealthy(client, plan.members, { dir, timeoutMs: healthyWithinMs, signal });
        await client.defragment(endpoint, { signal, timeoutMs: defragmentedWithinMs });
        const freed = status.dbSize - (await client.status(endpoint, { signal })).dbSize;
        const name = plan.members.find((member) => clientUrl(member) === endpoint)?.name ?? endpoint;
        did(`defragmented ${name}: ${Math.round(freed / 1024 / 1024)} MB freed`);
      }
    });
  });
};

const leads = ({ status }: Seen): boolean => status.leader === status.header.memberId;
