import { type MemberId, noMember, type Term } from '../numbers.ts';
import type { ProposeResult } from '../raft/core.ts';
import type { Entry } from '../raft/types.ts';
import { ApplyWindow } from './apply-window.ts';
import { bytesOf, InFlightProposals } from './in-flight.ts';
import type { DriverDependencies, DriverOptions, Proposal } from './parts.ts';

/**
 * Limit for the commands in one proposal to raft, which a follower forwards as one message. A single command may exceed
 * it.
 */
const maxProposalBytes = 1 << 20;

type BacklogParts = Pick<
  DriverDependencies,
  'raft' | 'network' | 'clock' | 'awaited' | 'awaitedBytes' | 'withdrawIfUnwanted' | 'refuse' | 'abandon'
>;

/**
 * Proposals that raft has not accepted yet, because no leader is reachable, leadership is being transferred, or a
 * window is full. Commands that were lost in a leader change return here. Their callers have deadlines.
 */
export class ProposalBacklog {
  readonly #parts: BacklogParts;
  readonly #windowBytes: number;
  readonly #inFlight: InFlightProposals;
  readonly #applyWindow: ApplyWindow;
  #isWindowFull = false;
  #commands: readonly Proposal[] = [];
  #changes: readonly Proposal[] = [];
  #arrived: Proposal[] = [];

  constructor(parts: BacklogParts, { windowBytes, tickMs }: DriverOptions) {
    this.#applyWindow = new ApplyWindow(tickMs);
    this.#parts = parts;
    this.#windowBytes = windowBytes;
    this.#inFlight = new InFlightProposals(parts.awaited);
  }

  /** Whether commands wait until earlier ones are applied. */
  get waitsForWindow(): boolean {
    return this.#isWindowFull && this.#commands.length > 0;
  }

  /** Drops the proposals whose callers have stopped waiting. This also runs while nothing can be proposed. */
  tick(): void {
    this.#applyWindow.tick(this.waitsForWindow);
    this.#commands = this.#stillWanted(this.#commands);
    this.#arrived = this.#stillWanted(this.#arrived);
    this.#changes = this.#stillWanted(this.#changes);
    this.#inFlight.prune();
  }

  applied({ data }: Entry, tookMs: number): void {
    this.#applyWindow.record(data.length, tookMs);
  }

  add(proposal: Proposal): void {
    if (proposal.kind === 'membership') this.#changes = [...this.#changes, proposal];
    else this.#arrived.push(proposal);
  }

  /** Passes waiting proposals to raft. If `mayPropose` is false, only membership changes are passed. */
  feed(mayPropose: boolean): void {
    const hasCommands = this.#arrived.length > 0 || this.#commands.length > 0;
    if (!hasCommands && this.#changes.length === 0) return;
    if (this.#forwards && !this.#parts.network.canSend(this.#parts.raft.leader)) return;
    if (this.#changes.length > 0) this.#feedChanges();
    if (mayPropose && hasCommands) this.#feedCommands();
  }

  /** Call when the first entry of a term is applied. Returns whether commands have to be proposed again. */
  termBegan(term: Term): boolean {
    const { lost, uncertain } = this.#inFlight.takeBefore(term);
    for (const { id } of uncertain) this.#parts.abandon(id);
    this.#commands = [...lost, ...this.#commands].sort((a, b) => a.id.sequence - b.id.sequence);
    return lost.length > 0;
  }

  /** Call when messages to a member may have been lost. */
  unreachable(id: MemberId): void {
    if (id === this.#parts.raft.leader) this.#inFlight.releaseWindow();
  }

  /** Call before a snapshot replaces the state. */
  skipEntries(): void {
    this.#inFlight.skipEntries();
  }

  /**
   * Drops the proposals that have timed out, or whose client's call has ended. Every proposal passes here right before
   * raft gets it, also when it is repeated: a client that gave up may have written a newer value by now.
   */
  #stillWanted(proposals: readonly Proposal[]): Proposal[] {
    const { withdrawIfUnwanted, awaited } = this.#parts;
    for (const { id } of proposals) withdrawIfUnwanted(id);
    return proposals.filter(({ id }) => awaited(id));
  }

  #feedCommands(): void {
    const { raft, awaitedBytes } = this.#parts;
    let waiting = this.#stillWanted(
      this.#commands.length === 0 ? this.#arrived : [...this.#commands, ...this.#arrived],
    );
    this.#arrived = [];
    let proposedBytes = awaitedBytes() - bytesOf(waiting) - this.#inFlight.bytesOutsideWindow;
    const maxForwardedBytes = this.#forwards ? this.#windowBytes : Number.POSITIVE_INFINITY;
    const maxBytes = Math.min(maxForwardedBytes, this.#applyWindow.bytes);
    let verdict: ProposeResult | undefined;
    while (waiting.length > 0 && proposedBytes < maxBytes) {
      const batch = firstBatch(waiting, Math.min(maxBytes - proposedBytes, maxProposalBytes));
      verdict = raft.propose(batch.map(({ data }) => data));
      if (isToWait(verdict) || verdict === 'full') break;
      this.#inFlight.add(batch, raft.term, true);
      waiting = waiting.slice(batch.length);
      proposedBytes += bytesOf(batch);
    }
    this.#isWindowFull = proposedBytes >= maxBytes || verdict === 'full';
    this.#commands = waiting;
    if (this.#isWindowFull) this.#refuseOverdue(proposedBytes >= maxForwardedBytes ? 'forwardBy' : 'proposeBy');
  }

  get #forwards(): boolean {
    const { leader, role } = this.#parts.raft;
    return leader !== noMember && role !== 'leader';
  }

  /**
   * Refuses the commands that have waited too long. Unlike a timeout, this tells the client that its write was not
   * made.
   */
  #refuseOverdue(deadline: 'forwardBy' | 'proposeBy'): void {
    const now = this.#parts.clock.now();
    for (const command of this.#commands) {
      if (command[deadline] > now) return;
      this.#parts.refuse(command.id, 'full');
    }
  }

  #feedChanges(): void {
    const { raft, refuse } = this.#parts;
    let waiting = this.#stillWanted(this.#changes);
    for (const change of waiting) {
      const verdict = raft.proposeMembership(change.data);
      if (isToWait(verdict)) break;
      if (verdict === 'full') refuse(change.id, 'full');
      else this.#inFlight.add([change], raft.term, false);
      waiting = waiting.slice(1);
    }
    this.#changes = waiting;
  }
}

const isToWait = (verdict: ProposeResult): boolean => verdict === 'no-leader' || verdict === 'transferring';

/** The first proposal, and all following ones that fit into the limit. */
function firstBatch(proposals: readonly Proposal[], maxBytes: number): readonly Proposal[] {
  let bytes = 0;
  const end = proposals.findIndex(({ data }, at) => {
    bytes += data.length;
    return at > 0 && bytes > maxBytes;
  });
  return end < 0 ? proposals : proposals.slice(0, end);
}
