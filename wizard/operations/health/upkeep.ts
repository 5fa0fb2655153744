// Backups and other upkeep that fail, or no longer run. Pure.

import { type DoctorFinding, doctorWarningFinding } from '../../doctor/finding.js';
import { backupSettings } from '../../plan/plan.js';
import { commonLayout } from '../../runtime/host-layout.js';
import { escapeInvisible, pluralize } from '../../text/shown.js';
import { type Health, ifReadable } from './health.js';
import type { StatusReport } from './report.js';

const hourMs = 3_600_000;

/** @param prefix of the systemd units on the hosts */
export function hostUpkeepProblems(
  { hostUpkeep }: StatusReport,
  everyHours: number,
  prefix: string,
  now: Date,
): DoctorFinding[] {
  if (hostUpkeep === undefined) return [];
  const { lastBackup, failures } = hostUpkeep;
  const hint = `on the hosts: journalctl --unit=${prefix}-upkeep`;
  const found = failures.map(({ member, error }) =>
    doctorWarningFinding('upkeep-late', member, `upkeep on its host: ${escapeInvisible(error)}`, hint),
  );
  if (lastBackup === undefined) return found;
  const hours = Math.floor((now.getTime() - Date.parse(lastBackup)) / hourMs);
  if (hours < 2 * everyHours) return found;
  const what = `the last good backup is ${pluralize(hours, 'hour')} old`;
  return [doctorWarningFinding('upkeep-late', 'the hosts', what, hint), ...found];
}

export function upkeepProblems({ plan, cluster, overdueTasks }: Health, now: Date): DoctorFinding[] {
  const hint = [{ command: ['upkeep'] }, { text: 'to schedule it', command: ['upkeep', '--install'] }];
  const found = overdueTasks.map((late) => doctorWarningFinding('upkeep-late', 'upkeep', late, hint));
  const report = ifReadable(cluster)?.report;
  if (report?.hostUpkeep === undefined) return found;
  return [...found, ...hostUpkeepProblems(report, backupSettings(plan).everyHours, commonLayout(plan).prefix, now)];
}
