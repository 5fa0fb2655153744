// The one rule that clears an owed restart. Only an observation does, and a member that does not tell keeps its entry.
// The functions are pure.

import type { OwedRestart, ProcessMark } from '../../dir/owed-restarts.ts';
import { hasStartedSince } from '../migrations/open-connections.ts';
import type { Activity } from './activity.ts';

export interface MemberObservation extends Activity {
  readonly member: string;
  /** Whether Quorate runs the member on this machine, and it has no process. */
  readonly isStopped?: boolean;
  /** Whether the caller has restarted the member since the loss, with the present revocation list. */
  readonly wasRestarted?: boolean;
}

export interface ClusterObservation {
  readonly members: readonly MemberObservation[];
  /** Whether the cluster is known to have no other members. */
  readonly isComplete: boolean;
}

/** How a member treats new connections with the certificates of an entry. */
export type Admission = 'rejects' | 'accepts' | 'unknown';

const hundredthsOf = (seconds: number): number => Math.round(seconds * 100) % 100;

/**
 * Whether a member is another process than the recorded one. Linux computes a start time from the boot time in whole
 * seconds, which moves when the clock is set, so only the fraction counts. The counters decide where etcd reports no
 * start time, as on macOS or with `ProcSubset=pid`.
 */
export function isAnotherProcess(recorded: ProcessMark, present: ProcessMark): boolean {
  const { started, counters = {} } = recorded;
  if (started !== undefined && present.started !== undefined && hundredthsOf(started) !== hundredthsOf(present.started))
    return true;
  const hasDecreased = ([name, value]: [string, number]): boolean => (present.counters?.[name] ?? value) < value;
  return Object.entries(counters).some(hasDecreased) || hasStartedSince(recorded, present);
}

/** Returns what to record for a member that still owes the restart, and undefined for one that does not. */
function settleMember(
  { kind }: OwedRestart,
  recorded: ProcessMark,
  { process, hasWatches, isStopped, wasRestarted }: MemberObservation,
  admission: Admission,
): ProcessMark | undefined {
  if (isStopped === true || (kind === 'watches' && hasWatches === false)) return undefined;
  // The certificate can connect again, so only a restart after the member has got the revocation list counts.
  if (admission === 'accepts') return {};
  if (admission === 'unknown') return recorded;
  if (wasRestarted === true) return undefined;
  if (process === undefined) return recorded;
  if (isAnotherProcess(recorded, process)) return undefined;
  return recorded.counters === undefined ? process : recorded;
}

/**
 * Applies an observation that was made after the entry had been read.
 * @returns Undefined if no member owes the restart any more.
 */
export function settleEntry(
  entry: OwedRestart,
  { members, isComplete }: ClusterObservation,
  admissionAt: (member: string) => Admission = () => 'unknown',
): OwedRestart | undefined {
  if (entry.members === undefined && !isComplete) return entry;
  const recorded = entry.members ?? Object.fromEntries(members.map(({ member }) => [member, {}]));
  const owing = Object.entries(recorded).flatMap(([name, mark]) => {
    const observed = members.find(({ member }) => member === name);
    if (observed === undefined) return isComplete ? [] : [[name, mark] as const];
    const left = settleMember(entry, mark, observed, entry.kind === 'watches' ? 'rejects' : admissionAt(name));
    return left === undefined ? [] : [[name, left] as const];
  });
  return owing.length === 0 ? undefined : { ...entry, members: Object.fromEntries(owing) };
}

/** @param all - The names of all members. */
export const owingMembers = ({ members }: OwedRestart, all: readonly string[]): readonly string[] =>
  members === undefined ? all : Object.keys(members);
