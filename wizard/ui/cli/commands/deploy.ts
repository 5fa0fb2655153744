import { resolve } from 'node:path';
import { type ApplyStep, formatChangeCount } from '../../../artifacts/apply.ts';
import { requireCa } from '../../../artifacts/missing-ca.ts';
import { listPendingFields } from '../../../dir/plan-store.ts';
import { findRevokedUsersAndMembers } from '../../../dir/revoked-holders.ts';
import { silentReporter } from '../../../dir/session.ts';
import type { InstallerRelease } from '../../../members/packaging/release.ts';
import { hostUpkeepSettings } from '../../../members/runtime/host-upkeep.ts';
import { hostLayoutFor } from '../../../members/runtime/runtimes.ts';
import { openWorkspace, type Workspace } from '../../../members/workspace.ts';
import type { DeployPlanOptions } from '../../../operations/apply/deploy.ts';
import { deployPlan, listDeployedEdits, writeFilesToDeploy } from '../../../operations/apply/deploy.ts';
import { findOutdatedMembers } from '../../../operations/apply/members/check-first.ts';
import {
  fetchInstallerReleases,
  removeFromHosts,
  selectMembersByName,
  writeInstallers,
} from '../../../operations/deploy/deploy.ts';
import { recoverRevocationsFromCrl, recoverRevocationsFromHosts } from '../../../operations/deploy/recover.ts';
import { formatFields } from '../../../plan/differences.ts';
import { hasHostUpkeep, kubeadmOf, type Member, type Plan, rootUserAndRole } from '../../../plan/plan.ts';
import { planSchema } from '../../../plan/schema.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { leaveStep } from '../../../util/errors/work.ts';
import { formatNames, pluralize } from '../../../util/format.ts';
import { deploysPlan } from '../catalogue/deploy.ts';
import { type Options, parseReleaseOptions, resolveOptionalPath } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { parseInstallerOptions } from '../installer-options.ts';
import { confirmChange } from '../prompts/ask.ts';
import { type CommandResult, type SetJson, withEarlyJson } from '../result.ts';
import { adviseInstead } from '../suggestions/explain.ts';
import { formatApplySteps } from './apply.ts';
import { authOptions } from './bootstrap.ts';
import { requireConfirmation, revocationPrompt } from './confirm.ts';
import { createReviews, requireTerminalOrYes } from './deploy-review.ts';
import { suggestRunningInstallers } from './installation-steps.ts';
import { readPlan, withEditedPlan } from './plan-file.ts';
import { rolloutJson } from './rollout-json.ts';

/**
 * Runs `quorate deploy --recover`, which imports revocations after the newest copy of DIR was lost. It deploys nothing,
 * because this plan may still have users and members that were removed in the lost copy.
 */
async function deployRecoverCommand(context: Context, given: Options<'deploy'>, plan: Plan): Promise<CommandResult> {
  const { terminal, dir } = context;
  await requireConfirmation(context, given, `Continue from ${dir}? Other copies of it will be refused from now on.`);
  terminal.holdMessages();
  const options = openWorkspace(context, plan);
  const list = resolveOptionalPath(given.crl);
  const { imported, failures } = await (list === undefined
    ? recoverRevocationsFromHosts(options)
    : recoverRevocationsFromCrl(list, options));
  const { users, members } = await findRevokedUsersAndMembers({ plan, dir });
  for (const { message } of failures) leaveStep(terminal, `${message}; repeat this command when that host is back`);
  const renewed = [...members, ...users.filter((name) => name === rootUserAndRole)];
  if (renewed.length > 0)
    terminal.say(`first replace these revoked certificates: ${command('cert renew', ...renewed)}`);
  for (const name of users.filter((each) => each !== rootUserAndRole))
    terminal.say(`the certificate of ${name} is revoked; if the user was removed: ${command('user remove', name)}`);
  terminal.next(`update the plan where ${command('member list')} and ${command('access plan')} show differences`);
  terminal.next('then', command(list === undefined ? 'deploy' : 'deploy --script FOLDER'));
  return {
    json: () => ({ imported, revokedUsers: users, revokedMembers: members }),
    summary: { headline: `imported ${pluralize(imported.length, 'revocation')}; no member was changed` },
  };
}

/** All sections of the plan except `access`, for `--keep-access`. */
const withoutAccess = Object.keys(planSchema.shape).flatMap((section) => (section === 'access' ? [] : [[section]]));

