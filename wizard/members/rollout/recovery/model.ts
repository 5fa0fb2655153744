// What a recovery observes, what the operator chooses, and what the planner decides.

import type { LastEntry } from '#cluster/snapshots';
import { findEntry } from '../../client/member-match.ts';
import type { DataFacts } from '../../runtime/data-facts.ts';

/** An entry of a cluster's member list. */
export interface ListedMember {
  /** Empty until it has started. */
  readonly name: string;
  readonly peerUrl: string;
  readonly isLearner: boolean;
}

/** What a member has on its disk. */
export interface StoredData {
  readonly clusterId: string;
  readonly last: LastEntry;
  readonly revision: number;
  /** Empty if it was stopped before it had stored them. */
  readonly members: readonly ListedMember[];
}

/** A member of the plan. */
export interface MemberState extends DataFacts {
  readonly name: string;
  /** Where it serves, or else where it would be started. */
  readonly peerUrl: string;
  /** Absent until the planner asks for it, because the data has to be downloaded. */
  readonly stored?: StoredData | 'unreadable';
}

export interface ServingMember {
  readonly name: string;
  readonly revision: number;
  readonly appliedIndex: number;
  /** Of its keys at a common revision; undefined if it can't be compared. */
  readonly hash: number | undefined;
  /** Whether the alarm CORRUPT names it. */
  readonly isAccused: boolean;
}

/** A cluster that has a quorum. */
export interface LiveCluster {
  readonly id: string;
  readonly members: readonly (ListedMember & { readonly isServing: boolean })[];
  /** The members of the plan that serve it. */
  readonly serving: readonly ServingMember[];
  /** The peer URLs of those that serve it at other addresses than the plan's. */
  readonly outsiders: readonly string[];
  readonly alarms: readonly ('NOSPACE' | 'CORRUPT')[];
  /** Whether auth is still to be enabled. */
  readonly hasPendingAccess: boolean;
}

export interface Backup {
  readonly path: string;
  readonly revision: number;
  readonly keys: number;
}

export interface ObservedCluster {
  readonly members: readonly MemberState[];
  /** More than one is a split brain. */
  readonly clusters: readonly LiveCluster[];
  /** `none`: another tool starts the members. `restart`: they can't be started with --force-new-cluster. */
  readonly control: 'full' | 'restart' | 'none';
  /** The certificates that members or root can't do without. */
  readonly expired: readonly string[];
  /** The peer URLs of the hosts that were unreachable when a recovery gave them up. */
  readonly abandoned: readonly string[];
  /** Whether some members may have restored data, and others not yet. */
  readonly isRestoring: boolean;
  /** Whether clients may have seen later revisions than the cluster has. */
  readonly mustRaiseRevision: boolean;
  /** Absent until the planner asks for it. */
  readonly backup?: Backup;
}

/** What becomes of a member whose data the operator gives up. */
export type Fate = 'same-host' | 'other-host' | 'dropped';

export interface RecoveryChoices {
  readonly named: ReadonlyMap<string, Fate>;
  /** The members that were observed at an address that the plan file does not have yet. */
  readonly unrecorded: readonly string[];
  /** Gives up the data of all members for a backup. */
  readonly restores: boolean;
  /** `member replace`: repairs no more than the named member needs. */
  readonly onlyNamed: boolean;
}

export type DataSource =
  | { readonly kind: 'backup'; readonly backup: Backup }
  /** The data of an interrupted restore. */
  | { readonly kind: 'staged' }
  | { readonly kind: 'member'; readonly name: string };

export type RecoveryAction =
  | { readonly kind: 'stage-restore'; readonly source: DataSource }
  /** Fails if one of these members has got ahead of `keeps` since it was observed. */
  | { readonly kind: 'save-data'; readonly keeps: string }
  /** Writes the operator's choices. The step's members get new keys, or leave. */
  | {
      readonly kind: 'update-plan';
      /** The members that must never found a cluster with an empty data folder. */
      readonly joining: readonly string[];
      /** The members whose hosts may return with their data. */
      readonly abandoned: readonly string[];
      /** Whether those can learn of their removal, for which their peer certificates have to stay valid. */
      readonly canNotify: boolean;
    }
  | { readonly kind: 'uninstall-abandoned' | 'remove-learner'; readonly peerUrls: readonly string[] }
  | PlainAction;

