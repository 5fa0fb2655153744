import type { ByteSource } from '../byte-source.ts';
import type { Index } from '../numbers.ts';
import type { Entry, Membership, SnapshotMetadata } from '../raft/types.ts';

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
  /** Lets `use` read the state up to the entry `at`. It may be copied to `copyPath`, which the caller removes. */
  withSnapshot(copyPath: string, use: (source: ByteSource, at: Index) => Promise<void>): Promise<void>;
  /** Replaces the whole state by the copy in `file`, which is moved or deleted. */
  replaceBy(file: string, mark: SnapshotMetadata): Promise<void>;
}
