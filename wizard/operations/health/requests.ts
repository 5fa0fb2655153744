// Reports the access requests and keys that are waiting for an administrator's approval.

import { openHistoryFile } from '../../access/history/file.ts';
import { readWaitingRequests } from '../../access/records/decisions.ts';
import { hasPortal, withPortalRecords } from '../../access/records/synchronize.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { type DoctorFinding, doctorInfoFinding } from '../../doctor/finding.ts';
import type { Plan } from '../../plan/plan.ts';
import { formatTimestamp, pluralize } from '../../util/format.ts';

export interface WaitingRequest {
  readonly name: string;
  /** When the request expires, in ISO 8601. */
  readonly ends: string;
}

/**
 * Reads the pending requests from the portal's records.
 * @throws {@link ClusterError} if a request to the store fails.
 */
export async function observeWaitingRequests(
  plan: Plan,
  dirState: DirState,
  now: Date,
): Promise<readonly WaitingRequest[]> {
  const { dir } = dirState;
  if (!(await hasPortal(plan, dir))) return [];
  const history = await openHistoryFile(dir).read();
  const waiting = await withPortalRecords(plan, dirState, (records) => readWaitingRequests(records, history, now));
  return waiting.map(({ name, ends }) => ({ name, ends }));
}

/** Reports pending requests as a note rather than a warning, because anonymous clients can send them. */
export function requestFindings(waiting: readonly WaitingRequest[]): readonly DoctorFinding[] {
  const [first] = waiting.toSorted((a, b) => a.ends.localeCompare(b.ends));
  if (first === undefined) return [];
  const expiry = `that of ${first.name} expires at ${formatTimestamp(first.ends)} UTC`;
  const what = `${pluralize(waiting.length, 'request')} waiting for approval; ${expiry}`;
  return [doctorInfoFinding('requests-waiting', 'the portal', what, [{ command: ['access', 'requests'] }])];
}