export interface PlainAction {
  readonly kind:
    | 'record-addresses'
    | 'renew-certificates'
    | 'check-hosts'
    | 'clear-new-host'
    | 'save-snapshot'
    | 'remove-member'
    | 'stop'
    | 'archive-data'
    | 'uninstall'
    | 'install'
    | 'upload-certificates'
    | 'upload-data'
    | 'replace-data'
    | 'force-new-cluster'
    | 'update-peer-url'
    | 'add-learner'
    | 'start'
    | 'verify'
    | 'promote'
    | 'apply-access'
    | 'deliver'
    | 'reclaim-space'
    | 'clear-alarm';
}

export type RecoveryStep = RecoveryAction & { readonly members: readonly string[] };

/** These names appear in `quorate recover --json`. */
export type Problem =
  | 'interrupted'
  | 'expired'
  | 'stopped'
  | 'moved'
  | 'returned'
  | 'all-lost'
  | 'majority-lost'
  | 'minority-lost'
  | 'diverged'
  | 'full';

export interface Recovery {
  readonly kind: 'recovery';
  readonly problem: Problem;
  /** The members, certificates or hosts that have the problem. */
  readonly subjects: readonly string[];
  readonly steps: readonly RecoveryStep[];
}

export interface Refusal {
  readonly kind: 'refusal';
  readonly reason:
    | 'undecided-hosts'
    | 'cut-off'
    | 'outsiders'
    | 'unplanned'
    | 'two-clusters'
    | 'disk-full'
    | 'unmounted'
    | 'unreadable'
    | 'other-cluster'
    | 'ahead'
    | 'majority-behind'
    | 'no-agreement'
    | 'needs-recover'
    | 'last-member'
    | 'not-managed';
  readonly subjects: readonly string[];
  /** The members whose data would be kept instead. */
  readonly others: readonly string[];
}

export type RecoveryDecision =
  | Recovery
  | Refusal
  | { readonly kind: 'healthy' }
  /** The planner has to be called again with these observations. */
  | { readonly kind: 'needs-data'; readonly members: readonly string[] }
  | { readonly kind: 'needs-backup' };

export const namesOf = (members: readonly { readonly name: string }[]): string[] => members.map(({ name }) => name);

export const recovery = (problem: Problem, subjects: readonly string[], steps: readonly RecoveryStep[]): Recovery => ({
  kind: 'recovery',
  problem,
  subjects,
  steps,
});

export const refusal = (
  reason: Refusal['reason'],
  subjects: readonly string[],
  others: readonly string[] = [],
): Refusal => ({
  kind: 'refusal',
  reason,
  subjects,
  others,
});

export const findListed = <Entry extends ListedMember>(
  list: readonly Entry[],
  { name, peerUrl }: Pick<MemberState, 'name' | 'peerUrl'>,
): Entry | undefined => findEntry(list, name, (entry) => entry.peerUrl === peerUrl);

/**
 * The entries for which the plan has no member, and that do not serve. A cluster accepts no new member while it has
 * any.
 */
export const strayEntries = (
  { members: list }: LiveCluster,
  members: readonly MemberState[],
): readonly ListedMember[] =>
  list.filter((entry) => !entry.isServing && !members.some((member) => findListed(list, member) === entry));

export const votersOf = <Entry extends ListedMember>(list: readonly Entry[]): Entry[] =>
  list.filter(({ isLearner }) => !isLearner);

/** Positive if log `a` is more up to date than log `b` (Raft §5.4.1). */
export const compareLogs = (a: LastEntry, b: LastEntry): number => a.term - b.term || a.index - b.index;
