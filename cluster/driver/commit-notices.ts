import type { Cancel, Clock } from '../clock.ts';
import type { Index, MemberId } from '../numbers.ts';
import type { Message } from '../raft/types.ts';

type Commit = Extract<Message, { kind: 'commit' }>;

/** How long a `commit` message may be held. This is the longest delay that holding adds to a follower's watches. */
const holdMs = 2;

/**
 * Holds a leader's `commit` messages while writes follow each other without a pause. A held message is sent with the
 * next message to that follower, or dropped if that message makes it unnecessary. Raft tolerates any delay of a
 * message.
 */
export class CommitNotices {
  readonly #clock: Pick<Clock, 'now' | 'after'>;
  readonly #send: (messages: readonly Message[]) => void;
  readonly #held = new Map<MemberId, Commit>();
  /**
   * The index of the last entry that each follower has forwarded. A client waits for that commit, so it is not held.
   */
  readonly #awaited = new Map<MemberId, Index>();
  #lastCommitAt = Number.NEGATIVE_INFINITY;
  #expectsAppend = false;
  #cancelTimer: Cancel | undefined;

  constructor(clock: Pick<Clock, 'now' | 'after'>, send: (messages: readonly Message[]) => void) {
    this.#clock = clock;
    this.#send = send;
  }

  noteForwarded(follower: MemberId, last: Index): void {
    this.#awaited.set(follower, last);
  }

  /** Sends the messages of a turn. */
  send(messages: readonly Message[]): void {
    const leaving: Message[] = [];
    for (const message of messages) {
      const held = this.#held.get(message.to);
      this.#held.delete(message.to);
      if (held !== undefined && !isCoveredBy(held, message)) leaving.push(held);
      this.#noticePace(message);
      if (message.kind === 'commit' && this.#mayWait(message)) this.#held.set(message.to, message);
      else leaving.push(message);
    }
    if (leaving.length > 0) this.#send(leaving);
    if (this.#held.size === 0) this.#stopTimer();
    else this.#cancelTimer ??= this.#clock.after(holdMs, () => this.flush());
  }

  flush(): void {
    this.#stopTimer();
    if (this.#held.size > 0) this.#send([...this.#held.values()]);
    this.#held.clear();
  }

  #noticePace(message: Message): void {
    if (message.kind === 'commit') this.#lastCommitAt = this.#clock.now();
    else if (message.kind === 'append' && message.entries.length > 0)
      this.#expectsAppend = this.#clock.now() - this.#lastCommitAt < holdMs;
  }

  #mayWait({ to, lastIndex }: Commit): boolean {
    const awaited = this.#awaited.get(to);
    if (awaited === undefined) return this.#expectsAppend;
    if (lastIndex >= awaited) this.#awaited.delete(to);
    return false;
  }

  #stopTimer(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }
}

const isCoveredBy = ({ lastIndex }: Commit, next: Message): boolean =>
  next.kind === 'append' && next.prevIndex >= lastIndex;