export const deployCommand = (context: Context, given: Options<'deploy'>): Promise<CommandResult> =>
  withEarlyJson((setJson) => deploy(context, given, setJson));

async function deploy(session: Context, given: Options<'deploy'>, setJson: SetJson): Promise<CommandResult> {
  const fields = given.keepAccess === true ? withoutAccess : undefined;
  const { edited } = deploysPlan(given) ? await withEditedPlan(session, fields) : session;
  // New defaults are left to `apply`, which lists them.
  const context = { ...session, edited: edited && { text: edited.text } };
  const { terminal, dir } = context;
  const plan = await readPlan(context);
  const workspace = openWorkspace(context, plan);
  // For an etcd that kubeadm manages, `deploy` supports only a restore.
  const isKubeadmRestore = kubeadmOf(plan) !== undefined && given.restore === true && given.restart !== true;
  if ((given.remove || given.restart) && plan.cluster.run === 'local') {
    const names = given.members ?? [];
    const steps = given.remove
      ? await adviseInstead('destroy', names, terminal.path(dir))
      : [{ text: 'for a rolling restart', command: ['restart', ...names] }];
    throw usageError('deploy is for servers, and these members run on this machine', steps);
  }
  if (!isKubeadmRestore) {
    // This refuses members that do not run on hosts.
    hostLayoutFor(plan);
    await requireCa(workspace);
  }
  const members = selectMembersByName(plan, given.members ?? []);
  refuseMixtures(given, members.length === plan.members.length);
  if (given.recover === true) return deployRecoverCommand(context, given, plan);
  if (given.remove === true) return remove(context, given, workspace, members);
  const { applied: edits, left } = await listDeployedEdits(workspace);
  // Only a dry run reviews the hosts while DIR's files are still outdated.
  let outdated: readonly Member[] = [];
  const options: DeployPlanOptions = {
    members,
    release: parseReleaseOptions(given),
    restart: given.restart === true,
    restore: given.restore === true,
    replaceCa: given.replaceCa === true,
    onlyCertificates: given.certificates === true,
    dryRun: given.dryRun === true,
    keepAccess: given.keepAccess === true,
    auth: authOptions(context, plan, { yes: given.yes }),
    reviewRevocations: revocationPrompt(context, given),
    allowsDowngrade: true,
    followsOlderEtcd: given.allowDowngrade === true,
    ...createReviews(context, given, edits, () => outdated),
    onPendingFiles(steps, revoke) {
      outdated = findOutdatedMembers(workspace, members, steps, revoke);
      printPendingFiles(context, steps, revoke);
    },
    onDeployed: (deployment) => setJson(rolloutJson(deployment)),
  };
  if (given.dryRun !== true && given.script === undefined && edits.length > 0) requireTerminalOrYes(context, given);
  if (given.dryRun !== true) terminal.holdMessages();
  if (given.script === undefined) return deployOverSsh(workspace, options, left);
  const release = await checkInstallerRelease(workspace, given);
  return writeScripts(context, given, await writeFilesToDeploy(workspace, options), members, release);
}

/** Refuses a release before DIR's files are written. Its messages are left to the step that writes the installers. */
async function checkInstallerRelease(workspace: Workspace, given: Options<'deploy'>): Promise<InstallerRelease> {
  const release = parseInstallerOptions(given);
  const report = { ...silentReporter, progress: workspace.report.progress };
  if (given.dryRun !== true && (release.etcd ?? release.architecture) !== undefined)
    await fetchInstallerReleases({ ...workspace, report }, release);
  return release;
}

async function deployOverSsh(
  workspace: Workspace,
  options: DeployPlanOptions,
  left: readonly string[],
): Promise<CommandResult> {
  const names = formatNames(await deployPlan(workspace, options));
  if (options.dryRun === true) return {};
  const headline = options.onlyCertificates
    ? `the certificates and the revocation list are up to date on the hosts of ${names}`
    : `${workspace.plan.cluster.name} is healthy: ${names}`;
  const notes = left.length === 0 ? [] : [`the edits of ${formatFields(left)} stay pending until ${command('apply')}`];
  return { summary: { headline, notes } };
}

