import type { Cancel, Clock } from '../clock.ts';
import { ClusterError } from '../errors.ts';
import { formatHexId, type MemberId } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import type { MemberIdentity } from './data/folder.ts';

export const memberRemovedError = ({ name, memberId }: MemberIdentity): ClusterError =>
  new ClusterError('member-removed', `this member, ${name} (${formatHexId(memberId)}), was removed from the cluster`, {
    name,
    id: formatHexId(memberId),
    hint: 'its data cannot be used again: add the member again (etcdctl member add), then start it with an empty --data-dir and --initial-cluster-state=existing',
  });

const pollMs = 50;
/** Minimum time before the member stops, so that its clients get their responses. */
const lingerMsMin = 1000;
/**
 * After this multiple of the minimum wait, a confirmation by a single voter suffices, because the known members may be
 * gone.
 */
const maxLingerTimes = 30;

interface RemovalOptions {
  readonly clock: Clock;
  readonly electionMs: number;
  isLeader(): boolean;
  /** The other members, as far as this member knows. */
  others(): readonly Member[];
  /** Fetches the remaining members, first from those that know of the removal; [] when none responds. */
  findRemaining(informed: ReadonlySet<MemberId>): Promise<readonly Member[]>;
  onEnd(): void;
}

/**
 * Stops a removed member once it no longer leads and most of the remaining voters have confirmed its removal.
 *
 * Until the removal is durable on a voter, that voter may need the removed member's vote, or its report that the
 * removal is committed. Without that, a cluster that shrinks from two members to one could remain without a leader.
 * Learners' confirmations do not count, because learners cannot vote.
 */
export class RemovalDetector {
  readonly #options: RemovalOptions;
  readonly #confirmedBy = new Set<MemberId>();
  #began: number | undefined;
  #askedAt = Number.NEGATIVE_INFINITY;
  /** The latest result of `findRemaining`. A removed member's own member list is no longer updated. */
  #remaining: readonly Member[] = [];
  #cancel: Cancel = () => {};

  constructor(options: RemovalOptions) {
    this.#options = options;
  }

  confirm(by: MemberId): void {
    // A newly confirming member knows the remaining members, so look them up again at once.
    if (!this.#confirmedBy.has(by)) this.#askedAt = Number.NEGATIVE_INFINITY;
    this.#confirmedBy.add(by);
  }

  /** Starts waiting for the confirmations. Returns false if the wait had already begun. */
  begin(): boolean {
    if (this.#began !== undefined) return false;
    this.#began = this.#options.clock.now();
    this.#wait();
    return true;
  }

  cancel(): void {
    this.#cancel();
  }

  #wait(): void {
    const now = this.#options.clock.now();
    if (now - this.#askedAt >= lingerMsMin) {
      this.#askedAt = now;
      void this.#ask();
    }
    this.#cancel = this.#options.clock.after(pollMs, () => {
      if (this.#isOver) this.#options.onEnd();
      else this.#wait();
    });
  }

  async #ask(): Promise<void> {
    const found = await this.#options.findRemaining(this.#confirmedBy);
    if (found.length > 0) this.#remaining = found;
  }

  get #isOver(): boolean {
    const { clock, electionMs, isLeader } = this.#options;
    const elapsed = clock.now() - (this.#began ?? 0);
    const linger = Math.max(lingerMsMin, electionMs);
    return !isLeader() && elapsed >= linger && this.#isConfirmed(elapsed >= maxLingerTimes * linger);
  }

  #isConfirmed(isLate: boolean): boolean {
    const others = this.#remaining.length > 0 ? this.#remaining : this.#options.others();
    const voters = others.filter(({ isLearner }) => !isLearner);
    if (2 * voters.filter(({ id }) => this.#confirmedBy.has(id)).length > voters.length) return true;
    const learners = new Set(others.filter(({ isLearner }) => isLearner).map(({ id }) => id));
    return isLate && [...this.#confirmedBy].some((id) => !learners.has(id));
  }
}
