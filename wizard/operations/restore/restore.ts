import { open, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { SnapshotRestoreOptions, SnapshotRestoreResult, SnapshotSummary } from '#cluster/snapshots';
import { ensureFolder, syncFolder } from '#pki';
import type { DirState } from '../../dir/dir-state.ts';
import { restoredFolder } from '../../dir/layout.ts';
import { withLock } from '../../dir/lock.ts';
import { type RestoreRecord, readRestoreRecord, writeRestoreRecord } from '../../dir/restore-record.ts';
import { recordSavedSnapshot } from '../../dir/saved-snapshots.ts';
import type { Session } from '../../dir/session.ts';
import { freeRetiredPath } from '../../dir/set-aside.ts';
import { deleteRestoredData, stageData } from '../../dir/staged-data.ts';
import { snapshotName } from '../../members/client/snapshot-save.ts';
import { enginesByName } from '../../members/engine/engines.ts';
import { recordRestoredData, requireReadableData } from '../../members/engine/restored-data.ts';
import { canStartMembers } from '../../members/runtime/runtime.ts';
import type { Workspace } from '../../members/workspace.ts';
import type { EngineName, Member, Plan } from '../../plan/plan.ts';
import { peerUrl } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { AccessOptions, AccessOutcome } from './present-access.ts';
import type { DataSources, PresentData } from './present-data.ts';

/** The user's choices, which `snapshot restore` and `recover` share. */
export interface RestoreChoices
  extends Pick<SnapshotRestoreOptions, 'skipHashCheck'>,
    Pick<AccessOptions, 'keepsUsers'> {
  /** How far to raise the revision. By default, it is raised beyond any that clients have seen. */
  readonly bump: number | undefined;
}

export interface RestoreOptions extends RestoreChoices, Pick<SnapshotRestoreOptions, 'file'>, Pick<Session, 'signal'> {
  readonly progress: (done: number, whole: number) => void;
}

/** The options for a restore of DIR's cluster. */
export interface ClusterRestoreOptions
  extends RestoreOptions,
    AccessOptions,
    DataSources,
    Pick<SnapshotRestoreOptions, 'predecessor'> {}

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
  /** Undefined for a single member, which keeps the snapshot's access. */
  readonly access?: AccessOutcome;
  /** The path of a snapshot of the data that the restore replaces. Undefined if there was none. */
  readonly replaced?: string | undefined;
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
const defaultBump = 1_000_000_000;

async function summarize({ file, signal }: RestoreOptions): Promise<SnapshotSummary> {
  const { summarizeSnapshot } = await import('#cluster/snapshots');
  return summarizeSnapshot(file, kubernetesPrefix, { signal });
}

async function restore(
  engine: EngineName,
  order: SnapshotRestoreOptions,
  summary: SnapshotSummary,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const { targets, bump } = order;
  const restored = await enginesByName[engine].restoreSnapshot(order, summary, options);
  return { engine, targets, restored, revision: summary.revision + bump, bump, isKubernetes: summary.hasPrefix };
}

/** A single member's restore has no DIR, and so can't tell what has been revoked since the snapshot. */
async function refuseStoredUsers({ file, signal }: RestoreOptions): Promise<void> {
  const { readSnapshotAccess } = await import('#cluster/snapshots');
  if ((await readSnapshotAccess(file, '\0', { signal })).users.length === 0) return;
  throw new WizardError('files-refused', '--data-dir would bring back the users, roles and passwords of the snapshot', {
    hint: 'for the present access, restore without --data-dir where DIR is; to accept those of the snapshot, add --keep-users',
  });
}

/**
 * Creates one member's data from a snapshot, in the format of `engine`. The same snapshot gives the same result on
 * every host.
 * @throws {@link WizardError} `files-refused` if the snapshot has users, unless `keepsUsers` accepts them as they are.
 */
export async function restoreMember(
  engine: EngineName,
  layout: RestoreLayout,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const { file, skipHashCheck, bump = defaultBump } = options;
  const summary = await summarize(options);
  if (!options.keepsUsers) await refuseStoredUsers(options);
  return restore(engine, { ...layout, file, skipHashCheck, bump }, summary, options);
}

/** Decides the access and the revision with which the restored cluster starts. */
async function prepare(
  workspace: Workspace,
  options: ClusterRestoreOptions,
  found: SnapshotSummary,
  present: PresentData | undefined,
) {
  const { amendAccess } = await import('#cluster/snapshots');
  const { findPresentAccess } = await import('./present-access.ts');
  const { file, skipHashCheck, predecessor, origin, keepsUsers } = options;
  const asked = { origin, keepsUsers, isKubernetes: found.hasPrefix };
  const { snapshot, replacement, outcome } = await findPresentAccess(workspace, file, present, asked);
  const revision = found.revision + Math.min(1, replacement.values.size);
  const highest = Math.max((await readRestoreRecord(workspace.dirState))?.revision ?? 0, present?.access.revision ?? 0);
  const bump = options.bump ?? defaultBump + Math.max(0, highest - revision);
  // A signed token is valid unless the auth revision has passed it, and a lost cluster's may have been any number.
  const authRevision = Math.max(replacement.authRevision + 1, revision + bump);
  const amendment = amendAccess(snapshot, { ...replacement, authRevision });
  const order = { file, skipHashCheck, predecessor, bump, amendment };
  return { order, summary: { ...found, revision } as SnapshotSummary, access: outcome };
}

/**
 * Moves the snapshot of the present data to DIR/retired, where no recovery mistakes it for the latest backup.
 * @returns Its path, relative to DIR.
 */
async function keepReplaced(
  { plan, dir, now }: Workspace,
  { source, file, access }: PresentData,
  before: RestoreRecord | undefined,
): Promise<string | undefined> {
  // An unfinished restore has kept the cluster's own data. A finished one has written to the store, to verify it.
  if (source === 'interrupted') return before?.replaced;
  if (before?.replaced !== undefined && source === 'stopped' && access.revision === before.restoredRevision)
    return before.replaced;
  const folder = await freeRetiredPath(dir, 'replaced', now());
  const path = join(folder, snapshotName(plan.cluster.name, now()));
  await using handle = await open(file, 'r+');
  await handle.sync();
  await recordSavedSnapshot(dir, file);
  await ensureFolder(join(dir, folder));
  await rename(file, join(dir, path));
  await syncFolder(join(dir, folder));
  return path;
}

/** Takes back the record of a restore that has replaced no data, and deletes the snapshot that it has kept. */
export async function forgetRestore(dirState: DirState, before: RestoreRecord | undefined): Promise<void> {
  const kept = (await readRestoreRecord(dirState))?.replaced;
  await writeRestoreRecord(dirState, before);
  if (kept !== undefined && kept !== before?.replaced)
    await rm(join(dirState.dir, dirname(kept)), { recursive: true, force: true });
}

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
  workspace: Workspace,
  layout: RestoreLayout,
  options: ClusterRestoreOptions,
): Promise<RestoreResult> {
  const { plan, dir, dirState, now, runtime } = workspace;
  const { withPresentData } = await import('./present-data.ts');
  const before = await readRestoreRecord(dirState);
  const at = now().toISOString();
  const found = await summarize(options);
  const { order, summary, access, replaced } = await withPresentData(workspace, options, async (present) => ({
    ...(await prepare(workspace, options, found, present)),
    replaced: present && (await keepReplaced(workspace, present, before)),
  }));
  const revision = summary.revision + order.bump;
  await writeRestoreRecord(dirState, {
    revision: Math.max(before?.revision ?? 0, revision),
    restoredRevision: revision,
    at,
    ...(before?.revisionPending === true && { revisionPending: true }),
    ...(replaced !== undefined && { replaced }),
  });
  // Data that is copied by hand may reach only some of the members.
  const replacesAll = canStartMembers(runtime.driver);
  const whole = { ...layout, ...order, ...(replacesAll && { supersedesAt: now() }) };
  const created = await restore(plan.cluster.engine, whole, summary, options).catch(async (error: unknown) => {
    await forgetRestore(dirState, before);
    throw error;
  });
  const result = { ...created, access, replaced: replaced && join(dir, replaced) };
  if (!enginesByName[result.engine].waitsForTokenIndex) return result;
  const patroniUsers = plan.access.users.flatMap(({ name, application }) => (application === 'patroni' ? name : []));
  if (replacesAll) return { ...result, patroniUsers };
  return { ...result, staleTokenUsers: plan.access.users.flatMap(({ name, password }) => (password ? name : [])) };
}

/**
 * Restores the data of the plan's members into DIR/restored, from where a rollout or a recovery installs it. The caller
 * must hold DIR's lock.
 */
export async function stageRestore(workspace: Workspace, options: ClusterRestoreOptions): Promise<RestoreResult> {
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
export const restoreAllMembers = (workspace: Workspace, options: ClusterRestoreOptions): Promise<RestoreResult> =>
  withLock(workspace.dir, { signal: options.signal }, async () => {
    const { plan, dir, dirState, now, engine, runtime } = workspace;
    if (runtime.driver.kind !== 'local') return stageRestore(workspace, options);
    const { data } = runtime.driver;
    await data.requireEmpty(dir);
    const layout = layoutOf(plan, (member) => data.folder(member, dir));
    const result = await restoreRecorded(workspace, layout, options);
    const folder = result.targets[0]?.dataDir ?? '';
    await deleteRestoredData(dir);
    await recordRestoredData({ ...options, dirState, now, engine }, folder);
    await data.recordAddresses(dirState);
    await requireReadableData(engine, folder, await engine.localVersion());
    return result;
  });
