import { stat } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { formatHexId } from '#cluster';
import { readMemberDataConfig, type SnapshotRestoreResult, snapshotStatus } from '#cluster/snapshots';
import { dataFolder } from '../../../../dir/layout.ts';
import { recordApplied } from '../../../../dir/record-write.ts';
import { snapshotTime } from '../../../../members/client/snapshot-save.ts';
import type { Workspace } from '../../../../members/workspace.ts';
import { plainName } from '../../../../operations/recovery/backup-contents.ts';
import { backupName } from '../../../../operations/recovery/backup-locations.ts';
import {
  describeRestoreLoss,
  replacementTargets,
  restoreCluster,
  type StepAfterRestore,
  withPlainSnapshot,
} from '../../../../operations/recovery/restore-snapshot.ts';
import {
  type ClusterRestoreOptions,
  type RestoreLayout,
  type RestoreOptions,
  type RestoreResult,
  restoreMember,
} from '../../../../operations/restore/restore.ts';
import type { EngineName } from '../../../../plan/plan.ts';
import { engineNames } from '../../../../plan/values.ts';
import { command } from '../../../../util/errors/hints.ts';
import { usageError } from '../../../../util/errors/usage.ts';
import { formatTimestamp, pluralize } from '../../../../util/format.ts';
import type { Options } from '../../catalogue/options.ts';
import type { Context } from '../../command.ts';
import type { Fact } from '../../layout.ts';
import { type CommandResult, printResult, type Summary, withEarlyJson } from '../../result.ts';
import type { Terminal } from '../../terminal.ts';
import { requireConfirmation } from '../confirm.ts';
import { findPlan, readWorkspace } from '../plan-file.ts';
import { withNewIdentity } from '../recover/new-identity.ts';
import { acceptOrigin } from '../recover/origin.ts';
import { parseRestoreChoices, readIdentityOption } from '../recover/restore-options.ts';
import {
  isOnlyRestore,
  printRecovery,
  printRestore,
  sayRestoredState,
  suggestUndo,
  warnOfStaleTokens,
} from '../recovery-review.ts';
import { refuseUnusedRelease } from '../unused-release.ts';
import { restorePrefix } from './restore-prefix.ts';

export async function snapshotRestoreCommand(
  context: Context,
  given: Options<'snapshot restore'>,
): Promise<CommandResult> {
  const { terminal, signal } = context;
  const { prefix } = given;
  const choices = parseRestoreChoices(given);
  const optionsFor = (file: string): RestoreOptions => ({
    ...choices,
    file: resolve(file),
    signal,
    progress: (done, whole) => terminal.progress(`restoring: ${Math.floor((100 * done) / Math.max(1, whole))} %`),
  });
  return withEarlyJson(async (setJson) => {
    const onRestored = (result: RestoreResult): void => {
      setJson(restoreJson(result));
      sayRestored(terminal, given, result);
    };
    if (given.dataDir !== undefined && prefix === undefined)
      return restoreOneMember(context, given, optionsFor(given.file), onRestored);
    return withPlainSnapshot(await readWorkspace(context), given.file, await readIdentityOption(given), (file, path) =>
      prefix === undefined
        ? restorePlannedMembers(context, { ...given, file: path }, optionsFor(file), onRestored)
        : restorePrefix(context, { ...given, file }, prefix, path),
    );
  });
}

/** Reports the data as soon as it is restored, because the members may then fail to start. */
type OnRestored = (result: RestoreResult) => void;

async function restoreOneMember(
  context: Context,
  given: Options<'snapshot restore'>,
  options: RestoreOptions,
  onRestored: OnRestored,
): Promise<CommandResult> {
  const { terminal } = context;
  if ((given.identity ?? given.etcd ?? given.node ?? given.program) !== undefined)
    throw usageError('--data-dir only unpacks a plain snapshot', 'omit the options for keys and programs');
  if (given.otherCluster === true)
    throw usageError('--data-dir needs an empty folder, and takes any snapshot', 'omit --other-cluster');
  const layout = memberLayout(given);
  const engine = engineOf(given) ?? (await findPlan(context))?.cluster.engine ?? 'included';
  terminal.holdMessages();
  const result = await restoreMember(engine, layout, options);
  onRestored(result);
  const notes = [
    formatNotes[engine],
    `users and roles are those of the snapshot; once the cluster runs, ${command('bootstrap')} applies the plan`,
  ];
  return { summary: { ...describePrepared(terminal, options.file, result), notes } };
}

/** Lists the folders with the restored data, on which no member has been started yet. */
const describePrepared = (terminal: Terminal, file: string, { targets }: RestoreResult): Summary => ({
  headline: `restored ${basename(file)} into these folders`,
  facts: targets.map(({ name, dataDir }): Fact => [name, terminal.path(dataDir)]),
});

