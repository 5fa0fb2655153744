import { computeDrift } from '../../access/drift.ts';
import type { UserOrRoleChange } from '../../access/preview.ts';
import { type DoctorFinding, dedupeAndSortFindings, doctorAdvisoryFinding } from '../../doctor/finding.ts';
import type { HostInstallation } from '../upkeep/on-host/installation.ts';
import type { Health } from './health.ts';
import { availabilityProblems } from './members.ts';
import { findProblems } from './problems.ts';
import { formatDaysLeft, isRenewalDue, type StatusReport } from './report.ts';
import type { ServiceStatus } from './services.ts';
import { hostUpkeepProblems } from './upkeep.ts';

/** What `quorate status` shows, in every format. */
export interface HealthSummary
  extends StatusReport,
    ServiceStatus,
    Pick<Health, 'lastBackup' | 'fingerprint' | 'outdated' | 'pendingOnHosts'> {
  readonly pendingAccess: readonly UserOrRoleChange[];
  readonly findings: readonly DoctorFinding[];
}

/**
 * Builds the summary that `quorate status` prints. Pure. It throws `files-refused` if root's client kit could not be
 * used.
 */
export function summarizeHealth(health: Health, now: Date): HealthSummary {
  const { cluster, services, lastBackup, fingerprint, outdated, pendingOnHosts } = health;
  if ('error' in cluster) throw cluster.error;
  const drift = cluster.access && outdated === undefined ? computeDrift(cluster.access) : undefined;
  const changes = drift !== undefined && 'changes' in drift ? drift.changes : [];
  return {
    ...cluster.report,
    ...services,
    lastBackup,
    fingerprint,
    outdated,
    pendingOnHosts,
    pendingAccess: changes.filter(({ action }) => action !== 'keep'),
    findings: findProblems(health, now),
  };
}

/**
 * Lists the problems that are visible without DIR. Pure.
 * @param installation - The member installed on this machine, if any.
 */
export function findEndpointProblems(
  report: StatusReport,
  installation: HostInstallation | undefined,
  now: Date,
): readonly DoctorFinding[] {
  const repair =
    installation === undefined
      ? 'run quorate doctor with the same options'
      : 'on the machine with DIR: quorate recover';
  const due = report.certificates.filter((each) => isRenewalDue(each, now));
  return dedupeAndSortFindings([
    ...availabilityProblems(report.members, repair),
    ...due.map((each) => {
      const code = each.standing === 'expired' ? 'expired' : 'expires-soon';
      return doctorAdvisoryFinding(code, each.path, `${each.name}: ${formatDaysLeft(each)}`, each.next);
    }),
    ...hostUpkeepProblems(report, installation?.upkeep?.backups.everyHours ?? 0, 'quorate', now),
  ]);
}
