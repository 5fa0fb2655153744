// A store keeps every version of every key until it is compacted. At its quota it refuses all writes.

import * as z from 'zod';
import { ClusterError, type EtcdClient, revision } from '#cluster';
import { dayMs } from '#pki';
import { isInFuture } from '../../future.js';
import { asRoot } from '../../store/client.js';
import { StateSection } from '../../workspace/state.js';
import type { Task } from './task.js';

const compactedWithinMs = 600_000;

const markShape = z.object({ at: z.iso.datetime(), revision: z.int() });

/** A revision, and when it was the latest. */
type Mark = z.infer<typeof markShape>;

const lastMark = new StateSection('compaction', markShape);

/** Deletes the history that is older than a day: before the revision that an earlier run noted. */
export const compact: Task = async ({ context, plan, did }) => {
  const { dir, now, signal } = context;
  if (plan.upkeep?.keepHistory === true) return;
  const noted = await lastMark.read(dir);
  // A mark of unknown age is replaced.
  const mark = noted === undefined || isInFuture(Date.parse(noted.at), now()) ? undefined : noted;
  if (mark !== undefined && now().getTime() - Date.parse(mark.at) < dayMs) return;
  return asRoot(plan, dir, async (client) => {
    const { header } = await client.range({ key: Uint8Array.of(0) }, { signal });
    if (mark !== undefined && (await compactTo(client, mark, signal)))
      did(`deleted the history of keys before ${mark.at}`);
    const next: Mark = { at: now().toISOString(), revision: header.revision };
    await lastMark.write(dir, next);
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
