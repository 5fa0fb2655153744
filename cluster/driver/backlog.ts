import type { ProposalId } from '../apply/command.js';
import { noMember, type Term } from '../numbers.js';
import type { ProposeResult } from '../raft/core.js';
import type { Entry } from '../raft/types.js';
import { ApplyWindow } from './apply-window.js';
import type { DriverDependencies, DriverOptions, Proposal } from './parts.js';

/**
 * Limit for the commands in one proposal to raft, which a follower forwards as one message. A single command may exceed
 * it.
 */
const proposalBytesMax = 1 << 20;

type BacklogParts = Pick<DriverDependencies, 'raft' | 'clock' | 'awaited' | 'awaitedBytes' | 'refuse' | 'abandon'>;

/**
 * Proposals that raft has not accepted yet, because there is no leader, leadership is being transferred, or a window is
 * full. Their callers have deadlines.
 */
export class ProposalBacklog {
  readonly #parts: BacklogParts;
  readonly #windowBytes: number;
  readonly #uncommittedBytesMax: number;
  readonly #applyWindow: ApplyWindow;
  #isWindowFull = false;
  #commands: readonly Proposal[] = [];
  #changes: readonly Proposal[] = [];
  #arrived: Proposal[] = [];
  /** The last command that raft has accepted in each term. */
  readonly #lastOfTerm = new Map<Term, ProposalId>();

  constructor(parts: BacklogParts, { windowBytes, uncommittedBytesMax, tickMs }: DriverOptions) {
    this.#applyWindow = new ApplyWindow(tickMs);
    this.#parts = parts;
    this.#windowBytes = windowBytes;
    this.#uncommittedBytesMax = uncommittedBytesMax;
  }

  /** Whether commands wait until earlier ones are applied. */
  get waitsForWindow(): boolean {
    return this.#isWindowFull && this.#commands.length > 0;
  }

  /** Frees the commands whose callers are gone, also while none can be proposed. */
  tick(): void {
    this.#applyWindow.tick(this.waitsForWindow);
    this.#commands = this.#stillAwaited(this.#commands);
    this.#arrived = this.#stillAwaited(this.#arrived);
  }

  applied({ data }: Entry, tookMs: number): void {
    this.#applyWindow.record(data.length, tookMs);
  }

  add(proposal: Proposal): void {
    if (proposal.kind === 'membership') this.#changes = [...this.#changes, proposal];
    else this.#arrived.push(proposal);
  }

  /** With `mayPropose` false, commands stay queued. */
  feed(mayPropose: boolean): void {
    if (this.#changes.length > 0) this.#feedChanges();
    if (mayPropose && (this.#arrived.length > 0 || this.#commands.length > 0)) this.#feedCommands();
  }

  /**
   * Call when the first entry of a term is applied. Commands of earlier terms that are not applied by then were lost in
   * the leader change.
   */
  termBegan(term: Term): void {
    for (const [earlier, last] of this.#lastOfTerm) {
      if (earlier >= term) return;
      this.#lastOfTerm.delete(earlier);
      this.#parts.abandon(last);
    }
  }

  /**
   * Drops unsent proposals whose caller has timed out, so that a change is not made long after its error was reported.
   */
  #stillAwaited(proposals: readonly Proposal[]): Proposal[] {
    return proposals.filter(({ id }) => this.#parts.awaited(id));
  }

  #feedCommands(): void {
    let waiting = this.#stillAwaited(
      this.#commands.length === 0 ? this.#arrived : [...this.#commands, ...this.#arrived],
    );
    this.#arrived = [];
    let proposedBytes = this.#parts.awaitedBytes() - bytesOf(waiting);
    const bytesMax = Math.min(this.#forwardedBytesMax, this.#applyWindow.bytes);
    while (waiting.length > 0 && proposedBytes < bytesMax) {
      const batch = firstBatch(waiting, Math.min(bytesMax - proposedBytes, proposalBytesMax));
      const verdict = this.#parts.raft.propose(batch.map(({ data }) => data));
      if (isToWait(verdict)) break;
      if (verdict === 'full') for (const { id } of batch) this.#parts.refuse(id, 'full');
      this.#lastOfTerm.set(this.#parts.raft.term, (batch.at(-1) as Proposal).id);
      waiting = waiting.slice(batch.length);
      proposedBytes += bytesOf(batch);
    }
    this.#isWindowFull = proposedBytes >= bytesMax;
    this.#commands = waiting;
    if (!this.#isWindowFull) return;
    this.#refuseOverdue(proposedBytes >= this.#forwardedBytesMax ? 'forwardBy' : 'proposeBy');
    if (this.#parts.raft.role === 'leader') this.#refuseSurplus();
  }

  get #forwardedBytesMax(): number {
    const { leader, role } = this.#parts.raft;
    return leader === noMember || role === 'leader' ? Number.POSITIVE_INFINITY : this.#windowBytes;
  }

  /** Unlike a timeout, a refusal tells the client that its write was not made. */
  #refuseOverdue(deadline: 'forwardBy' | 'proposeBy'): void {
    const now = this.#parts.clock.now();
    for (const command of this.#commands) {
      if (command[deadline] > now) return;
      this.#parts.refuse(command.id, 'full');
    }
  }

  /** Commands that wait here count towards the leader's limit. The newest are refused. */
  #refuseSurplus(): void {
    const { awaitedBytes, refuse } = this.#parts;
    for (let at = this.#commands.length - 1; at >= 0 && awaitedBytes() > this.#uncommittedBytesMax; at--)
      refuse((this.#commands[at] as Proposal).id, 'full');
  }

  #feedChanges(): void {
    let waiting = this.#stillAwaited(this.#changes);
    for (const { id, data } of waiting) {
      const verdict = this.#parts.raft.proposeMembership(data);
      if (isToWait(verdict)) break;
      if (verdict === 'full') this.#parts.refuse(id, 'full');
      waiting = waiting.slice(1);
    }
    this.#changes = waiting;
  }
}

const bytesOf = (proposals: readonly Proposal[]): number => proposals.reduce((sum, { data }) => sum + data.length, 0);

const isToWait = (verdict: ProposeResult): boolean => verdict === 'no-leader' || verdict === 'transferring';

/** The first proposal, and all following ones that fit into the limit. */
function firstBatch(proposals: readonly Proposal[], bytesMax: number): readonly Proposal[] {
  let bytes = 0;
  const end = proposals.findIndex(({ data }, at) => {
    bytes += data.length;
    return at > 0 && bytes > bytesMax;
  });
  return end < 0 ? proposals : proposals.slice(0, end);
}
