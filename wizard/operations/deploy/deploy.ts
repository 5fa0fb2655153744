import { join } from 'node:path';
import coerce from 'semver/functions/coerce.js';
import { ensureFolder } from '#pki';
import { writeWithheldKits } from '../../artifacts/release-kits.ts';
import { adoptedMembers } from '../../dir/adoption.ts';
import { forgetAuth, recordInstallersWithAuth } from '../../dir/auth-state.ts';
import { forgetRun } from '../../dir/has-run.ts';
import { withLock } from '../../dir/lock.ts';
import { keepOutOfGit } from '../../dir/secret-outputs.ts';
import { matchMembers } from '../../members/client/member-match.ts';
import { fixedEtcdOnHosts, refuseFlawedEtcd } from '../../members/engine/flawed-etcd.ts';
import type { InstallerRelease, Release, ReleaseOptions } from '../../members/packaging/release.ts';
import {
  blockedSteps,
  incompleteRolloutError,
  type PlannedRollout,
  type RolloutOptions,
  retryHint,
  rollOut,
} from '../../members/rollout/rollout.ts';
import { type ChangeScope, changeScopes } from '../../members/runtime/driver.ts';
import { firstDataPacker, needsFirstData, requireInstallers } from '../../members/runtime/first-data.ts';
import { writeInstaller } from '../../members/runtime/hosts/installer.ts';
import { advanceLineage } from '../../members/runtime/hosts/lineage.ts';
import { type UninstallPrompts, uninstallMembers } from '../../members/runtime/hosts/remove.ts';
import { findDropIns } from '../../members/runtime/hosts/tree.ts';
import { releaseCallbacks } from '../../members/runtime/planned-release.ts';
import { hostLayoutFor } from '../../members/runtime/runtimes.ts';
import { withSshPool } from '../../members/runtime/ssh/ssh-pool.ts';
import { isEarly, readStage } from '../../members/runtime/stage.ts';
import { recordInstaller } from '../../members/runtime/written-installers.ts';
import type { Workspace } from '../../members/workspace.ts';
import { hasHostUpkeep, type Member, type Plan } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { usageError } from '../../util/errors/usage.ts';
import { findAddedMembers, withoutMembers } from '../member-state/added.ts';
import { observeLiveMembers, rejectSplitCluster } from '../member-state/live.ts';
import { describeAbsentMembers, requireAllMembersPlanned } from '../member-state/unplanned.ts';
import { checkStagedData } from '../restore/staged-checks.ts';
import { joinAddedMembers, prepareAddedMembers } from '../start/join.ts';
import { prepareForInstallers } from './installer-upgrade.ts';

export interface DeployOptions extends Pick<RolloutOptions, 'dryRun'> {
  /** Called before anything is changed, with the planned rollout and the members that join after it. Throw to abort. */
  readonly review?: (rollout: PlannedRollout, added: readonly Member[]) => Promise<void>;
  readonly members: readonly Member[];
  readonly release?: ReleaseOptions;
  /** Whether data that `snapshot restore` created in DIR replaces the members' own. */
  readonly restore?: boolean;
  /** Whether to restart members even if nothing has changed. */
  readonly restart?: boolean;
  /** Whether members may go back to the previous minor version of etcd. `review` has to ask the user. */
  readonly allowsDowngrade?: boolean;
  /** Whether `--allow-downgrade` was given, with which members also change to an older etcd that is installed. */
  readonly followsOlderEtcd?: boolean;
  /** Whether hosts that trust another CA get the CA of DIR. */
  readonly replaceCa?: boolean;
  /** Uploads certificates and revocation lists, and changes nothing else. */
  readonly onlyCertificates?: boolean;
}

export interface Deployment extends PlannedRollout {
  /** Describes the steps that were skipped because a host was unreachable or quorum was at risk. */
  readonly error: WizardError | undefined;
}

