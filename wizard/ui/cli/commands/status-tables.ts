// The human-readable output of `quorate status`.

import { quoteShellIfNeeded } from '#templates';
import { kitsFolder } from '../../../dir/layout.ts';
import { type DoctorFinding, groupFindings } from '../../../doctor/finding.ts';
import { enginesByName } from '../../../members/engine/engines.ts';
import { areStopped, memberLabel } from '../../../operations/health/members.ts';
import {
  type CertificateReport,
  certificateLabel,
  formatDaysLeft,
  isRenewalDue,
  type MemberReport,
  type StatusReport,
} from '../../../operations/health/report.ts';
import type { EngineName } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import { escapeInvisible, formatMegabytes, formatTimestamp, pluralize } from '../../../util/format.ts';
import { stableNodePath } from '../../../util/macos.ts';
import { mainScriptPath } from '../../../version.ts';
import type { Context } from '../command.ts';
import type { Terminal } from '../terminal.ts';

const shown = (value: number | string | undefined): string => (value === undefined ? '-' : String(value));

const figureHeads = ['PID', 'TERM', 'APPLIED', 'REVISION', 'STORE'];

const figuresOf = ({ pid, term, appliedIndex, revision, dbSize }: MemberReport): string[] => [
  ...[pid, term, appliedIndex, revision].map(shown),
  dbSize === undefined ? '-' : formatMegabytes(dbSize),
];

/**
 * Builds the table of members, including its header row.
 * @param hasVersions - Whether the members report their engine's version, and not only the API version.
 */
function memberRows(members: readonly MemberReport[], hasVersions = false): readonly (readonly string[])[] {
  const hasFigures = members.some(({ pid, term }) => pid !== undefined || term !== undefined);
  const versions = members.map(({ quorateVersion, version, release }) => quorateVersion ?? version ?? release);
  const showsVersions = hasVersions && versions.some((each) => each !== undefined);
  const rows = members.map((member, at) => [
    member.name,
    member.ended === undefined ? member.state : 'not running',
    member.endpoint,
    ...(hasFigures ? figuresOf(member) : []),
    ...(showsVersions ? [escapeInvisible(shown(versions[at]))] : []),
  ]);
  return [
    ['MEMBER', 'STATE', 'ENDPOINT', ...(hasFigures ? figureHeads : []), ...(showsVersions ? ['VERSION'] : [])],
    ...rows,
  ];
}

const certificateRow = (report: CertificateReport): string[] => [
  certificateLabel(report),
  formatDaysLeft(report),
  report.path,
  report.reason ?? (report.kind === 'device' ? 'has stopped renewing' : ''),
];

/** The most certificates that a summary lists individually. */
const maxListed = 20;

export function healthOf({ healthy, members }: StatusReport, terminal: Terminal): string {
  if (healthy) return terminal.paint('green', 'healthy');
  return terminal.paint('red', areStopped(members) ? 'not running' : 'not healthy');
}

/**
 * Prints the table of members, and the reasons of failures below it, where there is room. The brief form omits Raft's
 * counters while the cluster is healthy.
 */
export function sayMembers(terminal: Terminal, { members, healthy }: StatusReport, hasVersions: boolean): void {
  const rows = memberRows(members, hasVersions);
  const omitted = terminal.isBrief ? ['PID', ...(healthy ? ['TERM', 'APPLIED'] : [])] : [];
  terminal.table(
    rows.map((row) => row.filter((_, column) => !omitted.includes(rows[0]?.[column] ?? ''))),
    ['STORE', 'VERSION'],
  );
  for (const reason of new Set(members.flatMap((member) => member.reason ?? [])))
    terminal.finding(
      `${members.flatMap((member) => (member.reason === reason ? [memberLabel(member)] : [])).join(', ')}: ${reason}`,
    );
}

const nextExpiry = (certificates: readonly CertificateReport[]): string =>
  `the next expires in ${pluralize(Math.min(...certificates.map(({ daysLeft = 0 }) => daysLeft)), 'day')}`;

/**
 * Prints the table of certificates. The brief form lists only those that need attention. The full form counts healthy
 * user certificates instead of listing them if there are many, unless --verbose is given.
 */
export function sayCertificates(terminal: Terminal, certificates: readonly CertificateReport[], now: Date): void {
  const isFine = (each: CertificateReport): boolean =>
    each.daysLeft !== undefined && each.reason === undefined && !isRenewalDue(each, now);
  // Certificates that could not be checked are not flagged: the table of members already shows which do not respond.
  const silent = certificates.filter(
    ({ kind, daysLeft }) => daysLeft === undefined && (kind === 'served' || kind === 'device'),
  );
  const notable = certificates.filter((each) => !isFine(each) && !silent.includes(each));
  const isFineUser = (each: CertificateReport): boolean => each.path.startsWith(`${kitsFolder}/`) && isFine(each);
  const fineUsers = certificates.filter(isFineUser);
  if (!terminal.isBrief && !terminal.verbose && fineUsers.length > maxListed) {
    sayCertificates(
      terminal,
      certificates.filter((each) => !isFineUser(each)),
      now,
    );
    terminal.result(
      `${fineUsers.length} certificates of users are fine, ${nextExpiry(fineUsers)} (--verbose lists them)`,
    );
    return;
  }
  const listed = terminal.isBrief ? notable.slice(0, maxListed) : certificates;
  if (listed.length > 0) terminal.table([['CERTIFICATE', 'VALID', 'FILE', ''], ...listed.map(certificateRow)]);
  if (listed.length === certificates.length) return;
  const fine = certificates.filter(isFine);
  const count = pluralize(fine.length, listed.length === 0 ? 'certificate' : 'other certificate');
  const parts = [
    notable.length > maxListed && `${notable.length - maxListed} more need attention (--verbose)`,
    fine.length > 0 && `${count}, ${nextExpiry(fine)}`,
    silent.length > 0 && `${silent.length} could not be checked`,
  ];
  terminal.result(parts.filter(Boolean).join('; '));
}

