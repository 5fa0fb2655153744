import { ClusterError } from '#cluster';
import { noEdit } from '../../../dir/plan-draft.ts';
import { silentReporter } from '../../../dir/session.ts';
import { hostPackageFindings, localPackageFindings } from '../../../doctor/debian-package.ts';
import {
  type DoctorFinding,
  doctorSkippedFinding,
  explainFinding,
  findingJson,
  groupByCause,
  lockoutsByCode,
  severityLabels,
} from '../../../doctor/finding.ts';
import type { MemberVerdict } from '../../../doctor/settings/findings.ts';
import { type DoctorReport, toDoctorReport } from '../../../doctor/skipped.ts';
import { examineUnmanagedCluster } from '../../../doctor/unmanaged.ts';
import { installedEtcdVersion } from '../../../members/engine/etcd.ts';
import { reopenWorkspace } from '../../../members/workspace.ts';
import { changePlan } from '../../../operations/change-plan.ts';
import { type Health, ifReadable } from '../../../operations/health/health.ts';
import { observeHealth } from '../../../operations/health/observe.ts';
import { findProblems } from '../../../operations/health/problems.ts';
import type { KitFolder } from '../../../operations/users/kit-folder.ts';
import type { EtcdVersion } from '../../../plan/etcd-flags.ts';
import { hasHostUpkeep } from '../../../plan/plan.ts';
import { exitCodes } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { pluralize } from '../../../util/format.ts';
import type { Options } from '../catalogue/options.ts';
import type { ConnectionOptions, Context } from '../command.ts';
import type { CommandResult } from '../result.ts';
import { printSkippedChecks, skippedSuffix } from '../skipped.ts';
import type { Terminal } from '../terminal.ts';
import { findOwnKit, kitStatus } from './kit-status.ts';
import { findHostInstallation } from './on-host.ts';
import { readWorkspace } from './plan-file.ts';
import {
  discoverOtherEndpoints,
  openStore,
  parseEndpointsOption,
  resolveConnectionOptions,
  type StoreHandle,
  withEndpointUrls,
} from './store-connection.ts';

/** Runs `quorate doctor`. Exits with 1 for errors, and with 2 if there are only warnings. */
export async function doctorCommand(context: Context, given: Options<'doctor'>): Promise<CommandResult> {
  const { terminal } = context;
  const paths = given.files ?? [];
  refuseMixtures(paths.length > 0, parseEndpointsOption(given).length > 0, given.fix === true);
  if (paths.length > 0) return doctorOfFiles(context, paths, given);
  if (given.etcdVersion !== undefined)
    throw usageError('--etcd-version is only for files', 'running members report their version');
  const kit = await kitToExamine(context, given);
  if (kit !== undefined) return kitStatus(context, kit, false);
  let found = await examine(context, given);
  if (given.fix === true && found.some(({ fixedByApply }) => fixedByApply)) {
    terminal.say('writing the files again');
    const workspace = await reopenWorkspace(context);
    // Keeps files of earlier plans: --fix must not remove anything.
    await changePlan(workspace, { edit: noEdit, keepSurplus: true });
    found = await examine(context, given);
  }
  const report = toDoctorReport(found);
  return { json: () => reportJson(report), text: () => printReport(terminal, report), ...totalsOf(terminal, report) };
}

/**
 * Returns the client kit to test if there is no plan. Kits are skipped with `--fix` and `--json`: their tests produce
 * no findings to fix, and `status` already prints them as JSON.
 */
async function kitToExamine(context: Context, given: Options<'doctor'>): Promise<KitFolder | undefined> {
  const { endpoints } = await resolveConnectionOptions(context, given);
  return endpoints !== undefined || given.json === true || given.fix === true ? undefined : findOwnKit(context);
}

async function examine(context: Context, given: Options<'doctor'>): Promise<readonly DoctorFinding[]> {
  if ((await resolveConnectionOptions(context, given)).endpoints !== undefined) {
    const found = await withAllEndpoints(context, given, (store) => examineUnmanagedCluster(store, context));
    const own = await findHostInstallation(context, given);
    return own === undefined ? found : [...found, ...(await localPackageFindings(own.member, own.dataFolder))];
  }
  const workspace = await readWorkspace(context, { allWarnings: true });
  const health = await observeHealth(workspace, 'full');
  const ofPackages = await hostPackageFindings({ ...workspace, report: silentReporter });
  return [...findProblems(health, context.now()), ...ofPackages, ...unreadRecordFindings(health)];
}

/** Reports a skipped check for each record that `observeHealth` could not read from the store. */
function unreadRecordFindings({ plan, cluster }: Health): DoctorFinding[] {
  const { report, access, waitingRequests } = ifReadable(cluster) ?? {};
  const isUnread = {
    'connections of former users': access !== undefined && 'unknown' in access,
    'waiting requests': plan.portal !== undefined && waitingRequests === undefined,
    'upkeep on the hosts': hasHostUpkeep(plan) && report?.hostUpkeep === undefined,
  };
  return Object.entries(isUnread)
    .filter(([, applies]) => applies)
    .map(([check]) => doctorSkippedFinding('the cluster', check, 'the store could not be read'));
}

const reportJson = ({ found, skipped }: DoctorReport): object => ({ found: found.map(findingJson), skipped });

