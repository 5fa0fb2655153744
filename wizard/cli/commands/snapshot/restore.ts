import { existsSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { formatHexId } from '#cluster';
import { readMemberDataConfig, type SnapshotRestoreResult, snapshotStatus } from '#cluster/snapshots';
import { type ExitCode, exitCodes } from '../../../errors/errors.js';
import { command } from '../../../errors/hints.js';
import { usageError } from '../../../errors/usage.js';
import { requireAllMembersPlanned } from '../../../operations/member-state/unplanned.js';
import { applyPlanFiles } from '../../../operations/plan-files.js';
import {
  describeForeignBackup,
  isForeignStamp,
  readSnapshotStamp,
} from '../../../operations/recovery/backup-contents.js';
import { fetchBackup, locateBackup, removeFetchedBackups } from '../../../operations/recovery/backup-locations.js';
import {
  type RestoreLayout,
  type RestoreOptions,
  type RestoreResult,
  restoreAllMembers,
  restoreMember,
} from '../../../operations/restore.js';
import type { EngineName, Plan } from '../../../plan/plan.js';
import { engineNames } from '../../../plan/values.js';
import { runtimeFor } from '../../../runtime/runtimes.js';
import { pluralize } from '../../../util/format.js';
import { recordClusterAuthorities } from '../../../workspace/cluster-authorities.js';
import { restoredFolder } from '../../../workspace/layout.js';
import { openWorkspace, type Workspace } from '../../../workspace.js';
import type { Options } from '../../catalogue/options.js';
import type { Context } from '../../command.js';
import type { Terminal } from '../../terminal.js';
import { findPlan, readPlan } from '../plan-file.js';
import { sayRevision } from '../recovery-review.js';
import { restorePrefix } from './restore-prefix.js';

export async function snapshotRestoreCommand(context: Context, given: Options<'snapshot restore'>): Promise<ExitCode> {
  const restore = (file: string): Promise<ExitCode> =>
    given.prefix === undefined
      ? restoreWholeStore(context, { ...given, file })
      : restorePrefix(context, { ...given, file }, given.prefix);
  if (given.dataDir !== undefined || existsSync(given.file)) return restore(given.file);
  const workspace = openWorkspace(context, await readPlan(context));
  try {
    return await restore(await fetchBackup(workspace, await locateBackup(workspace, given.file)));
  } finally {
    await removeFetchedBackups(context.dir);
  }
}

async function restoreWholeStore(context: Context, given: Options<'snapshot restore'>): Promise<ExitCode> {
  const { terminal, dir, signal } = context;
  const options = {
    file: resolve(given.file),
    skipHashCheck: given.skipHashCheck === true,
    bump: bumpOf(given),
    signal,
    progress: (done: number, whole: number): void =>
      terminal.progress(`restoring: ${Math.floor((100 * done) / Math.max(1, whole))} %`),
  };
  if (typeof given.dataDir === 'string') {
    const layout = memberLayout(given);
    const engine = engineOf(given) ?? (await findPlan(context))?.cluster.engine ?? 'included';
    sayRestored(terminal, given, await restoreMember(engine, layout, options));
    terminal.say(formatNotes[engine]);
    terminal.say(
      `users and roles are those of the snapshot; once the cluster runs, ${command('bootstrap')} applies the plan`,
    );
    return exitCodes.done;
  }
  const plan = await readPlan(context);
  if ((engineOf(given) ?? plan.cluster.engine) !== plan.cluster.engine)
    throw usageError(`the plan says engine: ${plan.cluster.engine}`, 'omit --engine, or change the engine in the plan');
  const wasCompared = await requireAllMembersPlanned(plan, context);
  if (!wasCompared && !runtimeFor(plan).layout.hasMemberFiles)
    terminal.warn(
      `no member responds, so the member list was not checked. Only ${plan.members.map(({ name }) => name).join(', ')} will be restored: add any other member to the plan first, or stop it`,
    );
  const mayReplace = given.yes === true || terminal.interactive;
  const { driver, layout } = runtimeFor(plan);
  const isDeployed = await driver.isDeployed(dir);
  if (mayReplace && isDeployed) await applyPlanFiles(context, plan);
  const inherited = await findInheritedAuthorities(openWorkspace(context, plan), options.file);
  // The next backups have the snapshot's stamp, until a host writes its own.
  const inherit = async (): Promise<void> => {
    if (inherited.length > 0) await recordClusterAuthorities(dir, inherited);
  };
  if (mayReplace && (isDeployed || (await driver.inPlace?.hasData(dir)))) {
    await replaceData(context, given, plan, options);
    await inherit();
    return exitCodes.done;
  }
  sayRestored(terminal, given, await restoreAllMembers(plan, { ...options, dir, now: context.now }));
  await inherit();
  if (mayReplace && layout.kubeadmPki !== undefined)
    await (await import('../deploy.js')).deployCommand(context, { restore: true, yes: given.yes });
  else terminal.say(`next: ${runtimeFor(plan).texts.startRestored}`);
  return exitCodes.done;
}

/** The CA of a snapshot from another cluster with the same name, which it warns of. */
async function findInheritedAuthorities(workspace: Workspace, file: string): Promise<readonly string[]> {
  const { plan, dir, report } = workspace;
  const stamp = await readSnapshotStamp(workspace, file);
  if (stamp?.authority === undefined || !(await isForeignStamp(dir, stamp))) return [];
  report.warn(describeForeignBackup(plan.cluster.name, basename(file)));
  return [stamp.authority];
}

/** Stops the members, moves their data aside, and starts them on the snapshot. */
async function replaceData(
  context: Context,
  given: Options<'snapshot restore'>,
  plan: Plan,
  options: RestoreOptions,
): Promise<void> {
  const { terminal, dir, signal } = context;
  const { recoverWithReview } = await import('../recover/recover.js');
  const targets = plan.members.map((member) => ({
    name: member.name,
    dataDir: runtimeFor(plan).driver.inPlace?.folder(member, dir) ?? join(dir, restoredFolder, member.name),
  }));
  await recoverWithReview(context, given, plan, {
    replacements: new Map(),
    restores: true,
    findBackup: async () => ({ ...(await snapshotStatus(options.file, { signal })), ...options, path: options.file }),
    onRestored: (result) => sayRestored(terminal, given, { ...result, targets }),
  });
}

const formatNotes: Readonly<Record<EngineName, string>> = {
  included: 'this data is for the included store (quorate serve); etcd cannot read it, and needs --engine etcd',
  etcd: 'this data is for etcd; the included store (quorate serve) cannot read it, and needs --engine included',
};

function engineOf({ engine }: Options<'snapshot restore'>): EngineName | undefined {
  const known = engineNames.find((each) => each === engine);
  if (engine === undefined || known !== undefined) return known;
  throw usageError(`--engine ${String(engine)}: unknown engine`, `use ${engineNames.join(' or ')}`);
}

function sayRestored(terminal: Terminal, { json }: Options<'snapshot restore'>, result: RestoreResult): void {
  const { engine, restored, revision, bump } = result;
  const targets = result.targets.map(({ name, dataDir }) => ({ name, dataDir }));
  const common = { engine, revision, bumpedBy: bump, restored: targets };
  if (json !== true) for (const { name, dataDir } of targets) terminal.result(`${name}  ${dataDir}`);
  if (typeof restored === 'string') {
    if (json === true) terminal.json({ tool: restored, ...common });
    terminal.done(`data prepared by ${restored}`);
  } else {
    const { clusterId, members, ...state } = restored;
    const ids = {
      clusterId: formatHexId(clusterId),
      members: members.map(({ id, name }) => ({ id: formatHexId(id), name })),
    };
    if (json === true) terminal.json({ ...common, ...state, ...ids });
    terminal.done(summary(restored));
    if (!restored.authEnabled)
      terminal.warn(`auth is disabled in this snapshot; once the cluster runs, ${command('bootstrap')} enables it`);
  }
  sayRevision(terminal, result);
}

const summary = ({ revision, changes, leases, users, roles, authEnabled }: SnapshotRestoreResult): string =>
  [
    `revision ${revision}`,
    pluralize(changes, 'key change'),
    pluralize(leases, 'lease'),
    pluralize(users, 'user'),
    pluralize(roles, 'role'),
    `auth ${authEnabled ? 'enabled' : 'disabled'}`,
  ].join(', ');

const memberFlags = {
  name: 'name',
  dataDir: 'data-dir',
  walDir: 'wal-dir',
  initialCluster: 'initial-cluster',
  initialClusterToken: 'initial-cluster-token',
  initialAdvertisePeerUrls: 'initial-advertise-peer-urls',
} as const;

/** Restores a single member. Its flags are parsed and checked as by `serve`. */
function memberLayout(given: Options<'snapshot restore'>): RestoreLayout {
  const flags = Object.entries(memberFlags).flatMap(([option, flag]) => {
    const value = given[option as keyof typeof memberFlags];
    return typeof value === 'string' ? [`--${flag}=${value}`] : [];
  });
  const { name: own, walDir, ...config } = readMemberDataConfig(flags);
  return {
    token: config.initialClusterToken,
    members: config.initialCluster.map(({ name, urls }) => ({ name, peerUrls: urls.map(({ text }) => text) })),
    targets: [
      { name: own, dataDir: resolve(config.dataDir), ...(walDir === undefined ? {} : { walDir: resolve(walDir) }) },
    ],
  };
}

/**
 * The revision bump; undefined if it depends on the snapshot's contents. The first two options are named as in etcdutl.
 */
function bumpOf({ bumpRevision, markCompacted, keepRevision }: Options<'snapshot restore'>): number | undefined {
  if (bumpRevision === undefined && markCompacted !== true) return keepRevision === true ? 0 : undefined;
  if (keepRevision === true)
    throw usageError('--keep-revision excludes --bump-revision and --mark-compacted', 'omit one or the other');
  if (bumpRevision === undefined || markCompacted !== true)
    throw usageError(
      '--bump-revision and --mark-compacted must be used together',
      'use both or none: otherwise watching clients could miss changes',
    );
  const bump = Number(bumpRevision);
  if (/^\d{1,15}$/.test(String(bumpRevision)) && bump > 0) return bump;
  throw usageError(`--bump-revision ${String(bumpRevision)}: must be a whole number above 0`);
}
