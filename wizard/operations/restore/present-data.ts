// Reads the data that a restore is about to replace, from the running cluster or from the disks of its members.

import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterError } from '#cluster';
import { readSnapshotAccess, type SnapshotAccess } from '#cluster/snapshots';
import { readRestoreRecord } from '../../dir/restore-record.ts';
import { copyStagedData, isReplacingData } from '../../dir/staged-data.ts';
import { withRootClient } from '../../members/client/client.ts';
import { chooseSnapshotSource, saveSnapshot } from '../../members/client/snapshot-save.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Member, quorumSize } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { recordsPrefix } from './access-copy.ts';
import { type DataCopier, engineOfData, withScratchFolder, withSnapshotOfData } from './scratch.ts';

export interface MemberDisk {
  readonly name: string;
  /** Undefined if the member's data is lost, out of reach, or given up. */
  readonly copy: DataCopier | undefined;
  readonly isDamaged: boolean;
}

export interface DataSources {
  /** The members that may serve the cluster now. */
  readonly serving: readonly Member[];
  /** Inspects the disks of all members. It is called only if the cluster does not serve. */
  readonly findDisks: () => Promise<readonly MemberDisk[]>;
}

export interface PresentData {
  /**
   * - `running`: of a member that has a leader.
   * - `stopped`: the most recent data of a majority of the members, and so all that the cluster had.
   * - `interrupted`: the data that an unfinished restore was installing.
   * - `lagging`: of a member that may have missed changes, such as a revocation.
   */
  readonly source: 'running' | 'stopped' | 'interrupted' | 'lagging';
  /** A snapshot of the data. */
  readonly file: string;
  readonly access: SnapshotAccess;
}

const describe = async ({ signal }: Workspace, source: PresentData['source'], file: string): Promise<PresentData> => ({
  source,
  file,
  access: await readSnapshotAccess(file, recordsPrefix, { signal }),
});

/** Reads the running cluster through a snapshot, because no other request returns the hashes of passwords. */
async function readRunning(
  workspace: Workspace,
  members: readonly Member[],
  path: string,
): Promise<PresentData | undefined> {
  const { plan, dirState, signal, report } = workspace;
  if (members.length === 0) return undefined;
  try {
    return await withRootClient({ ...plan, members }, dirState, async (client) => {
      const { endpoint, hasLeader } = await chooseSnapshotSource(client, signal);
      report.progress('saving the data of the running cluster');
      await saveSnapshot({ client, endpoint, path, force: false, signal, progress: () => {} });
      return describe(workspace, hasLeader ? 'running' : 'lagging', path);
    });
  } catch (error) {
    if (signal.aborted || !(error instanceof ClusterError)) throw error;
    report.detail(`the running cluster can't be read: ${error.message}`);
    return undefined;
  }
}

export type DiskData = PresentData & { readonly clusterId: string | undefined };

const readCopy = (workspace: Workspace, copy: DataCopier, path: string): Promise<DiskData> =>
  withSnapshotOfData(workspace, copy, async (snapshot, folder) => {
    await rename(snapshot, path);
    const engine = await engineOfData(workspace, folder);
    // The store may be intact although the log is damaged.
    const clusterId = await engine.clusterId(folder).catch(() => undefined);
    return { ...(await describe(workspace, 'stopped', path)), clusterId };
  });

/** Both revisions only ever grow, and a restore raises the first beyond that of the data that it replaces. */
const mostRecentFirst = ({ access: a }: PresentData, { access: b }: PresentData): number =>
  b.authRevision - a.authRevision || b.revision - a.revision;

/**
 * Chooses the most recent data of the cluster that most members belong to. It is `lagging` unless the data of a
 * majority was found. Pure.
 */
export function chooseDiskData(found: readonly DiskData[], memberCount: number): PresentData | undefined {
  const clusters = Map.groupBy(found.toSorted(mostRecentFirst), ({ clusterId }) => clusterId);
  const [largest = []] = [...clusters.values()].sort((a, b) => b.length - a.length);
  const [best] = largest;
  // A member that was started on an empty folder has a store without auth, which proves nothing.
  const witnesses = largest.filter(({ access }) => access.enabled === best?.access.enabled);
  return best && (witnesses.length >= quorumSize(memberCount) ? best : { ...best, source: 'lagging' });
}

const isDamage = (error: unknown): boolean =>
  error instanceof ClusterError ? error.code !== 'disk-full' : (error as NodeJS.ErrnoException).code === 'ENOENT';

const unreadDiskError = (name: string, cause: unknown): WizardError =>
  new WizardError('files-refused', `the data of ${name} can't be read: ${(cause as Error).message}`, {
    cause,
    hint: [
      {
        text: 'it has the present users and roles, so correct that; or give it up',
        command: ['recover', '--backup', 'FILE', '--replace', name],
      },
    ],
  });

/**
 * Reads the members' disks, and keeps the data that `chooseDiskData` chooses. Damaged data counts as lost.
 * @throws {@link WizardError} `files-refused` if data that is needed for a majority can't be read for another reason.
 */
async function readDisks(
  workspace: Workspace,
  disks: readonly MemberDisk[],
  folder: string,
): Promise<PresentData | undefined> {
  const { signal, report } = workspace;
  const found: DiskData[] = [];
  let failure: WizardError | undefined;
  for (const { name, copy, isDamaged } of disks) {
    if (copy === undefined) continue;
    report.progress(`reading the data of ${name}`);
    try {
      found.push(await readCopy(workspace, copy, join(folder, `member-${name}.db`)));
    } catch (error) {
      signal.throwIfAborted();
      if (!isDamaged && !isDamage(error)) failure ??= unreadDiskError(name, error);
      report.detail(`the data of ${name} can't be read: ${(error as Error).message}`);
    }
  }
  const best = chooseDiskData(found, disks.length);
  for (const { file } of found) if (file !== best?.file) await rm(file);
  if (failure !== undefined && best?.source !== 'stopped') throw failure;
  return best;
}

async function readPresentData(
  workspace: Workspace,
  { serving, findDisks }: DataSources,
  folder: string,
): Promise<PresentData | undefined> {
  const { dir, dirState } = workspace;
  const running = await readRunning(workspace, serving, join(folder, 'running.db'));
  // Without auth, a running cluster may have been started only to be restored.
  const isComplete = running?.source === 'running';
  if (!(isComplete && running.access.enabled) && (await isReplacingData(dir))) {
    const staged = await readCopy(workspace, (copy) => copyStagedData(dir, copy), join(folder, 'staged.db'));
    return { ...staged, source: 'interrupted' };
  }
  const found = isComplete ? running : ((await readDisks(workspace, await findDisks(), folder)) ?? running);
  // The survivor of an interrupted recovery is a cluster of its own, and so a majority.
  const isSurvivor = (await readRestoreRecord(dirState))?.revisionPending === true;
  return found && isSurvivor ? { ...found, source: 'lagging' } : found;
}

/**
 * Calls `work` with the cluster's present data, or with undefined if there is none that can be read. The snapshot is
 * deleted afterwards, unless `work` has moved it. Nothing is changed in the cluster.
 */
export const withPresentData = <Result>(
  workspace: Workspace,
  sources: DataSources,
  work: (present: PresentData | undefined) => Promise<Result>,
): Promise<Result> =>
  withScratchFolder(workspace.dir, async (folder) => work(await readPresentData(workspace, sources, folder)));