/** @param isNew - Whether the cluster is not installed yet. */
export function sayTables(terminal: Terminal, report: StatusReport, { now }: Context, isNew: boolean): void {
  const { cluster, engine, certificates } = report;
  const state = isNew ? terminal.paint('yellow', 'not installed yet') : healthOf(report, terminal);
  terminal.result(`${cluster} (${engine}): ${state}`);
  terminal.result('');
  sayMembers(terminal, report, true);
  terminal.result('');
  sayCertificates(terminal, certificates, now());
}

/**
 * The most findings shown for each code. One cause, such as a portal that is down, can affect thousands of
 * certificates.
 */
const maxFindingsPerCode = 10;

/** Prints findings. Those with the same hint are grouped, and the hint is printed once. */
export function sayFindings(terminal: Terminal, findings: readonly DoctorFinding[]): void {
  const limit = terminal.verbose ? findings.length : maxFindingsPerCode;
  const listed = groupFindings(findings, ({ code }) => code).flatMap((alike) => alike.slice(0, limit));
  for (const alike of groupFindings(listed, ({ hint }) => hint)) {
    for (const { severity, where, what } of alike) {
      if (severity === 'info') terminal.say(`note: ${where}: ${what}`);
      else terminal.warn(`${where}: ${what}`);
    }
    const [{ hint }] = alike;
    if (hint !== undefined) terminal.hint(hint);
  }
  const omitted = findings.length - listed.length;
  if (omitted > 0) terminal.say(`${pluralize(omitted, 'similar problem')} not shown: ${command('status --verbose')}`);
}

export async function sayBootAdvice({ terminal, dir }: Context, { engine, members }: StatusReport): Promise<void> {
  if (!members.some(({ ended }) => ended === 'machine-restarted')) return;
  terminal.say(`to start them whenever this machine starts, add this line with crontab -e:`);
  terminal.sayCommands(await bootLine(engine, dir));
}

/**
 * Prints when the last good backup was taken, and where it is.
 * @param last - The time of that backup, in ISO 8601.
 * @param wasRestored - Whether the store was ever restored, which also rolls back the hosts' reports of their backups.
 */
export function sayBackup(
  { terminal, now }: Context,
  { hostUpkeep }: StatusReport,
  last: string | undefined,
  wasRestored = false,
): void {
  if (last === undefined && hostUpkeep === undefined) return;
  const { backups = [], isUploaded = false } = hostUpkeep ?? {};
  const newest = backups.find(({ outcome }) => outcome === 'confirmed');
  const sayPlace = (): void => {
    if (newest !== undefined) terminal.result(`newest backup on a host: ${newest.path} at ${newest.member}`);
  };
  if (last !== undefined) {
    const hours = Math.floor((now().getTime() - Date.parse(last)) / 3_600_000);
    const copied = isUploaded ? ', copied with upkeep.backups.command' : '';
    terminal.result(`last good backup: ${formatTimestamp(last)} UTC, ${pluralize(hours, 'hour')} ago${copied}`);
    sayPlace();
    return;
  }
  const none = wasRestored ? 'none since the restore' : 'none yet on the hosts';
  terminal.result(`last good backup: ${backups.length > 0 && !isUploaded ? 'none on a host that is up' : none}`);
  sayPlace();
  if (hostUpkeep?.errors.length === 0) terminal.say('the hosts check every hour whether one is due');
  if (wasRestored) terminal.say(`to list earlier backups: ${command('snapshot list')}`);
}

/** A line of crontab(5) that starts the members of DIR when this machine starts. */
async function bootLine(engine: EngineName, dir: string): Promise<string> {
  // cron's PATH is minimal, so use absolute paths.
  const { searchPath = [] } = await enginesByName[engine].executable().catch(() => ({ searchPath: undefined }));
  const path = searchPath.map((folder) => `PATH=${quoteShellIfNeeded(folder)}:"$PATH"`);
  const words = [stableNodePath(), mainScriptPath, 'up', '--detach', '--dir', dir].map(quoteShellIfNeeded);
  // In a crontab, an unescaped % starts the command's standard input.
  return `@reboot ${[...path, ...words].join(' ').replaceAll('%', '\\%')}`;
}
