// Reads the data of members from copies in DIR, so that their hosts need no tools and stay unchanged.

import { createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { readSnapshotMembers, type SnapshotMember, summarizeSnapshot } from '#cluster/snapshots';
import { ensureFolder, listFolder, privateMode } from '#pki';
import { runFolder } from '../../dir/layout.js';
import { mayBeAlive, processIdentity } from '../../dir/process-identity.js';
import type { StoredData } from '../../rollout/recovery/model.js';
import type { Workspace } from '../../workspace.js';
import { kubernetesPrefix } from '../restore.js';

type Copy = (folder: string) => Promise<void>;

/** Deletes the data copies that killed commands have left behind. */
async function removeLeftovers(folder: string): Promise<void> {
  for (const name of await listFolder(folder)) {
    const pid = Number(/^data-(\d+)$/.exec(name)?.[1]);
    if (pid === process.pid || (pid > 0 && !mayBeAlive(processIdentity(pid))))
      await rm(join(folder, name), { recursive: true, force: true });
  }
}

/**
 * Copies a member's data into DIR, and calls `work` with a snapshot of it. The copy and the snapshot are deleted
 * afterwards.
 */
export async function withSnapshotOfData<Result>(
  { dir, engine, signal }: Workspace,
  copy: Copy,
  work: (snapshot: string, folder: string) => Promise<Result>,
): Promise<Result> {
  // The folder is named after the process, because a dry run does not hold DIR's lock.
  const scratch = join(dir, runFolder, `data-${process.pid}`);
  const folder = join(scratch, 'copy');
  const snapshot = join(scratch, 'snapshot.db');
  await removeLeftovers(join(dir, runFolder));
  await ensureFolder(scratch);
  try {
    await copy(folder);
    await pipeline(engine.snapshotOfData(folder, scratch), createWriteStream(snapshot, { mode: privateMode }), {
      signal,
    });
    return await work(snapshot, folder);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/**
 * Reads the cluster ID, last log entry, revision and member list from a copy of a member's data.
 * @throws If the data can't be copied, or is damaged.
 */
export const readStoredData = (
  workspace: Workspace,
  copy: Copy,
): Promise<Omit<StoredData, 'members'> & { readonly members: readonly SnapshotMember[] }> =>
  withSnapshotOfData(workspace, copy, async (snapshot, folder) => {
    const { engine, signal } = workspace;
    const clusterId = await engine.clusterId(folder);
    const last = await engine.lastEntry(folder);
    if (clusterId === undefined || last === undefined) throw new Error('its Raft log is missing or empty');
    const { revision, hasPrefix } = await summarizeSnapshot(snapshot, kubernetesPrefix, { signal });
    const learners = await engine.learners?.(folder);
    const members = readSnapshotMembers(snapshot).map((each) => ({
      ...each,
      learner: each.learner && (learners?.has(each.id) ?? true),
    }));
    return { clusterId, last, revision, isKubernetes: hasPrefix, members };
  });
