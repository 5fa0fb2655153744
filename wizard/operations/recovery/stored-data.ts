// Reads the data of members from copies in DIR, so that their hosts need no tools and stay unchanged.

import { readSnapshotMembers, readWalLearners, type SnapshotMember, summarizeSnapshot } from '#cluster/snapshots';
import type { StoredData } from '../../members/rollout/recovery/model.ts';
import type { Workspace } from '../../members/workspace.ts';
import { kubernetesPrefix } from '../restore/restore.ts';
import { type DataCopier, withSnapshotOfData } from '../restore/scratch.ts';

/**
 * Reads the cluster ID, last log entry, revision and member list from a copy of a member's data.
 * @throws If the data can't be copied, or is damaged.
 */
export const readStoredData = (
  workspace: Workspace,
  copy: DataCopier,
): Promise<Omit<StoredData, 'members'> & { readonly members: readonly SnapshotMember[] }> =>
  withSnapshotOfData(workspace, copy, async (snapshot, folder) => {
    const { engine, signal } = workspace;
    const clusterId = await engine.clusterId(folder);
    const last = await engine.lastEntry(folder);
    if (clusterId === undefined || last === undefined) throw new Error('its Raft log is missing or empty');
    const { revision } = await summarizeSnapshot(snapshot, kubernetesPrefix, { signal });
    // Some releases of etcd 3.5 keep a promoted member as a learner in their database, so ask the log too.
    const learners = engine.name === 'etcd' ? await readWalLearners(folder) : undefined;
    const members = readSnapshotMembers(snapshot).map((each) => ({
      ...each,
      learner: each.learner && (learners?.has(each.id) ?? true),
    }));
    return { clusterId, last, revision, members };
  });
