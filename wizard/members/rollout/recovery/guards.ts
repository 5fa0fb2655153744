// What keeps a recovery from going ahead. Each guard returns undefined if it has no objection. Pure.

import { quorumSize } from '../../../plan/plan.ts';
import {
  findListed,
  type MemberState,
  namesOf,
  type RecoveryDecision,
  type Refusal,
  refusal,
  type StoredData,
  votersOf,
} from './model.ts';
import { isReachable, leavesHost, type Situation } from './steps.ts';

type Members = readonly MemberState[];

export const hasFiles = ({ state }: MemberState): boolean => state === 'present' || state === 'damaged';

export const storedData = ({ stored }: MemberState): StoredData | undefined =>
  stored === 'unreadable' ? undefined : stored;

/** A member that was started with an empty data folder creates a store at revision 1 before it exits. */
export const hasWrites = (member: MemberState): boolean => (storedData(member)?.revision ?? 0) > 1;

export const refuseAny = (
  reason: Refusal['reason'],
  members: Members,
  others: readonly string[] = [],
): Refusal | undefined => (members.length === 0 ? undefined : refusal(reason, namesOf(members), others));

export function requireData(members: Members): RecoveryDecision | undefined {
  const unread = members.filter((member) => hasFiles(member) && member.stored === undefined);
  return unread.length === 0 ? undefined : { kind: 'needs-data', members: namesOf(unread) };
}

/** An unreachable host may only be partitioned, so only the operator can give it up. */
export const refuseUndecidedHosts = (situation: Situation, members: Members): Refusal | undefined =>
  refuseAny(
    'undecided-hosts',
    members.filter((member) => !isReachable(member) && !leavesHost(situation, member)),
  );

/** Neither a restart nor a new member helps while a disk is full or not mounted. */
export function refuseUnusableDisks(situation: Situation, members: Members): Refusal | undefined {
  const staying = members.filter((member) => !leavesHost(situation, member));
  const unmounted = staying.filter(({ isUnmounted }) => isUnmounted === true);
  const full = staying.filter(({ isDiskFull }) => isDiskFull === true);
  return refuseAny('unmounted', unmounted) ?? refuseAny('disk-full', full);
}

/** Before a new cluster is created: a running one must not be able to go on without the members that can be stopped. */
export function refuseSplitBrain({ clusters, members }: Situation): Refusal | undefined {
  for (const cluster of clusters) {
    if (cluster.outsiders.length > 0) return refusal('outsiders', cluster.outsiders);
    const runsThere = (member: MemberState): boolean =>
      namesOf(cluster.serving).includes(member.name) || findListed(cluster.members, member)?.peerUrl === member.peerUrl;
    const stoppable = members
      .filter((member) => isReachable(member) && runsThere(member))
      .map((member) => findListed(cluster.members, member));
    const voters = votersOf(cluster.members);
    const rest = voters.filter((voter) => !stoppable.includes(voter));
    if (rest.length >= quorumSize(voters.length)) return refusal('cut-off', namesOf(rest));
  }
  return undefined;
}

interface KeptData {
  readonly names: readonly string[];
  /** Undefined for a backup. */
  readonly clusterId: string | undefined;
  isBehind(stored: StoredData): boolean;
}

/** Data that may have writes that the kept data lacks is discarded only if the operator names its member. */
export function refuseToDiscard(members: Members, kept: KeptData): RecoveryDecision | undefined {
  const having = (test: (stored: StoredData) => boolean): Members =>
    members.filter((member) => {
      const stored = storedData(member);
      return stored !== undefined && test(stored);
    });
  return (
    requireData(members) ??
    refuseAny(
      'unreadable',
      members.filter(({ state, stored }) => state === 'present' && stored === 'unreadable'),
    ) ??
    refuseAny(
      'other-cluster',
      having(({ clusterId }) => clusterId !== (kept.clusterId ?? clusterId)).filter(hasWrites),
      kept.names,
    ) ??
    refuseAny('ahead', having(kept.isBehind), kept.names)
  );
}