async function restorePlannedMembers(
  session: Context,
  given: Options<'snapshot restore'>,
  options: RestoreOptions,
  onRestored: OnRestored,
): Promise<CommandResult> {
  const context = await withNewIdentity(session);
  const { terminal } = context;
  const workspace = await readWorkspace(context);
  refuseUnusedRelease(workspace.plan, given);
  const { engine } = workspace.plan.cluster;
  if ((engineOf(given) ?? engine) !== engine)
    throw usageError(`the plan says engine: ${engine}`, 'omit --engine, or change the engine in the plan');
  let restored: RestoreResult | undefined;
  let replaced: CommandResult = {};
  const origin = await acceptOrigin(context, workspace, given, { file: options.file, path: given.file });
  terminal.holdMessages();
  const next = await restoreCluster(
    workspace,
    { ...options, origin },
    {
      mayReplace: given.yes === true || terminal.interactive,
      async replaceData() {
        replaced = await replaceData(context, given, workspace, { ...options, origin }, onRestored);
      },
      onRestored(result) {
        restored = result;
        onRestored(result);
      },
    },
  );
  if (restored === undefined) return { ...replaced, afterwards: async () => void (await recordApplied(context)) };
  await recordApplied(context);
  return concludePrepared(session, given, workspace, restored, next);
}

/** Reports data on which no member runs yet. It is deployed afterwards, unless the user starts the members. */
function concludePrepared(
  session: Context,
  given: Options<'snapshot restore'>,
  { runtime }: Workspace,
  restored: RestoreResult,
  next: StepAfterRestore,
): CommandResult {
  const { terminal } = session;
  if (next === 'start') {
    warnOfStaleTokens(terminal, restored);
    terminal.next('to start the members on this data', runtime.texts.startRestored);
  }
  suggestUndo(terminal, given, restored);
  return {
    summary: describePrepared(terminal, given.file, restored),
    async afterwards() {
      if (next === 'start') return;
      const { deployCommand } = await import('../deploy.ts');
      const { yes, etcd, node, program } = given;
      await printResult(terminal, {}, await deployCommand(session, { restore: true, yes, etcd, node, program }));
      warnOfStaleTokens(terminal, restored);
    },
  };
}

/** Formats a snapshot's date. Snapshots do not record one, so it comes from the file name or the modification time. */
async function dateOf(cluster: string, name: string, file: string): Promise<string> {
  const time = snapshotTime(cluster, plainName(name)) ?? (await stat(file)).mtimeMs;
  return `${formatTimestamp(new Date(time).toISOString())} UTC`;
}

/** Asks for confirmation, and replaces the members' data in a recovery. */
async function replaceData(
  context: Context,
  given: Options<'snapshot restore'>,
  workspace: Workspace,
  options: RestoreOptions & Pick<ClusterRestoreOptions, 'origin'>,
  onRestored: OnRestored,
): Promise<CommandResult> {
  const { terminal, signal } = context;
  const { plan } = workspace;
  const { recoverWithReview } = await import('../recover/recover.ts');
  const targets = replacementTargets(workspace);
  const status = await snapshotStatus(options.file, { signal });
  const name = backupName(plan, given.file);
  const snapshot = `${name}, dated ${await dateOf(plan.cluster.name, name, options.file)}`;
  const { state } = await recoverWithReview(context, given, plan, {
    replacements: new Map(),
    restores: true,
    findBackup: async () => ({ ...status, file: options.file, origin: options.origin, path: given.file }),
    onRestored: (result) => onRestored({ ...result, targets }),
    async review(recovery) {
      const print = isOnlyRestore(recovery) ? printRestore : printRecovery;
      print(terminal, recovery, given.yes === true);
      if (isOnlyRestore(recovery) && given.yes !== true) terminal.warn(describeRestoreLoss(plan));
      const question = isOnlyRestore(recovery) ? `Return ${plan.cluster.name} to ${snapshot}?` : 'Take these steps?';
      await requireConfirmation(context, given, question, 'these steps were not taken');
    },
  });
  const facts: Fact[] = [
    ['Snapshot', snapshot],
    ['Previous data', describePreviousData(context, workspace)],
  ];
  return { summary: { headline: `restored ${pluralize(status.keys, 'key')}; ${state}`, facts } };
}

/** Says where the replaced data was moved. Data folders outside DIR are moved aside on their own disk. */
function describePreviousData({ terminal, dir }: Context, { plan, runtime }: Workspace): string {
  const isInDir = runtime.layout.dataFolders().length > plan.members.length;
  return isInDir ? terminal.path(join(dir, 'retired', dataFolder)) : "moved aside, on each member's disk";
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

function restoreJson({ engine, restored, revision, bump, targets, access, replaced }: RestoreResult): object {
  const common = {
    engine,
    revision,
    bumpedBy: bump,
    restored: targets.map(({ name, dataDir }) => ({ name, dataDir })),
    leftOutUsers: access?.leftOut ?? [],
    previousSnapshot: replaced,
  };
  if (typeof restored === 'string') return { tool: restored, ...common };
  const { clusterId, members, ...state } = restored;
  return {
    ...common,
    ...state,
    clusterId: formatHexId(clusterId),
    members: members.map(({ id, name }) => ({ id: formatHexId(id), name })),
  };
}

function sayRestored(terminal: Terminal, { json }: Options<'snapshot restore'>, result: RestoreResult): void {
  const { restored, targets } = result;
  if (json !== true) for (const { name, dataDir } of targets) terminal.resultForScripts(`${name}  ${dataDir}`);
  if (typeof restored === 'string') terminal.detail(`data prepared by ${restored}`);
  else {
    terminal.detail(summary(restored));
    if (!restored.authEnabled)
      terminal.warn(`auth is disabled in this snapshot; once the cluster runs, ${command('bootstrap')} enables it`);
  }
  sayRestoredState(terminal, result);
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

/** Builds the layout for restoring a single member. Its flags are parsed and checked as they are by `serve`. */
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
