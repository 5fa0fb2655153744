import { strict as assert } from 'node:assert';
import { type Index, index, type MemberId, type Term } from '../numbers.ts';
import type { RaftCore } from './core.ts';
import { Progress } from './progress.ts';
import type { Entry, Message } from './types.ts';

type AppendReply = Extract<Message, { kind: 'append-reply' }>;

/** Replicates the leader's log to its followers and advances the commit index. */
export class Replication {
  readonly progress = new Map<MemberId, Progress>();
  readonly #core: RaftCore;
  /** Messages of this term wait until this index is durable. */
  readonly #holdUntil: Index;
  readonly #matchOf = (id: MemberId): number =>
    id === this.#core.id ? this.#core.log.durableIndex : (this.progress.get(id)?.match ?? 0);

  /**
   * @param electedAlone - whether the leader was elected by its own vote alone, so that no other member knows its term.
   *   Its messages are then held until the vote is durable. Otherwise it could lead the same term again after a crash,
   *   with different entries.
   */
  constructor(core: RaftCore, electedAlone: boolean) {
    this.#core = core;
    this.#holdUntil = electedAlone ? index(core.log.lastIndex() + 1) : index(0);
    this.reconcile();
  }

  /** Adds and removes followers after a membership change. */
  reconcile(): void {
    const { voters, outgoing, learners } = this.#core.membership;
    const members = new Set([...voters, ...outgoing, ...learners]);
    members.delete(this.#core.id);
    for (const id of this.progress.keys()) if (!members.has(id)) this.progress.delete(id);
    const next = index(this.#core.log.lastIndex() + 1);
    for (const id of members) if (!this.progress.has(id)) this.progress.set(id, this.#start(next));
  }

  isDue(): boolean {
    for (const progress of this.progress.values())
      if (this.#needsAppend(progress) || this.#needsCommit(progress)) return true;
    return false;
  }

  /** Sends the entries and commit indexes that followers are missing. */
  sendAppends(): void {
    for (const [id, progress] of this.progress) {
      while (this.#needsAppend(progress)) this.#sendAppend(id, progress);
      if (this.#needsCommit(progress)) this.#sendCommit(id, progress);
    }
  }

  /**
   * The commit index in each heartbeat is limited to what the follower is known to have.
   * @param round - the read round, or 0 if no read is waiting
   */
  sendHeartbeats(round: number): void {
    const { id: from, term, commit } = this.#core;
    for (const [to, progress] of this.progress) {
      const told = index(Math.min(progress.match, commit));
      progress.commitSent = index(Math.max(progress.commitSent, told));
      this.#send({ kind: 'heartbeat', from, to, term, commit: told, context: round });
    }
  }

  appendReply(progress: Progress, reply: AppendReply): void {
    const { log } = this.#core;
    if (reply.rejected) {
      // The follower has no state yet: it has just joined and needs a snapshot before any entry.
      if (reply.index === 0 && progress.isProbing && progress.next === 1) {
        this.#sendSnapshot(reply.from, progress);
        return;
      }
      const hint = log.lastNotAfter(index(Math.min(reply.hintIndex, log.lastIndex())), reply.hintTerm);
      if (progress.rejected(reply.index, hint)) progress.commitSent = index(0);
      return;
    }
    assert(reply.index <= log.lastIndex(), `${reply.index} acknowledged, beyond the leader's end ${log.lastIndex()}`);
    progress.accepted(reply.index, log.firstIndex());
  }

  /**
   * Only entries of the current term are committed by counting replicas. Earlier entries are committed with them (Raft
   * §5.4.2, figure 8).
   */
  advanceCommit(): boolean {
    const reached = index(this.#core.quorum.reached(this.#matchOf));
    if (reached <= this.#core.commit || this.#core.log.term(reached) !== this.#core.term) return false;
    return this.#core.commitTo(reached);
  }

  /** The voter with the longest log, other than this member. */
  mostAdvanced(): MemberId | undefined {
    const voters = [...this.progress].filter(([id]) => this.#core.membership.voters.includes(id));
    return voters.sort(([, a], [, b]) => b.match - a.match)[0]?.[0];
  }

  /** Whether a quorum has answered since the last call. */
  takeQuorumActive(): boolean {
    const active = this.#core.quorum.holds(
      (id) => id === this.#core.id || this.progress.get(id)?.recentlyActive === true,
    );
    for (const progress of this.progress.values()) progress.recentlyActive = false;
    return active;
  }

  #start(next: Index): Progress {
    const { maxInFlight, maxInFlightBytes } = this.#core.options;
    const progress = new Progress(next, maxInFlight, maxInFlightBytes);
    // Gives a new follower one check interval before it counts as inactive.
    progress.recentlyActive = true;
    return progress;
  }

  /** Whether entries are missing or the logs still have to be compared. */
  #needsAppend(progress: Progress): boolean {
    if (!progress.mayAppend) return false;
    return progress.needsProbe || progress.isProbing || progress.next <= this.#core.log.lastIndex();
  }

  /** Whether entries that were sent have been committed since. */
  #needsCommit(progress: Progress): boolean {
    return progress.state === 'replicate' && progress.commitSent < Math.min(this.#core.commit, progress.next - 1);
  }

  #sendCommit(to: MemberId, progress: Progress): void {
    const { id: from, term, commit, log } = this.#core;
    const lastIndex = index(Math.min(commit, progress.next - 1));
    const lastTerm = log.term(lastIndex);
    progress.commitSent = lastIndex;
    // The term is undefined if the follower lags behind the compacted log. It then learns the commit index from a
    // heartbeat or a snapshot.
    if (lastTerm !== undefined) this.#send({ kind: 'commit', from, to, term, lastIndex, lastTerm });
  }

  #sendAppend(to: MemberId, progress: Progress): void {
    const { log, options } = this.#core;
    const prevIndex = index(progress.next - 1);
    const prevTerm = log.term(prevIndex);
    const end = progress.isFull ? progress.next : index(log.lastIndex() + 1);
    const entries = log.entries(progress.next, end, options.maxAppendBytes);
    if (prevTerm === undefined || entries === undefined) this.#sendSnapshot(to, progress);
    else this.#sendEntries(to, progress, prevIndex, prevTerm, entries);
  }

  #sendEntries(to: MemberId, progress: Progress, prevIndex: Index, prevTerm: Term, entries: readonly Entry[]): void {
    const { id: from, term, commit } = this.#core;
    const last = index(prevIndex + entries.length);
    progress.appended(last, entriesBytes(entries));
    progress.commitSent = index(Math.max(progress.commitSent, Math.min(commit, last)));
    this.#send({ kind: 'append', from, to, term, prevIndex, prevTerm, entries, commit });
  }

  #sendSnapshot(to: MemberId, progress: Progress): void {
    const { id: from, term, log } = this.#core;
    const mark = log.mark();
    progress.snapshotStarted(mark.index);
    this.#send({ kind: 'snapshot', from, to, term, mark });
  }

  #send(message: Message): void {
    const { log, outbox } = this.#core;
    if (log.durableIndex < this.#holdUntil) outbox.sendAfterDurable(message);
    else outbox.send(message);
  }
}

export function entriesBytes(entries: readonly Entry[]): number {
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.length;
  return bytes;
}