/** Reconciles the hosts with DIR, starts the members, and then joins added members to the cluster. */
export async function deploy(workspace: Workspace, options: DeployOptions): Promise<Deployment> {
  const { members, release = {}, restore = false, replaceCa = false, onlyCertificates = false } = options;
  if (restore) {
    await checkStagedData(workspace);
    await requireAllMembersPlanned(workspace.plan, workspace);
  }
  const scopes = new Set<ChangeScope>(onlyCertificates ? ['certificates'] : changeScopes);
  const restart = options.restart === true ? 'settings' : undefined;
  const dryRun = options.dryRun === true;
  const allAdded = restore ? [] : await findAddedMembers(workspace);
  const isSelected = ({ name }: Member): boolean => members.some((member) => member.name === name);
  const added = onlyCertificates ? [] : allAdded.filter(isSelected);
  const existing = withoutMembers(workspace, allAdded);
  const review = async (planned: PlannedRollout): Promise<void> => {
    if (!onlyCertificates) rejectPartialRestore(planned);
    await options.review?.(planned, added);
    if (!dryRun) await prepareAddedMembers(workspace, added, release);
  };
  const request = {
    members: existing.plan.members.filter(isSelected),
    scopes,
    release,
    restore,
    replaceCa,
    restart,
    allowsDowngrade: options.allowsDowngrade,
    followsOlderEtcd: options.followsOlderEtcd,
    isDeployment: !onlyCertificates,
    usesPlannedFiles: dryRun && !onlyCertificates,
  } as const;
  const rollout = await rollOut(existing, request, { review, dryRun });
  const failed = rollout.facts.filter(({ failure }) => failure !== undefined);
  const error = incompleteRolloutError(failed, blockedSteps(rollout, scopes), retryHint(failed));
  if (error !== undefined || dryRun || onlyCertificates) return { ...rollout, error };
  await requireMembership(existing, request.members);
  const all = [rollout, ...(added.length === 0 ? [] : await joinAddedMembers(workspace, added, release))];
  return { ...rollout, phases: all.flatMap(({ phases }) => phases), facts: all.flatMap(({ facts }) => facts), error };
}

/** Throws `unhealthy` if the members form separate clusters, or if the cluster lacks one of `members`. */
async function requireMembership(workspace: Workspace, members: readonly Member[]): Promise<void> {
  const live = await observeLiveMembers(workspace);
  rejectSplitCluster(live);
  if (live.list === undefined) return;
  const { entries } = matchMembers(workspace.plan.members, live.list);
  const absent = members.filter(({ name }) => !entries.has(name));
  if (absent.length > 0)
    throw new WizardError('unhealthy', describeAbsentMembers(absent.map(({ name }) => name)), {
      hint: [{ command: ['recover'] }],
    });
}

/**
 * Refuses a restore that would skip a member, because members with old and restored data would form separate clusters.
 */
function rejectPartialRestore({ deferred, facts }: PlannedRollout): void {
  if (!deferred.some(({ step }) => step.kind === 'replace-data')) return;
  const failure = facts.find((each) => each.failure !== undefined)?.failure;
  const hint = `${command('deploy')}, without names; ${command('snapshot restore')} creates data for all members`;
  throw failure ?? usageError('a restored snapshot replaces the data of all members at once', hint);
}

/** Lists the rollout's downgrades, in the form `0.2.0 -> 0.1.0`. */
export function describeDowngrades({ phases, minorChange }: PlannedRollout): readonly string[] {
  if (minorChange?.convertsData === true) return [`${minorChange.from} -> ${minorChange.to}`];
  const found = phases.flat().flatMap((step) => {
    if (step.kind !== 'switch-release' || !step.canRollBack) return [];
    const from = coerce(step.from?.version);
    const to = coerce(step.to.version);
    return from !== null && to?.compare(from) === -1 ? [`${from} -> ${to}`] : [];
  });
  return [...new Set(found)];
}

/**
 * Uninstalls members from their hosts.
 * @returns Whether their data was deleted too.
 */
export function removeFromHosts(
  workspace: Workspace,
  members: readonly Member[],
  consent: UninstallPrompts,
): Promise<boolean> {
  const context = { ...workspace, layout: hostLayoutFor(workspace.plan) };
  return withLock(workspace.dir, workspace, async () => {
    const isDataGone = await withSshPool(workspace, () => uninstallMembers(context, members, consent));
    if (members.length === workspace.plan.members.length) {
      await forgetRun(workspace.dirState);
      if (isDataGone) await forgetAuth(workspace.dirState);
    }
    return isDataGone;
  });
}

/** Throws `usage` if the release was built for another architecture than `wanted`. */
function requireArchitecture(release: Release | undefined, wanted: string | undefined): void {
  if (release?.architecture === undefined || wanted === undefined || release.architecture === wanted) return;
  throw usageError(
    `the release ${release.version} is for ${release.architecture}, not for ${wanted}`,
    '--arch and the files of --etcd, --program and --node have to agree',
  );
}

interface InstallerReleases {
  readonly release: Release | undefined;
  /** The release of Quorate for the portal and upkeep. */
  readonly toolsRelease: Release | undefined;
}

