import { join } from 'node:path';
import type { SnapshotRestoreOptions, SnapshotRestoreResult } from '#cluster/snapshots';
import { restoredFolder } from '../dir/layout.js';
import { withLock } from '../dir/lock.js';
import { readRestoreRecord, writeRestoreRecord } from '../dir/restore-record.js';
import type { Session } from '../dir/session.js';
import { deleteRestoredData, stageData } from '../dir/staged-data.js';
import { dataStateAt } from '../engine/data-state.js';
import { enginesByName } from '../engine/engines.js';
import { recordRestoredData, requireReadableData } from '../engine/restored-data.js';
import { WizardError } from '../errors/errors.js';
import type { EngineName, Member, Plan } from '../plan/plan.js';
import { peerUrl } from '../plan/plan.js';
import type { Workspace } from '../workspace.js';

export interface RestoreOptions
  extends Pick<SnapshotRestoreOptions, 'file' | 'skipHashCheck'>,
    Pick<Session, 'signal'> {
  /** How far to raise the revision. If undefined, it is raised only for a snapshot with Kubernetes data. */
  readonly bump: number | undefined;
  readonly progress: (done: number, whole: number) => void;
}

/** The members and token of the restored cluster, and the members whose data is created on this machine. */
export type RestoreLayout = Pick<SnapshotRestoreOptions, 'members' | 'token' | 'targets' | 'supersedesAt'>;

export interface RestoreResult {
  readonly engine: EngineName;
  readonly targets: SnapshotRestoreOptions['targets'];
  /** What the included store restored. For etcd, this is a string that names the tool that restored the snapshot. */
  readonly restored: SnapshotRestoreResult | string;
  readonly revision: number;
  /** How far the revision was raised. */
  readonly bump: number;
  readonly isKubernetes: boolean;
  /** The plan's users whose clients may hang until they sign in again. */
  readonly staleTokenUsers?: readonly string[];
  /**
   * The users of Patroni. An old release of Patroni needs the member list to sign in again, but etcd rejects that
   * request if its token is from before the restore.
   */
  readonly patroniUsers?: readonly string[];
}

export const kubernetesPrefix = '/registry/';

/** The revision bump that etcd's disaster recovery guide suggests: more than a week of 1,500 writes a second. */
const kubernetesBump = 1_000_000_000;

interface Prepared extends Omit<RestoreResult, 'restored'> {
  run(): Promise<RestoreResult>;
}

/**
 * Reads the snapshot and computes the revision bump. Nothing is written until the result's `run` is called.
 * @param usedRevision - The revision at which an earlier restore started. Clients may have cached later revisions.
 */
async function prepare(
  engine: EngineName,
  layout: RestoreLayout,
  options: RestoreOptions,
  usedRevision: number,
): Promise<Prepared> {
  const { file, skipHashCheck, signal } = options;
  const { summarizeSnapshot } = await import('#cluster/snapshots');
  const summary = await summarizeSnapshot(file, kubernetesPrefix, { signal });
  const isKubernetes = summary.hasPrefix;
  const bump = options.bump ?? (isKubernetes ? kubernetesBump + Math.max(0, usedRevision - summary.revision) : 0);
  const order = { ...layout, file, skipHashCheck, bump };
  const result = { engine, targets: layout.targets, revision: summary.revision + bump, bump, isKubernetes };
  const restore = () => enginesByName[engine].restoreSnapshot(order, summary, options);
  return { ...result, run: async () => ({ ...result, restored: await restore() }) };
}

/**
 * Creates one member's data from a snapshot, in the format of `engine`. The same snapshot gives the same result on
 * every host.
 */
export const restoreMember = async (
  engine: EngineName,
  layout: RestoreLayout,
  options: RestoreOptions,
): Promise<RestoreResult> => (await prepare(engine, layout, options, 0)).run();

function layoutOf({ cluster, members }: Plan, folderOf: (member: Member) => string): RestoreLayout {
  return {
    token: cluster.name,
    members: members.map((member) => ({ name: member.name, peerUrls: [peerUrl(member)] })),
    targets: members.map((member) => ({ name: member.name, dataDir: folderOf(member) })),
  };
}

/**
 * Records the restore in DIR and then runs it. With this order, restored data always has a record, even if the process
 * is killed.
 */
async function restoreRecorded(
  { plan, dir, now, runtime }: Workspace,
  layout: RestoreLayout,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const before = await readRestoreRecord(dir);
  const used = before?.revision ?? 0;
  // Data that is copied by hand may reach only some of the members.
  const replacesAll = runtime.driver.control !== 'none';
  const order = replacesAll ? { ...layout, supersedesAt: now() } : layout;
  const { revision, run } = await prepare(plan.cluster.engine, order, options, used);
  await writeRestoreRecord(dir, {
    ...before,
    revision: Math.max(used, revision),
    restoredRevision: revision,
    accessPending: true,
  });
  const result = await run().catch(async (error: unknown) => {
    await writeRestoreRecord(dir, before);
    throw error;
  });
  if (!enginesByName[result.engine].waitsForTokenIndex) return result;
  const patroniUsers = plan.access.users.flatMap(({ name, application }) => (application === 'patroni' ? name : []));
  if (replacesAll) return { ...result, patroniUsers };
  return { ...result, staleTokenUsers: plan.access.users.flatMap(({ name, password }) => (password ? name : [])) };
}

/**
 * Restores the data of the plan's members into DIR/restored, from where a rollout or a recovery installs it. The caller
 * must hold DIR's lock.
 */
export async function stageRestore(workspace: Workspace, options: RestoreOptions): Promise<RestoreResult> {
  const { plan, dir } = workspace;
  const layoutIn = (folder: string): RestoreLayout => layoutOf(plan, ({ name }) => join(folder, name));
  const result = await stageData(dir, (folder) => restoreRecorded(workspace, layoutIn(folder), options));
  return { ...result, targets: layoutIn(join(dir, restoredFolder)).targets };
}

/**
 * Restores the data of the plan's members without starting them. Members on this machine get it in their data folders,
 * which must be empty. For other members it is written to DIR/restored. It throws `files-refused` if a destination
 * already holds data.
 */
export const restoreAllMembers = (workspace: Workspace, options: RestoreOptions): Promise<RestoreResult> =>
  withLock(workspace.dir, { signal: options.signal }, async () => {
    const { plan, dir, now, engine, runtime } = workspace;
    const { inPlace } = runtime.driver;
    if (inPlace === undefined) return stageRestore(workspace, options);
    await inPlace.requireEmpty(dir);
    const layout = layoutOf(plan, (member) => inPlace.folder(member, dir));
    const result = await restoreRecorded(workspace, layout, options);
    const folder = result.targets[0]?.dataDir ?? '';
    await deleteRestoredData(dir);
    await recordRestoredData({ ...options, dir, now, engine }, folder);
    await inPlace.recordAddresses(dir);
    await requireReadableData(engine, folder, await engine.localVersion());
    return result;
  });

/**
 * Checks that the data in DIR/restored is for the plan's engine, which may have changed between `snapshot restore` and
 * `deploy --restore`.
 */
export async function checkRestoredEngine({ plan, dir }: Workspace): Promise<void> {
  for (const member of plan.members) {
    const data = join(dir, restoredFolder, member.name);
    if ((await dataStateAt(plan, data)) !== "another engine's") continue;
    const what = `${data} was restored for the other engine: the plan says engine: ${plan.cluster.engine}`;
    throw new WizardError('files-refused', what, {
      hint: [{ text: 'restore it again', command: ['snapshot', 'restore', 'FILE'] }],
    });
  }
}
