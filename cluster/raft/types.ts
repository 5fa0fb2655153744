import type { Index, MemberId, Term } from '../numbers.ts';

// Types shared by raft, the log, the transport and the driver. For terms and rules see the Raft paper and thesis.

/**
 * `empty`: a new leader's first entry (Raft §8), or a probe of the followers' disks. `membership`: a membership change,
 * encoded by members/.
 */
export type EntryKind = 'command' | 'empty' | 'membership';

export interface Entry {
  readonly index: Index;
  readonly term: Term;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/**
 * Must be durable before any message that depends on it is sent (Raft figure 2). `vote` is 0 if the member has not
 * voted in this term.
 */
export interface HardState {
  readonly term: Term;
  readonly vote: MemberId;
  readonly commit: Index;
}

/** `outgoing`: the old voters during a joint change (thesis 4.3), otherwise empty. */
export interface Membership {
  readonly voters: readonly MemberId[];
  readonly outgoing: readonly MemberId[];
  readonly learners: readonly MemberId[];
}

/** The last log entry that a snapshot contains, and the membership at that entry. */
export interface SnapshotMetadata {
  readonly index: Index;
  readonly term: Term;
  readonly membership: Membership;
}

interface Envelope {
  readonly from: MemberId;
  readonly to: MemberId;
  /**
   * The sender's term. In pre-vote requests: the term it would campaign in. 0 on requests to the leader that are valid
   * in any term, such as `read-index`.
   */
  readonly term: Term;
}

export type Message = Envelope &
  (
    | {
        readonly kind: 'append';
        readonly prevIndex: Index;
        readonly prevTerm: Term;
        readonly entries: readonly Entry[];
        readonly commit: Index;
      }
    /**
     * Accepted: `index` is the last matching entry. Rejected: `index` is the refused prevIndex; the hints say where to
     * probe next (thesis 5.3).
     */
    | {
        readonly kind: 'append-reply';
        readonly rejected: boolean;
        readonly index: Index;
        readonly hintIndex: Index;
        readonly hintTerm: Term;
      }
    /**
     * Tells a follower the leader's last committed entry, after the entry itself was sent. Not answered: heartbeats
     * repeat the commit index, and the follower acknowledged the entry when it was appended.
     */
    | { readonly kind: 'commit'; readonly lastIndex: Index; readonly lastTerm: Term }
    /** `context` is the read round, or 0 if no read is waiting for the reply. */
    | { readonly kind: 'heartbeat'; readonly commit: Index; readonly context: number }
    | { readonly kind: 'heartbeat-reply'; readonly context: number }
    | {
        readonly kind: 'vote' | 'pre-vote';
        readonly lastIndex: Index;
        readonly lastTerm: Term;
        readonly transfer: boolean;
      }
    /** `commit`: the sender's commit index. A receiver whose log has the same entry there advances its own. */
    | {
        readonly kind: 'vote-reply' | 'pre-vote-reply';
        readonly rejected: boolean;
        readonly commit: Index;
        readonly commitTerm: Term;
      }
    /**
     * As input to raft: the state up to `mark` has arrived completely and can be installed. The sender may no longer be
     * the leader.
     * As output: the driver must send the snapshot to the member. The data travels outside raft, and the driver must
     * report each outcome with `reportSnapshot`.
     */
    | { readonly kind: 'snapshot'; readonly mark: SnapshotMetadata }
    | { readonly kind: 'timeout-now' }
    /** Follower to leader. With a term it is fenced: it is appended in that term, or not at all. */
    | { readonly kind: 'propose'; readonly data: readonly Uint8Array[] }
    /** Follower to leader: a membership change, which the leader queues. */
    | { readonly kind: 'propose-membership'; readonly data: Uint8Array }
    | { readonly kind: 'read-index'; readonly context: number }
    | { readonly kind: 'read-index-reply'; readonly context: number; readonly index: Index }
    | { readonly kind: 'transfer-leader'; readonly transferee: MemberId }
  );

/**
 * Read access to the log. All calls are synchronous, and appended entries are visible even before they are durable.
 * Entries up to `mark().index` are compacted: `term(mark.index)` is known, and the terms of earlier entries are
 * undefined.
 */
export interface LogView {
  /** The snapshot that the log continues from; index 0, term 0 when nothing was compacted. */
  mark(): SnapshotMetadata;
  firstIndex(): Index;
  lastIndex(): Index;
  term(index: Index): Term | undefined;
  /**
   * Returns the entries with from <= index < to, limited to `maxBytes` of data, but at least one if there is any.
   * Returns undefined if `from` is compacted.
   */
  entries(from: Index, to: Index, maxBytes: number): readonly Entry[] | undefined;
}

/** A linearizable read may be served once the store has applied `index` (thesis 6.4). */
export interface ReadState {
  readonly context: number;
  readonly index: Index;
}

/**
 * Work for the driver, to be done in the order of the fields. Several Readys may be in progress; they finish in order.
 */
export interface Ready {
  /** Must become durable together with `entries`; undefined when unchanged. */
  readonly hardState: HardState | undefined;
  /** Must be installed before anything below; it replaces the log and the state. */
  readonly snapshot: SnapshotMetadata | undefined;
  /** The entries to append. They replace the log from `entries[0].index` on. */
  readonly entries: readonly Entry[];
  /** May be sent at once, while the leader's own write is still in progress (thesis 10.2.1). */
  readonly messages: readonly Message[];
  /** May be sent only once hardState, snapshot and entries are durable here. */
  readonly afterDurable: readonly Message[];
  /** The entries to apply, in order. They are committed, and durable on this member. */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadState[];
  /** Contexts of reads that failed (no leader, or leader lost); the driver retries them. */
  readonly readsLost: readonly number[];
}

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

export interface FollowerProgress {
  readonly match: Index;
  readonly next: Index;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  readonly inFlight: number;
  readonly recentlyActive: boolean;
}

export interface RaftStatus {
  readonly role: Role;
  readonly term: Term;
  /** 0 if no leader is known. */
  readonly leader: MemberId;
  readonly commit: Index;
  readonly applied: Index;
  readonly lastIndex: Index;
  readonly membership: Membership;
  /** Empty unless this member leads. */
  readonly progress: ReadonlyMap<MemberId, FollowerProgress>;
  readonly transferee: MemberId;
}
