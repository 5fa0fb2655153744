import { privateMode } from '#pki';
import { buildAccessMatrix } from '../../access/matrix.js';
import { toUsersAndRoles } from '../../access/users-and-roles.js';
import { type ExitCode, exitCodes } from '../../errors/errors.js';
import { usageError } from '../../errors/usage.js';
import { printPendingHostChanges } from '../../operations/deliveries/certificates.js';
import { describeUnplannedMembers, unplannedMembersHint } from '../../operations/members/unplanned.js';
import type { HostInstallation } from '../../operations/on-host/installation.js';
import { warnOfUnfinishedRecovery } from '../../operations/recovery/unfinished.js';
import { observeServices, serviceFindings } from '../../operations/service-findings.js';
import {
  collectClusterStatus,
  collectEndpointStatus,
  isRenewalDue,
  type StatusReport,
} from '../../operations/status.js';
import { warnOfMissingUsers } from '../../operations/users/missing.js';
import { printPendingAccess, readPendingAccessChanges } from '../../operations/users/pending-access.js';
import { backupSettings, hasHostUpkeep, type Plan, portalUrl } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { savedBackups } from '../../store/backup-files.js';
import { signingKeyFingerprint } from '../../workspace/dir-copy.js';
import { readRotationStage } from '../../workspace/rotation-stage.js';
import { overdueTasks } from '../../workspace/upkeep-record.js';
import { writeOutput } from '../output.js';
import type { Context } from './command.js';
import { findHostInstallation } from './on-host.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';
import {
  healthOf,
  sayAlarms,
  sayBackup,
  sayCertificates,
  sayMembers,
  sayProblems,
  sayTables,
} from './status-tables.js';
import { withClient } from './store-connection.js';

async function writePage(
  { terminal, dir, signal, now }: Context,
  plan: Plan,
  report: StatusReport,
  file: string,
): Promise<void> {
  const [{ readLiveAccess }, { statusPage }] = await Promise.all([
    import('../../access/drift.js'),
    import('../../pages/status-page.js'),
  ]);
  const live = await readLiveAccess(plan, dir, signal);
  const [access, source] =
    'unknown' in live
      ? [toUsersAndRoles(plan.access), `as in the plan, since the cluster could not be asked (${live.unknown})`]
      : [
          live.facts.store,
          live.authIsOn
            ? 'as in the cluster'
            : 'as in the cluster, but auth is disabled: every client may do everything',
        ];
  await writeOutput(
    terminal,
    file,
    statusPage(report, { matrix: buildAccessMatrix(access), source }, now()),
    privateMode,
  );
}

async function statusWithoutPlan(
  context: Context,
  given: Options<'status'>,
  installation: HostInstallation | undefined,
): Promise<ExitCode> {
  const { terminal, now, signal } = context;
  if (given.html !== undefined) throw usageError('--html needs the plan in DIR');
  const report = await withClient(context, given, (client) =>
    collectEndpointStatus(client, installation, now(), signal),
  );
  const { engine, cluster, ...known } = report;
  if (given.json === true) terminal.json(installation === undefined ? known : report);
  else {
    terminal.result(`${cluster}: ${healthOf(report, terminal)}`);
    terminal.result('');
    sayMembers(terminal, report, false);
    if (installation !== undefined || report.certificates.some((each) => isRenewalDue(each, now()))) {
      terminal.result('');
      sayCertificates(terminal, report.certificates, now());
    }
    sayBackup(context, report, report.hostUpkeep?.lastBackup, installation?.upkeep?.backups.everyHours ?? 0);
    sayAlarms(terminal, report);
    if (!report.healthy && installation !== undefined) terminal.hint('on the machine with DIR: quorate recover');
  }
  return report.healthy ? exitCodes.done : exitCodes.failed;
}

async function warnOfOverdueTasks({ terminal, dir, now }: Context, plan: Plan): Promise<void> {
  for (const late of await overdueTasks(plan, dir, now()))
    terminal.say(terminal.paint('yellow', `warning: quorate upkeep: ${late}`));
}

/** `quorate status`: exit code 1 when a member is not reachable or there is no leader. */
export async function statusCommand(context: Context, given: Options<'status'>): Promise<ExitCode> {
  const { terminal, dir, now } = context;
  const { json, html } = given;
  const installation = await findHostInstallation(context, given);
  if (installation !== undefined || given.endpoints !== undefined)
    return statusWithoutPlan(context, given, installation);
  const plan = await readPlan(context);
  const [report, services, outdated] = await Promise.all([
    collectClusterStatus(plan, dir, now(), context.signal),
    observeServices(plan, context),
    plan.admins &&
      import('../../operations/sharing/share.js').then((sharing) => sharing.checkForNewerCopy(context, plan)),
  ]);
  const [local] = await savedBackups(plan, dir, now());
  const lastBackup = hasHostUpkeep(plan)
    ? report.hostUpkeep?.lastBackup
    : local && new Date(local.savedAt).toISOString();
  const fingerprint = await signingKeyFingerprint(dir);
  if (typeof html === 'string') await writePage(context, plan, report, html);
  else if (json === true)
    terminal.json({
      ...report,
      ...services,
      lastBackup,
      fingerprint,
      outdated,
      pendingOnHosts: await runtimeFor(plan).driver.pendingChanges(dir),
      pendingAccess: report.healthy && outdated === undefined ? await readPendingAccessChanges(context, plan) : [],
    });
  else {
    sayTables(terminal, report, context);
    sayBackup(context, report, lastBackup, backupSettings(plan).everyHours);
    if (fingerprint !== undefined) terminal.result(`fingerprint for quorate pull: ${fingerprint}`);
    if (terminal.isOnScreen && services.portal?.running && plan.portal)
      terminal.result(`the portal is running at ${portalUrl(plan.portal)}`);
    // Advice from an outdated plan would undo the other administrator's change.
    if (outdated !== undefined) {
      sayAlarms(terminal, report);
      terminal.warn(`${outdated.what}; ${outdated.hint}`);
      await warnOfOverdueTasks(context, plan);
      return report.healthy ? exitCodes.done : exitCodes.failed;
    }
    await sayProblems(report, context);
    const isStopped = report.members.every(({ ended }) => ended !== undefined);
    for (const { where, what, hint } of isStopped ? [] : serviceFindings(plan, services, context.flag))
      terminal.warn(`${where}: ${what}. To fix it: ${hint}`);
    if (report.unplannedMembers !== undefined)
      terminal.warn(`${describeUnplannedMembers(report.unplannedMembers)}; ${unplannedMembersHint(plan)}`);
    await warnOfUnfinishedRecovery(context, plan, report.absentMembers);
    await warnOfMissingUsers(context, plan);
    await printPendingHostChanges(context, plan);
    if (report.healthy) await printPendingAccess(context, plan);
    await warnOfOverdueTasks(context, plan);
    if ((await readRotationStage(dir)) !== 'none')
      terminal.say(`a CA rotation is not finished: quorate cert rotate-ca --status${context.flag}`);
  }
  return report.healthy ? exitCodes.done : exitCodes.failed;
}
