import { type SnapshotRestoreOptions, type SnapshotRestoreResult, summarizeSnapshot } from '#cluster/snapshots';
import { enginesByName } from '../engine/engines.js';
import { WizardError } from '../errors.js';
import type { EngineName, Plan } from '../plan/plan.js';
import { peerUrl } from '../plan/plan.js';
import { knownAddress, rememberMembers } from '../runtime/local/known-members.js';
import { dataStateAt } from '../runtime/local/member-data.js';
import { runtimeFor } from '../runtime/runtimes.js';
import type { Session } from '../session.js';
import { withLock } from '../workspace/lock.js';
import { supersedeRebuild } from '../workspace/rebuild-record.js';
import { hasRestoredAccess, readRestoreRecord, writeRestoreRecord } from '../workspace/restore-record.js';

export interface RestoreOptions
  extends Pick<SnapshotRestoreOptions, 'file' | 'skipHashCheck'>,
    Pick<Session, 'signal'> {
  /** How far to raise the revision; undefined raises it only for the data of Kubernetes. */
  readonly bump: number | undefined;
  readonly progress: (done: number, whole: number) => void;
}

/** The new cluster, and those of its members whose data is created here. */
export type RestoreLayout = Pick<SnapshotRestoreOptions, 'members' | 'token' | 'targets'>;

export interface RestoreResult {
  readonly engine: EngineName;
  readonly targets: SnapshotRestoreOptions['targets'];
  /** The contents of the snapshot; for etcd, the tool that restored it. */
  readonly restored: SnapshotRestoreResult | string;
  readonly revision: number;
  /** How far the revision was raised. */
  readonly bump: number;
  readonly isKubernetes: boolean;
}

/** The value in etcd's guide to disaster recovery: more than a week of 1,500 writes a second. */
const kubernetesBump = 1_000_000_000;

interface Prepared extends Omit<RestoreResult, 'restored'> {
  run(): Promise<RestoreResult>;
}

/** @param usedRevision where an earlier restore started; clients may have cached the revisions after it */
async function prepare(
  engine: EngineName,
  layout: RestoreLayout,
  options: RestoreOptions,
  usedRevision: number,
): Promise<Prepared> {
  const { file, skipHashCheck, signal } = options;
  const summary = await summarizeSnapshot(file, '/registry/', { signal });
  const isKubernetes = summary.hasPrefix;
  const bump = options.bump ?? (isKubernetes ? kubernetesBump + Math.max(0, usedRevision - summary.revision) : 0);
  const order = { ...layout, file, skipHashCheck, bump };
  const result = { engine, targets: layout.targets, revision: summary.revision + bump, bump, isKubernetes };
  const restore = () => enginesByName[engine].restoreSnapshot(order, summary, options);
  return { ...result, run: async () => ({ ...result, restored: await restore() }) };
}

/**
 * Creates the data of one member, in the format of `engine`. Every host gets the same result from the same file.
 * @throws like `restoreSnapshot` and `restoreWithEtcd`
 */
export const restoreMember = async (
  engine: EngineName,
  layout: RestoreLayout,
  options: RestoreOptions,
): Promise<RestoreResult> => (await prepare(engine, layout, options, 0)).run();

interface PlanRestoreOptions extends RestoreOptions, Pick<Session, 'dir'> {
  /** ` --dir DIR` if needed. */
  readonly flag: string;
}

/**
 * Creates the data of the plan's members in DIR. Members on this machine use it there; `deploy --restore` uploads it to other hosts.
 * @throws WizardError `files-refused` if there is data · like `restoreMember`
 */
export async function restoreAllMembers(plan: Plan, options: PlanRestoreOptions): Promise<RestoreResult> {
  const { cluster, members } = plan;
  const { dir, signal } = options;
  const runtime = runtimeFor(plan);
  const layout = {
    token: cluster.name,
    members: members.map((member) => ({ name: member.name, peerUrls: [peerUrl(member)] })),
    targets: members.map((member) => ({ name: member.name, dataDir: runtime.restoreTarget(member, dir) })),
  };
  return withLock(dir, { signal }, async () => {
    const before = (await readRestoreRecord(dir)) ?? { revision: 0, accessPending: false };
    const prepared = await prepare(cluster.engine, layout, options, before.revision);
    await runtime.prepareRestore(dir, options.flag);
    // First, so that restored data never exists without the record, even if this process is killed.
    await writeRestoreRecord(dir, { revision: Math.max(before.revision, prepared.revision), accessPending: true });
    const result = await prepared.run().catch(async (error: unknown) => {
      await writeRestoreRecord(dir, before);
      throw error;
    });
    // Data that is only staged supersedes an unfinished rebuild when it is deployed.
    if (await hasRestoredAccess(dir)) await supersedeRebuild(plan, dir);
    // The restored cluster has the plan's addresses, whatever the previous one had.
    for (const member of members) if (await knownAddress(dir, member.name)) await rememberMembers(dir, [member]);
    return result;
  });
}

/** The engine may have been changed between `snapshot restore` and `deploy --restore`. @throws WizardError `files-refused` */
export async function checkRestoredEngine(plan: Plan, dir: string): Promise<void> {
  for (const member of plan.members) {
    const data = runtimeFor(plan).restoreTarget(member, dir);
    if ((await dataStateAt(plan, data)) !== "another engine's") continue;
    const what = `${data} was restored for the other engine: the plan says engine: ${plan.cluster.engine}`;
    throw new WizardError('files-refused', what, { hint: 'restore it again: quorate snapshot restore FILE' });
  }
}
