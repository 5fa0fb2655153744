import type { EtcdClient } from '#cluster';
import { backupsOf, hasHostUpkeep, type Plan } from '../plan/plan.js';
import { commonLayout } from '../runtime/hosts/layout.js';
import type { Session } from '../session.js';
import { counted, visible } from '../shown.js';
import { lastBackupTime, readReports } from '../store/upkeep-reports.js';
import { type DoctorFinding, warning } from './finding.js';

const hourMs = 3_600_000;

/** Checks what the hosts report about their backups and other upkeep. */
export async function hostUpkeepFindings(
  client: EtcdClient,
  plan: Plan,
  { signal, now }: Pick<Session, 'signal' | 'now'>,
): Promise<DoctorFinding[]> {
  if (!hasHostUpkeep(plan)) return [];
  // A cluster that does not respond is reported elsewhere.
  const reports = await readReports(client, plan.cluster.name, signal).catch(() => []);
  const hint = `on the hosts: journalctl --unit=${commonLayout(plan).prefix}-upkeep`;
  const failures = reports
    .filter(({ member }) => plan.members.some(({ name }) => name === member))
    .flatMap(({ member, errors }) => errors.map((error) => warning('upkeep-late', member, visible(error), hint)));
  const hours = Math.floor((now().getTime() - (lastBackupTime(reports) ?? now().getTime())) / hourMs);
  if (hours < 2 * backupsOf(plan).everyHours) return failures;
  return [
    warning('upkeep-late', 'the hosts', `the last good backup is ${counted(hours, 'hour')} old`, hint),
    ...failures,
  ];
}
