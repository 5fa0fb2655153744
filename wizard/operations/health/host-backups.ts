// Works out which backups the hosts have, from their upkeep reports and from which members respond. Pure.

import { posix } from 'node:path';
import { confirmed, type Outcome, unverified } from '../../access/probes/verification.ts';
import { snapshotName } from '../../members/client/snapshot-save.ts';
import { lastBackupTime, type UpkeepReport } from '../../members/client/upkeep-reports.ts';
import type { HostUpkeepSettings } from '../../members/runtime/host-upkeep.ts';
import type { MemberReport, StatusReport } from './report.ts';

type BackupSettings = Pick<HostUpkeepSettings['backups'], 'folder' | 'command'>;

/** When the newest backup on a member's host was saved. */
function newestOn(member: MemberReport, report: UpkeepReport): string | undefined {
  // After a restore or a replacement, the report may be about another host.
  return member.id === undefined || member.id === report.memberId ? report.newestAt : undefined;
}

const outcomeAt = ({ state }: MemberReport): Outcome =>
  state === 'unreachable' ? unverified('its member does not respond') : confirmed;

/**
 * Summarizes the hosts' upkeep reports. A backup counts as good only if it was copied off the hosts, or if its host is
 * known to be up.
 */
export function describeHostUpkeep(
  cluster: string,
  settings: BackupSettings,
  members: readonly MemberReport[],
  reports: readonly UpkeepReport[],
): NonNullable<StatusReport['hostUpkeep']> {
  const current = reports.flatMap((report) => {
    const member = members.find(({ name }) => name === report.member);
    return member === undefined ? [] : [{ member, report }];
  });
  const backups = current
    .flatMap(({ member, report }) => {
      const savedAt = newestOn(member, report);
      if (savedAt === undefined) return [];
      const path = posix.join(settings.folder, snapshotName(cluster, new Date(savedAt)));
      return [{ member: member.name, path, savedAt, ...outcomeAt(member) }];
    })
    .sort((a, b) => Date.parse(b.savedAt) - Date.parse(a.savedAt));
  const isUploaded = settings.command !== undefined;
  const uploadedAt = lastBackupTime(reports);
  const lastBackup = isUploaded
    ? uploadedAt && new Date(uploadedAt).toISOString()
    : backups.find(({ outcome }) => outcome === 'confirmed')?.savedAt;
  const failures = current.flatMap(({ report: { member, errors } }) => errors.map((error) => ({ member, error })));
  const nodeVersions = current.map(({ report: { member, node } }) => [member, node]);
  return {
    ...(nodeVersions.length > 0 && { nodeVersions: Object.fromEntries(nodeVersions) }),
    ...(lastBackup && { lastBackup }),
    isUploaded,
    backups,
    failures,
    errors: failures.map(({ member, error }) => `${member}: ${error}`),
  };
}
