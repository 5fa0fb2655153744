// After a restore, only the portal's journal knows the certificates that it has issued since the snapshot.

import type { PortalView } from '../../access/records/synchronize.js';
import { command } from '../../errors/hints.js';
import { leaveStep } from '../../errors/work.js';
import type { Workspace } from '../../workspace.js';

export const portalUnreachableWarning = (): string =>
  `the portal did not answer, so certificates recorded only by the portal are not revoked yet; once it runs: ${command('apply')}`;

const enrolments: readonly string[] = ['invited', 'approved', 'signed-in', 'device-added'];

/** Leaves a step if the journal was not read, and may have certificates of these users. */
export function checkPortalRecords(
  { plan, report }: Workspace,
  { journalRead, history }: PortalView,
  names: readonly string[],
): void {
  if (journalRead) return;
  const ofJobs = plan.portal?.jobs?.map(({ user }) => user) ?? [];
  const hasEnrolled = history.some(({ user, kind }) => names.includes(user) && enrolments.includes(kind));
  if (hasEnrolled || names.some((name) => ofJobs.includes(name))) leaveStep(report, portalUnreachableWarning());
}
