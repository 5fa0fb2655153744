import { rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { type Restored, type RestoreOrder, restoreSnapshot, summarizeSnapshot } from '#cluster/snapshots';
import { listFolder } from '#pki';
import { shellArgument } from '#templates';
import { restoreWithEtcd } from '../engine/etcd-restore.js';
import { WizardError } from '../errors.js';
import type { Engine, Plan } from '../plan/plan.js';
import { knownAddress, rememberMembers } from '../runtime/local/known-members.js';
import { peerUrl } from '../runtime/member-settings.js';
import type { Session } from '../session.js';
import { dataFolder, memberData, restoredData, restoredFolder } from '../workspace/layout.js';
import { withLock } from '../workspace/lock.js';
import { readRestoreRecord, writeRestoreRecord } from '../workspace/restore-record.js';

export interface RestoreOptions extends Pick<RestoreOrder, 'file' | 'skipHashCheck'>, Pick<Session, 'signal'> {
  /** How far to raise the revision; undefined raises it only for the data of Kubernetes. */
  readonly bump: number | undefined;
  readonly progress: (done: number, whole: number) => void;
}

/** The new cluster, and those of its members whose data is created here. */
export type RestoreLayout = Pick<RestoreOrder, 'members' | 'token' | 'targets'>;

export interface RestoreResult {
  readonly engine: Engine;
  readonly targets: RestoreOrder['targets'];
  /** The contents of the snapshot; for etcd, the tool that restored it. */
  readonly restored: Restored | string;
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
  engine: Engine,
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
  const restore = () => (engine === 'etcd' ? restoreWithEtcd(order, summary, signal) : restoreSnapshot(order, options));
  return { ...result, run: async () => ({ ...result, restored: await restore() }) };
}

/**
 * Creates the data of one member, in the format of `engine`. Every host gets the same result from the same file.
 * @throws like `restoreSnapshot` and `restoreWithEtcd`
 */
export const restoreMember = async (
  engine: Engine,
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
export async function restorePlan(plan: Plan, options: PlanRestoreOptions): Promise<RestoreResult> {
  const { cluster, members } = plan;
  const { dir, signal } = options;
  await checkNoData(plan, options);
  const layout = {
    token: cluster.name,
    members: members.map((member) => ({ name: member.name, peerUrls: [peerUrl(member)] })),
    targets: members.map(({ name }) => ({ name, dataDir: join(dir, restoredData(cluster.run, name)) })),
  };
  return withLock(dir, { signal }, async () => {
    const before = (await readRestoreRecord(dir)) ?? { revision: 0, accessPending: false };
    const prepared = await prepare(cluster.engine, layout, options, before.revision);
    // Data that was not uploaded to its hosts, and can be created again.
    if (cluster.run !== 'local') await rm(join(dir, restoredFolder), { recursive: true, force: true });
    // First, so that restored data never exists without the record, even if this process is killed.
    await writeRestoreRecord(dir, { revision: Math.max(before.revision, prepared.revision), accessPending: true });
    const result = await prepared.run().catch(async (error: unknown) => {
      await writeRestoreRecord(dir, before);
      throw error;
    });
    // The restored cluster has the plan's addresses, whatever the previous one had.
    for (const member of members) if (await knownAddress(dir, member.name)) await rememberMembers(dir, [member]);
    return result;
  });
}

/** Refuses existing data of members on this machine, with what moves all of it away. */
async function checkNoData({ cluster, members }: Plan, { dir, flag }: PlanRestoreOptions): Promise<void> {
  if (cluster.run !== 'local') return;
  const data = join(dir, dataFolder);
  for (const { name } of members) {
    const folder = join(dir, memberData(name));
    if ((await listFolder(folder)).length === 0) continue;
    // A mount point can't be moved: its own hint follows.
    if ((await stat(folder)).dev !== (await stat(data)).dev) continue;
    const [from, to] = [data, `${data}.before`].map(shellArgument);
    const hint = `stop the members and move their data away: quorate down${flag}; mv ${from} ${to}`;
    throw new WizardError('files-refused', `cannot restore into ${folder}: it is not empty`, { folder, hint });
  }
}