/** Opens the cluster that the options name, with the endpoints of all its members. */
export async function withAllEndpoints<Result>(
  context: Context,
  given: ConnectionOptions,
  work: (store: StoreHandle) => Promise<Result>,
): Promise<Result> {
  const { terminal } = context;
  const withUrls = withEndpointUrls(given);
  const options = await resolveConnectionOptions(context, withUrls);
  const others = await discoverOtherEndpoints(context, withUrls);
  if (others.length > 0) terminal.say(`also checking the other members of the cluster: ${others.join(', ')}`);
  return withStore(context, { ...options, endpoints: [...parseEndpointsOption(options), ...others] }, work);
}

/** Refuses combinations of options that would otherwise be ignored. */
function refuseMixtures(hasFiles: boolean, hasEndpoints: boolean, fixes: boolean): void {
  if (hasFiles && hasEndpoints) throw usageError('files and --endpoints exclude each other');
  if (fixes && (hasFiles || hasEndpoints))
    throw usageError(
      '--fix works for DIR only, not for other files or clusters',
      'run it without --fix: each problem is shown with its fix',
    );
}

async function withStore<Result>(
  context: Context,
  given: ConnectionOptions,
  work: (store: StoreHandle) => Promise<Result>,
) {
  const store = await openStore(context, given).catch((error: unknown) => {
    // The checks must also run if authentication fails.
    if (!(error instanceof ClusterError)) throw error;
    context.terminal.sayOnce(`not signed in: ${error.message}`);
    return openStore(context, { ...given, user: undefined });
  });
  return work(store).finally(() => store.client.close());
}

function parseRelease(version: string | undefined): EtcdVersion | undefined {
  if (version === undefined) return undefined;
  const [, minor, patch] = /^v?3\.(\d{1,2})(?:\.(\d{1,3}))?$/.exec(version) ?? [];
  if (minor === undefined)
    throw usageError(`--etcd-version ${version} is not a version of etcd 3`, 'use one such as 3.5 or 3.6.4');
  return patch === undefined ? [3, Number(minor)] : [3, Number(minor), Number(patch)];
}

function describeMember({ where, program, starts, anonymousUrls }: MemberVerdict): string {
  if (starts === false) return `${where}: ${program} does not start`;
  const open = anonymousUrls.length === 0 ? '' : `; clients need no certificate at ${anonymousUrls.join(', ')}`;
  return `${where}: ${program} ${starts === true ? 'accepts these settings' : 'was checked in part'}${open}`;
}

async function doctorOfFiles(
  { terminal, dir, now }: Context,
  paths: readonly string[],
  given: Options<'doctor'>,
): Promise<CommandResult> {
  const { examineConfigFiles } = await import('../../../doctor/settings/findings.ts');
  const release = parseRelease(given.etcdVersion);
  const { read, members, ...report } = await examineConfigFiles(paths, {
    release,
    installed: await installedEtcdVersion(),
    dir,
    now: now(),
  });
  return {
    json: () => ({ ...reportJson(report), read, members }),
    text() {
      for (const path of read) terminal.say(`read ${path}`);
      for (const member of members) terminal.say(describeMember(member));
      printReport(terminal, report);
    },
    ...totalsOf(terminal, report),
  };
}

const colors = { error: 'red', warning: 'yellow', info: 'cyan' } as const;

export const printDoctorFindings = (terminal: Terminal, found: readonly DoctorFinding[]): void =>
  printReport(terminal, toDoctorReport(found));

/** A hint that is longer than this is printed only once. Later findings refer back to it. */
const maxRepeatedHintLength = 200;

function hintOrReference(finding: DoctorFinding, found: readonly DoctorFinding[]): string | undefined {
  const { hint } = finding;
  if (hint === undefined || hint.length <= maxRepeatedHintLength) return hint;
  const first = found.find((each) => each.hint === hint);
  return first === finding ? hint : `as for ${first?.where} above`;
}

function printReport(terminal: Terminal, { found, skipped }: DoctorReport): void {
  for (const alike of groupByCause(found)) {
    for (const { severity, where, what } of alike)
      terminal.finding(`${terminal.paint(colors[severity], severityLabels[severity])} ${where}: ${what}`);
    const [first] = alike;
    const { fixedByApply } = first;
    const next = hintOrReference(first, found);
    terminal.finding(`    why:  ${explainFinding(first)}`);
    const orFix = fixedByApply && first.command?.[0] !== 'apply' ? ` (or ${command('doctor --fix')})` : '';
    // Not wrapped, so that the command can be copied.
    if (next !== undefined)
      terminal.result(terminal.typed(`    next: ${terminal.paint('cyan', terminal.typed(next))}${orFix}`));
    const lockedOut = lockoutsByCode[first.code];
    if (lockedOut !== undefined && !fixedByApply) terminal.finding(`    note: this locks out ${lockedOut}`);
  }
  printSkippedChecks(terminal, skipped);
}

function totalsOf(terminal: Terminal, { found, skipped }: DoctorReport): Pick<CommandResult, 'footer' | 'exitCode'> {
  const count = (severity: string): number => found.filter((each) => each.severity === severity).length;
  const errors = count('error');
  const warnings = count('warning');
  const color = errors > 0 ? 'red' : warnings > 0 ? 'yellow' : 'green';
  const summary =
    errors + warnings === 0 ? 'no problems found' : `${pluralize(errors, 'error')}, ${pluralize(warnings, 'warning')}`;
  const footer = [terminal.paint(color, summary + skippedSuffix(skipped.length))];
  if (errors > 0) return { footer, exitCode: exitCodes.failed };
  const needsAction = found.some(({ severity, advisory }) => severity === 'warning' && !advisory);
  return { footer, exitCode: needsAction ? exitCodes.pending : exitCodes.done };
}
