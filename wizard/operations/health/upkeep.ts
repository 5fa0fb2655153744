// Reports backups and other upkeep tasks that fail or no longer run. Pure.

import { basename } from 'node:path';
import { upkeepFiles } from '../../dir/layout.ts';
import { type DoctorFinding, doctorInfoFinding, doctorWarningFinding } from '../../doctor/finding.ts';
import { commonLayout } from '../../members/runtime/host-layout.ts';
import { backupSettings } from '../../plan/plan.ts';
import { command } from '../../util/errors/hints.ts';
import { escapeInvisible, pluralize } from '../../util/format.ts';
import { type Health, ifReadable } from './health.ts';
import type { CertificateReport, HostBackupReport, StatusReport } from './report.ts';

const hourMs = 3_600_000;

/** How long a host may take to save its first backup. Its timer runs every hour. */
const firstBackupWithinMs = 4 * hourMs;

/**
 * Whether a host should have saved a backup by now. The age of its `admin` certificate shows that, because the
 * certificate is installed together with the timer.
 */
const isFirstBackupLate = (certificates: readonly CertificateReport[], now: Date): boolean =>
  certificates.some(
    ({ path, notBefore }) =>
      basename(path) === upkeepFiles.certificate &&
      notBefore !== undefined &&
      now.getTime() - Date.parse(notBefore) > firstBackupWithinMs,
  );

/**
 * Notes that backups exist only on the hosts. A `hostFolder` in the plan suppresses the note, because it may be mounted
 * from another machine.
 */
function offSiteProblems({ plan, lastLocalBackup = 0 }: Health, now: Date): DoctorFinding[] {
  const backups = backupSettings(plan);
  const hasLocalCopy = now.getTime() - lastLocalBackup < 2 * backups.everyHours * hourMs;
  if (hasLocalCopy || backups.command !== undefined || backups.hostFolder !== undefined) return [];
  const hint = `set upkeep.backups.command in the plan, or save one on this machine: ${command('upkeep')}`;
  return [
    doctorInfoFinding('backups-on-hosts-only', 'backups', 'they exist only on the hosts, and are lost with them', hint),
  ];
}

/** Reports if all backups are on hosts that do not respond, or if only one host has a recent backup. */
function backupCopyProblems(
  backups: readonly HostBackupReport[],
  hosts: number,
  everyHours: number,
  now: Date,
): DoctorFinding[] {
  const available = backups.filter(({ outcome }) => outcome === 'confirmed');
  if (available.length === 0 && backups.length > 0) {
    const what = `all backups are on hosts whose members do not respond: ${backups.map(({ member }) => member).join(', ')}`;
    const hint = [{ text: 'save one on this machine', command: ['snapshot', 'save'] }];
    return [doctorWarningFinding('upkeep-late', 'the hosts', what, hint)];
  }
  const [only, ...others] = available.filter(
    ({ savedAt }) => now.getTime() - Date.parse(savedAt) < 2 * everyHours * hourMs,
  );
  if (only === undefined || others.length > 0 || hosts === 1) return [];
  const what = `only the host of ${only.member} is known to have a recent backup`;
  const hint = 'the other hosts save theirs within an hour, if they are up and have this release';
  return [doctorInfoFinding('backups-on-one-host', 'backups', what, hint)];
}

/**
 * Reports failed upkeep and late backups on the hosts.
 * @param prefix - The name prefix of the systemd units on the hosts.
 */
export function hostUpkeepProblems(
  { hostUpkeep, hostUpkeepError, certificates, members }: StatusReport,
  everyHours: number,
  prefix: string,
  now: Date,
): DoctorFinding[] {
  if (hostUpkeepError !== undefined)
    return [
      doctorInfoFinding(
        'backups-unknown',
        'the hosts',
        `not verified that they save backups: ${hostUpkeepError}`,
        'run this command again',
      ),
    ];
  if (hostUpkeep === undefined) return [];
  const { lastBackup, isUploaded, backups, failures } = hostUpkeep;
  const hint = `on the hosts: journalctl --unit=${prefix}-upkeep`;
  const found = failures.map(({ member, error }) =>
    doctorWarningFinding('upkeep-late', member, `upkeep on its host: ${escapeInvisible(error)}`, hint),
  );
  if (!isUploaded) found.push(...backupCopyProblems(backups, members.length, everyHours, now));
  if (lastBackup === undefined && !isUploaded && backups.length > 0) return found;
  if (lastBackup === undefined)
    return isFirstBackupLate(certificates, now)
      ? [doctorWarningFinding('upkeep-late', 'the hosts', 'no backup has been saved yet', hint), ...found]
      : found;
  const hours = Math.floor((now.getTime() - Date.parse(lastBackup)) / hourMs);
  if (hours < 2 * everyHours) return found;
  const what = `the last good backup is ${pluralize(hours, 'hour')} old`;
  return [doctorWarningFinding('upkeep-late', 'the hosts', what, hint), ...found];
}

export function upkeepProblems(health: Health, now: Date): DoctorFinding[] {
  const { plan, cluster, overdueTasks } = health;
  const hint = [{ command: ['upkeep'] }, { text: 'to schedule it', command: ['upkeep', '--install'] }];
  const found = overdueTasks.map((late) => doctorWarningFinding('upkeep-late', 'upkeep', late, hint));
  const report = ifReadable(cluster)?.report;
  if (report === undefined) return found;
  return [
    ...found,
    ...hostUpkeepProblems(report, backupSettings(plan).everyHours, commonLayout(plan).prefix, now),
    ...(report.hostUpkeep === undefined ? [] : offSiteProblems(health, now)),
  ];
}
