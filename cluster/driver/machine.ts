import type { Index } from '../numbers.js';
import type { Entry, Membership, SnapshotMetadata } from '../raft/types.js';

export interface StateMachine {
  /** The last entry applied, in memory. */
  readonly appliedIndex: Index;
  /** The last entry whose changes are durable; the log must keep everything after it. */
  readonly durableIndex: Index;
  /** Size of the applied changes that are not durable yet. */
  readonly pendingBytes: number;
  /** Size of the data file, and so of a snapshot. */
  readonly size: number;
  readonly membership: Membership;
  /** The membership after the entry at `index` was applied; not available before the log's snapshot index. */
  membershipAt(index: Index): Membership;
  /** Applies the next entry and answers its caller, if there is one. */
  apply(entry: Entry): void;
  /** Makes everything applied so far durable. */
  commit(): Promise<void>;
  /** Writes a copy of the state to `file`, and returns the index of the last entry in it. */
  copyTo(file: string): Promise<Index>;
  /** Replaces the whole state by the copy in `file`, which is moved or deleted. */
  replaceBy(file: string, mark: SnapshotMetadata): Promise<void>;
}