function refuseMixtures(given: Options<'deploy'>, isAll: boolean): void {
  const isGiven = (name: keyof Options<'deploy'>): boolean => given[name] !== undefined;
  const actions = ['remove', 'script', 'restore', 'restart', 'etcd', 'program', 'node', 'replaceCa'] as const;
  if (isGiven('arch') && !isGiven('script'))
    throw usageError('--arch needs --script', 'over SSH, each host gets the release for its own processor');
  if (isGiven('crl') && !isGiven('recover')) throw usageError('--crl needs --recover');
  if (isGiven('recover') && (!isAll || ([...actions, 'dryRun', 'certificates'] as const).some(isGiven)))
    throw usageError('--recover changes no member, and takes no members or other actions', [
      { command: ['deploy', '--recover'] },
    ]);
  if (isGiven('certificates') && actions.some(isGiven))
    throw usageError('--certificates changes nothing else, and takes no other actions', [
      { command: ['deploy', '--certificates'] },
    ]);
  if (isGiven('program') && isGiven('node')) throw usageError('the file of --program has its Node.js', 'omit --node');
  if (isGiven('replaceCa') && (!isAll || isGiven('remove')))
    throw usageError('--replace-ca deploys to all members at once', [{ command: ['deploy', '--replace-ca'] }]);
  if (isGiven('replaceCa') && isGiven('script'))
    throw usageError(
      'with --script, pass --replace-ca to the generated scripts instead',
      'on each host: sh install-NAME.sh --replace-ca',
    );
  if (isGiven('remove') && isGiven('dryRun'))
    throw usageError('--remove has no dry run', 'without --yes it asks first');
}

/** Uninstalls members from their hosts, for `deploy --remove`. */
async function remove(
  context: Context,
  given: Options<'deploy'>,
  workspace: Workspace,
  members: readonly Member[],
): Promise<CommandResult> {
  const { terminal } = context;
  const names = members.map(({ name }) => name).join(', ');
  terminal.holdMessages();
  const hasGone = await removeFromHosts(workspace, members, {
    agree: () =>
      requireConfirmation(context, given, `Stop ${names}, and remove them from their hosts? This can't be undone.`),
    agreeToLoseData: async () =>
      given.yes === true
        ? given.data === true
        : confirmChange(`Delete the data of ${names} as well? This can't be undone.`),
  });
  const { plan } = workspace;
  const folders = new Set(members.map(hostLayoutFor(plan).dataFolder));
  const notes = [hasGone ? 'deleted the data' : `the data is still in ${[...folders].join(', ')} on each host`];
  if (hasHostUpkeep(plan))
    notes.push(
      `the hosts' backups of the whole store are still in ${hostUpkeepSettings(plan).backups.folder}, and are not encrypted`,
    );
  return { summary: { headline: `removed ${names} from ${pluralize(members.length, 'host')}`, notes } };
}

const maxFilesShown = 20;

/** Says what a deployment would change before it reaches the hosts: DIR's files, and the users that it removes. */
function printPendingFiles({ terminal, dir }: Context, steps: readonly ApplyStep[], revoke: readonly string[]): void {
  if (steps.length > 0) terminal.say(`would make ${formatChangeCount(steps)} in ${terminal.path(dir)}:`);
  for (const line of formatApplySteps(steps.slice(0, maxFilesShown))) terminal.say(`  ${line}`);
  if (steps.length > maxFilesShown) terminal.say(`  and ${steps.length - maxFilesShown} more: ${command('plan')}`);
  if (revoke.length > 0)
    terminal.say(`would remove ${formatNames(revoke)} from the cluster, and revoke their certificates`);
}

/** Writes an installer for each host, for `deploy --script`. */
async function writeScripts(
  { terminal }: Context,
  given: Options<'deploy'>,
  workspace: Workspace,
  members: readonly Member[],
  release: InstallerRelease,
): Promise<CommandResult> {
  const folder = resolve(String(given.script));
  const what = `the installers of ${members.map(({ name }) => name).join(', ')} to ${terminal.path(folder)}`;
  if (given.dryRun === true) return { footer: [`would write ${what}`] };
  for (const path of await writeInstallers(workspace, members, folder, release)) terminal.resultForScripts(path);
  suggestRunningInstallers(terminal, members);
  const pending = workspace.edited === undefined ? [] : await listPendingFields(workspace);
  if (pending.length > 0) terminal.next(`then, for the edits of ${formatFields(pending)}`, command('apply --yes'));
  const notes = ['with --dry-run, an installer only prints what it would change'];
  return { summary: { headline: `wrote ${what}`, notes } };
}
