// Finds access that outlasts its end date, or that is about to.

import type { AccessFacts } from '../../access/desired/facts.ts';
import { findOutdatedMembers } from '../../access/probes/end-dates.ts';
import { isPortalRunning } from '../../access/records/synchronize.ts';
import { formatHolders, restartSteps } from '../../access/restarts/messages.ts';
import type { OwedRestarts } from '../../access/restarts/open-connections.ts';
import { closingTimeMs } from '../../access/unattended-restarts.ts';
import { findEndDateProcess } from '../../dir/process-records.ts';
import { type DoctorFinding, doctorErrorFinding, doctorWarningFinding } from '../../doctor/finding.ts';
import type { Workspace } from '../../members/workspace.ts';
import { enforcerOf } from '../../plan/enforcer.ts';
import { formatNames } from '../../util/format.ts';
import { startPortalHint, unlessUnreadable } from './services.ts';

/** With an error of these codes, `status` exits with 1. */
export const isLateAccess = ({ code, severity }: DoctorFinding): boolean =>
  severity === 'error' && (code === 'watches-open' || code === 'end-date-unenforced');

export interface LateAccess {
  readonly findings: readonly DoctorFinding[];
  /** The users whose watches a finding names. */
  readonly watching: readonly string[];
}

const heldDates = ({ dates = [], users }: AccessFacts['store']) =>
  dates.filter(({ user, role }) => user !== 'root' && users.get(user)?.includes(role));

/** A member that was down when a date was set, or was rolled back since, may be the leader at that date. */
async function outdatedMemberFindings(workspace: Workspace, store: AccessFacts['store']): Promise<DoctorFinding[]> {
  const dated = heldDates(store);
  const names = dated.length === 0 ? [] : await findOutdatedMembers(workspace);
  if (names.length === 0) return [];
  const what = `the version of Quorate on ${formatNames(names)} does not end grants, so the access of ${formatHolders(dated)} may not end`;
  return [doctorWarningFinding('end-date-unenforced', 'users', what, 'upgrade the members')];
}

/** Where a job closes watches, they count once it has had its time. Elsewhere they count at once. */
export async function findLateAccess(
  workspace: Workspace,
  { store }: Pick<AccessFacts, 'store'>,
  owed: OwedRestarts,
): Promise<LateAccess> {
  const { plan, dir, dirState, runtime } = workspace;
  const enforcer = enforcerOf(plan);
  if (enforcer === 'store') return { findings: await outdatedMemberFindings(workspace, store), watching: [] };
  const isOwn = (await runtime.driver.foreignMembers(dirState)).length === 0;
  const isDead = enforcer === 'process' && isOwn && (await findEndDateProcess(dir)) === undefined;
  const hasJob = (enforcer === 'process' || enforcer === 'hosts') && isOwn && !isDead;
  const now = workspace.now().getTime();
  const findings: DoctorFinding[] = [];

  const dated = heldDates(store);
  const overdue = dated.filter(({ endsAt }) => endsAt + (enforcer === 'certificate' ? 0 : closingTimeMs) <= now);
  if (isDead && dated.length > 0) {
    const what = `the process that enforces end dates is not running, so the access of ${formatHolders(dated)} would not end`;
    const hint = [{ text: 'to start it', command: ['up', '--detach'] }];
    findings.push(doctorErrorFinding('end-date-unenforced', 'users', what, hint));
  } else if (overdue.length > 0) {
    const what = `the end date of ${formatHolders(overdue)} has passed, but etcd still has the role, and serves open connections`;
    findings.push(doctorErrorFinding('end-date-unenforced', 'users', what, [{ command: ['apply', '--live'] }]));
  } else if (
    enforcer === 'portal' &&
    dated.length > 0 &&
    !(await isPortalRunning(plan, workspace).catch(unlessUnreadable))
  ) {
    const what = `the portal, which enforces end dates, does not respond, so the access of ${formatHolders(dated)} may not end`;
    findings.push(doctorErrorFinding('end-date-unenforced', 'users', what, startPortalHint(plan, dir)));
  }

  const late = owed.unattended.filter(({ at }) => !hasJob || Date.parse(at) + closingTimeMs <= now);
  const open = owed.open.filter(({ user }) => late.some(({ users }) => users.includes(user)));
  if (open.length > 0) {
    const what = `the access of ${formatHolders(open)} has ended, but etcd keeps serving watches that were open then`;
    findings.push(doctorErrorFinding('watches-open', 'the cluster', what, restartSteps(open)));
  }
  return { findings, watching: open.map(({ user }) => user) };
}
