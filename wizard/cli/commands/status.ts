import { privateMode } from '#pki';
import { accessMatrix } from '../../access/matrix.js';
import { accessOf } from '../../access/users-and-roles.js';
import { type ExitCode, exitCodes } from '../../errors.js';
import type { Installation } from '../../operations/on-host/installation.js';
import { type StatusReport, statusOf, statusOfEndpoints } from '../../operations/status.js';
import { backupsOf, hasHostUpkeep, type Plan } from '../../plan/plan.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { savedBackups } from '../../store/backup-files.js';
import { usage } from '../../usage.js';
import { ownFingerprint } from '../../workspace/dir-copy.js';
import { stageOf } from '../../workspace/rotation-stage.js';
import { lateTasks } from '../../workspace/upkeep-record.js';
import { writeOutput } from '../output.js';
import { pendingAccess, sayPendingAccess } from './access/pending.js';
import type { Context } from './command.js';
import { sayPendingOnHosts } from './hosts.js';
import { installationFor } from './on-host.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';
import { certificateRow, healthOf, memberRows, sayAlarms, sayBackup, sayTables } from './status-tables.js';
import { withClient } from './store-connection.js';

async function writePage(
  { terminal, dir, signal, now }: Context,
  plan: Plan,
  report: StatusReport,
  file: string,
): Promise<void> {
  const [{ liveAccess }, { statusPage }] = await Promise.all([
    import('../../access/drift.js'),
    import('../../pages/status-page.js'),
  ]);
  const live = await liveAccess(plan, dir, signal);
  const [access, source] =
    'unknown' in live
      ? [accessOf(plan.access), `as in the plan, since the cluster could not be asked (${live.unknown})`]
      : [
          live.access,
          live.authIsOn
            ? 'as in the cluster'
            : 'as in the cluster, but auth is disabled: every client may do everything',
        ];
  await writeOutput(terminal, file, statusPage(report, { matrix: accessMatrix(access), source }, now()), privateMode);
}

async function statusWithoutPlan(
  context: Context,
  given: Options,
  installation: Installation | undefined,
): Promise<ExitCode> {
  const { terminal, now, signal } = context;
  if (given.html !== undefined) throw usage('--html needs the plan in DIR');
  const report = await withClient(context, given, (client) => statusOfEndpoints(client, installation, now(), signal));
  const { engine, cluster, ...known } = report;
  if (given.json === true) terminal.json(installation === undefined ? known : report);
  else {
    terminal.result(`${cluster}: ${healthOf(report, terminal)}`);
    terminal.result('');
    terminal.table(memberRows(report.members));
    if (installation !== undefined) {
      terminal.result('');
      terminal.table([['CERTIFICATE', 'VALID', 'FILE', ''], ...report.certificates.map(certificateRow)]);
    }
    sayBackup(context, report, report.hostUpkeep?.lastBackup, installation?.upkeep?.backups.everyHours ?? 0);
    sayAlarms(terminal, report);
    if (!report.healthy && installation !== undefined) terminal.hint('on the machine with DIR: quorate recover');
  }
  return report.healthy ? exitCodes.done : exitCodes.failed;
}

/** `quorate status`: exit code 1 when a member is not reachable or there is no leader. */
export async function status(context: Context, given: Options): Promise<ExitCode> {
  const { terminal, dir, now } = context;
  const { json, html } = given;
  const installation = await installationFor(context, given);
  if (installation !== undefined || given.endpoints !== undefined)
    return statusWithoutPlan(context, given, installation);
  const plan = await readPlan(context);
  const report = await statusOf(plan, dir, now(), context.signal);
  const [local] = await savedBackups(plan, dir, now());
  const lastBackup = hasHostUpkeep(plan)
    ? report.hostUpkeep?.lastBackup
    : local && new Date(local.savedAt).toISOString();
  const fingerprint = await ownFingerprint(dir);
  if (typeof html === 'string') await writePage(context, plan, report, html);
  else if (json === true)
    terminal.json({
      ...report,
      lastBackup,
      fingerprint,
      pendingOnHosts: await runtimeFor(plan).pendingChanges(dir),
      pendingAccess: report.healthy ? await pendingAccess(context, plan) : [],
    });
  else {
    await sayTables(terminal, report, context);
    sayBackup(context, report, lastBackup, backupsOf(plan).everyHours);
    if (fingerprint !== undefined) terminal.result(`fingerprint for quorate pull: ${fingerprint}`);
    await sayPendingOnHosts(context, plan);
    if (report.healthy) await sayPendingAccess(context, plan);
    for (const late of await lateTasks(plan, dir, now()))
      terminal.say(terminal.paint('yellow', `warning: quorate upkeep: ${late}`));
    if ((await stageOf(dir)) !== 'none')
      terminal.say(`a CA rotation is not finished: quorate cert rotate-ca --status${context.flag}`);
  }
  return report.healthy ? exitCodes.done : exitCodes.failed;
}
