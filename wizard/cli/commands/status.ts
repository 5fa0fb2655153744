import { privateMode } from '#pki';
import { shellArgument } from '#templates';
import { accessMatrix } from '../../access/matrix.js';
import { accessOf } from '../../access/users-and-roles.js';
import { enginesByName } from '../../engine/engines.js';
import { type ExitCode, exitCodes } from '../../errors.js';
import type { Installation } from '../../operations/on-host/installation.js';
import {
  type CertificateReport,
  isDue,
  leftWords,
  type MemberReport,
  type StatusReport,
  statusOf,
  statusOfEndpoints,
} from '../../operations/status.js';
import { backupsOf, type EngineName, hasHostUpkeep, type Plan } from '../../plan/plan.js';
import { upLine } from '../../runtime/local/member-faults.js';
import { isLeftBehind } from '../../runtime/local/pid-files.js';
import { runtimeFor } from '../../runtime/runtimes.js';
import { counted, inMegabytes, shownTime, visible } from '../../shown.js';
import { savedBackups } from '../../store/backup-files.js';
import { alarmTexts } from '../../store/maintenance.js';
import { usage } from '../../usage.js';
import { program } from '../../version.js';
import { ownFingerprint } from '../../workspace/dir-copy.js';
import { stageOf } from '../../workspace/rotation-stage.js';
import { lateTasks } from '../../workspace/upkeep-record.js';
import { writeOutput } from '../output.js';
import type { Terminal } from '../terminal.js';
import { pendingAccess, sayPendingAccess } from './access/pending.js';
import type { Context } from './command.js';
import { sayPendingOnHosts } from './hosts.js';
import { installationFor } from './on-host.js';
import type { Options } from './options.js';
import { readPlan } from './plan-file.js';
import { withClient } from './store-connection.js';

const shown = (value: number | string | undefined): string => (value === undefined ? '-' : String(value));

const figureHeads = ['PID', 'TERM', 'APPLIED', 'REVISION', 'STORE'];

const figuresOf = ({ pid, term, appliedIndex, revision, dbSize }: MemberReport): string[] => [
  ...[pid, term, appliedIndex, revision].map(shown),
  dbSize === undefined ? '-' : inMegabytes(dbSize),
];

function memberRows(members: readonly MemberReport[]): readonly (readonly string[])[] {
  const hasFigures = members.some(({ pid, term }) => pid !== undefined || term !== undefined);
  const hasReleases = members.some(({ release }) => release !== undefined);
  const rows = members.map((member) => [
    ...[member.name, member.ended === undefined ? member.state : 'not running', member.endpoint],
    ...(hasReleases ? [shown(member.release)] : []),
    ...(hasFigures ? figuresOf(member) : []),
    member.reason ?? '',
  ]);
  return [
    ['MEMBER', 'STATE', 'ENDPOINT', ...(hasReleases ? ['RELEASE'] : []), ...(hasFigures ? figureHeads : []), ''],
    ...rows,
  ];
}

/** What to type next; members with the same advice share a line. */
function hintLines(members: readonly MemberReport[]): readonly string[] {
  const advised = new Map<string, string[]>();
  for (const { name, next } of members) if (next !== undefined) advised.set(next, [...(advised.get(next) ?? []), name]);
  return [...advised].map(
    ([next, names]) => `${names.length === members.length ? '' : `for ${names.join(', ')}: `}${next}`,
  );
}

/** With a clock that is behind, the CA seems not yet valid, and so does every certificate. */
const clockHint = ([authority]: readonly CertificateReport[], now: Date): readonly string[] =>
  authority?.notBefore !== undefined && now < new Date(authority.notBefore)
    ? ['set the clock of this machine: timedatectl set-ntp true']
    : [];

/** After DIR was moved, its client kits name files in the old folder. */
async function movedHint(dir: string, members: readonly MemberReport[]): Promise<readonly string[]> {
  const moved = await Promise.all(members.map(({ name, pid }) => pid !== undefined && isLeftBehind(dir, name)));
  return moved.includes(true) ? [`this folder was moved; to update paths in it: ${upLine(dir)}`] : [];
}

const certificateRow = ({ name, daysLeft, path, reason }: CertificateReport): string[] => [
  // Its name in the JSON, which programs read.
  name === 'authority' ? 'CA' : name,
  leftWords({ daysLeft }),
  path,
  reason ?? '',
];

function healthOf({ healthy, members }: StatusReport, terminal: Terminal): string {
  if (healthy) return terminal.paint('green', 'healthy');
  return terminal.paint('red', members.every(({ ended }) => ended !== undefined) ? 'not running' : 'not healthy');
}

function sayAlarms(terminal: Terminal, { members }: StatusReport): void {
  for (const kind of new Set(members.flatMap(({ alarms = [] }) => alarms)))
    terminal.warn(`alarm ${kind}: ${alarmTexts[kind]}`);
}

async function sayTables(terminal: Terminal, report: StatusReport, { dir, now, flag }: Context): Promise<void> {
  const { cluster, engine, members, certificates } = report;
  terminal.result(`${cluster} (${engine}): ${healthOf(report, terminal)}`);
  terminal.result('');
  terminal.table(memberRows(members));
  terminal.result('');
  terminal.table([['CERTIFICATE', 'VALID', 'FILE', ''], ...certificates.map(certificateRow)]);
  const due = certificates.filter((certificate) => isDue(certificate, now())).length;
  if (due > 0) terminal.say(terminal.paint('yellow', `warning: certificates that are due for renewal: ${due}`));
  const general = [
    ...clockHint(certificates, now()),
    ...(await movedHint(dir, members)),
    ...new Set(certificates.flatMap(({ next }) => next ?? [])),
  ];
  sayAlarms(terminal, report);
  const hints = [...general, ...hintLines(members)];
  if (!report.healthy && members.every(({ next }) => next === undefined))
    hints.push(`quorate recover${flag} finds the cause, and offers a repair`);
  for (const line of hints) terminal.hint(line);
  if (!members.some(({ ended }) => ended === 'machine-restarted')) return;
  terminal.say(`to start them whenever this machine starts, add this line with crontab -e:`);
  terminal.say(await bootLine(engine, dir));
}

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

function sayBackup(
  { terminal, now }: Context,
  { hostUpkeep }: StatusReport,
  last: string | undefined,
  everyHours: number,
): void {
  if (last === undefined && hostUpkeep === undefined) return;
  const hours = Math.floor((now().getTime() - Date.parse(last ?? '')) / 3_600_000);
  terminal.result('');
  terminal.result(
    `last good backup: ${last === undefined ? 'none yet' : `${shownTime(last)} UTC, ${counted(hours, 'hour')} ago`}`,
  );
  if (hostUpkeep !== undefined && hours >= 2 * everyHours)
    terminal.warn('the hosts have stopped saving backups: journalctl --unit=quorate-upkeep there shows why');
  for (const error of hostUpkeep?.errors ?? []) terminal.warn(`upkeep on the host of ${visible(error)}`);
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

/** A line of crontab(5) that starts the members of DIR when this machine starts. */
async function bootLine(engine: EngineName, dir: string): Promise<string> {
  // cron's PATH is short: programs are named in full.
  const { searchPath = [] } = await enginesByName[engine].executable().catch(() => ({ searchPath: undefined }));
  const path = searchPath.map((folder) => `PATH=${shellArgument(folder)}:"$PATH"`);
  const words = [process.execPath, program, 'up', '--detach', '--dir', dir].map(shellArgument);
  // There % begins the input of the command.
  return `@reboot ${[...path, ...words].join(' ').replaceAll('%', '\\%')}`;
}