/**
 * Reads or downloads the releases that installers contain. DIR need not exist yet.
 * @throws {@link WizardError} `engine-missing` if one is unavailable, or `usage` if an option does not fit the plan.
 * @throws The error of `refuseFlawedEtcd`
 */
export async function fetchInstallerReleases(
  workspace: Workspace,
  options: InstallerRelease,
  say = (text: string): void => workspace.report.sayOnce(text),
): Promise<InstallerReleases> {
  const layout = hostLayoutFor(workspace.plan);
  const wanted = options.architecture;
  const request = { ...options, architecture: wanted, ...releaseCallbacks(workspace), say };
  const release = await layout.release(request);
  requireArchitecture(release, wanted);
  if (layout.script === 'systemd' && isEarly(await readStage(workspace)))
    await refuseFlawedEtcd(workspace, release?.version, fixedEtcdOnHosts(workspace.plan));
  const chosen = release?.architecture ?? wanted;
  const toolsRelease = await layout.toolsRelease?.({ ...request, architecture: chosen });
  requireArchitecture(toolsRelease, chosen);
  if (wanted !== undefined && (release?.architecture ?? toolsRelease?.architecture) === undefined)
    throw usageError('--arch has no effect: the installers contain no release', 'omit it');
  return { release, toolsRelease };
}

/**
 * Writes an installer for each member, for hosts without SSH.
 * @param describe - Reports which programs they contain, and for which processor.
 * @returns The paths of the installers.
 */
export async function writeInstallers(
  workspace: Workspace,
  members: readonly Member[],
  folder: string,
  options: InstallerRelease,
  describe = (text: string): void => workspace.report.sayOnce(text),
): Promise<readonly string[]> {
  const { plan, dir, dirState } = workspace;
  const adopted = await adoptedMembers(dirState);
  if (members.some(({ name }) => adopted?.has(name)))
    throw usageError('an etcd that was set up by other means can only be taken over by ssh', [{ command: ['deploy'] }]);
  const layout = hostLayoutFor(plan);
  const { release, toolsRelease } = await fetchInstallerReleases(workspace, options, describe);
  const architecture = release?.architecture ?? toolsRelease?.architecture;
  if (architecture !== undefined)
    describe(`the installers are for Linux on ${architecture}; --arch chooses another processor`);
  for (const { what, hint } of release === undefined ? [] : workspace.engine.versionWarnings(release.version))
    workspace.report.warn(`${what}; ${hint}`);
  await keepOutOfGit(
    members.map(({ name }) => join(folder, `install-${name}.sh`)),
    'name a new folder',
  );
  const upgrade = await prepareForInstallers(workspace, release?.version ?? plan.cluster.etcdVersion);
  await ensureFolder(folder);
  await requireInstallers(workspace);
  await recordInstallersWithAuth(plan, dirState);
  await writeWithheldKits(workspace);
  const lineage = await advanceLineage(plan, dirState);
  const packFirstData = firstDataPacker(workspace);
  const paths: string[] = [];
  for (const member of members) {
    const tools = hasHostUpkeep(plan) || member.name === plan.portal?.member ? toolsRelease : undefined;
    const path = await writeInstaller(member, {
      plan,
      dir,
      dirState,
      layout,
      folder,
      release,
      tools,
      requested: options,
      lineage,
      preparedFor: upgrade?.members.includes(member.name) ? upgrade.to : undefined,
      stage: await readStage(workspace),
      firstData: needsFirstData(plan) && member.joins !== true ? await packFirstData(member) : undefined,
    });
    await recordInstaller(dirState, member.name, path, options);
    paths.push(path);
  }
  return paths;
}

export async function warnOfDropIns(workspace: Workspace): Promise<void> {
  for (const path of await findDropIns(workspace))
    workspace.report.warn(`${path} is not installed; move its lines to cluster.systemd in the plan`);
}

/** Returns the named members, or all members if `names` is empty. It throws `usage` if a name is not in the plan. */
export function selectMembersByName({ members }: Plan, names: readonly string[]): readonly Member[] {
  const unknown = names.find((name) => !members.some((member) => member.name === name));
  if (unknown !== undefined) {
    const hint = `members: ${members.map(({ name }) => name).join(', ')}`;
    throw new WizardError('usage', `the plan has no member ${unknown}`, { name: unknown, hint });
  }
  return names.length === 0 ? members : members.filter(({ name }) => names.includes(name));
}
