import type { Clock } from '../clock.ts';
import type { Members } from '../members/members.ts';
import type { Index, MemberId } from '../numbers.ts';
import type { Member } from '../operations/action.ts';
import type { Peer, PeerNetwork } from '../peers/network.ts';

export type MemberLookup = (known: readonly Member[]) => Promise<readonly Member[]>;

const againMs = 1000;
const durableCheckMs = 20;

/** The part of the replicated state that contains the member list. */
export interface MembersState {
  readonly members: Members;
  readonly appliedIndex: Index;
  /** See StateMachine.durableIndex. */
  readonly durableIndex: Index;
}

/**
 * Decides which members the network accepts: the members in the replicated state, and any others that those report.
 * After downtime, this member may not know a newer member that now leads. If it refused that leader's connection, it
 * would never receive the log entries that add that leader.
 */
export class KnownMembers {
  readonly #self: MemberId;
  readonly #state: MembersState;
  readonly #network: PeerNetwork;
  readonly #clock: Clock;
  readonly #lookUp: MemberLookup;
  #peers: readonly Member[] = [];
  /** Removed members, and the log index that must be durable here before they are notified. */
  readonly #leaving = new Map<MemberId, Index>();
  #reportedMembers: readonly Member[] = [];
  #isAsking = false;

  constructor(self: MemberId, state: MembersState, network: PeerNetwork, clock: Clock, lookUp: MemberLookup) {
    this.#self = self;
    this.#state = state;
    this.#network = network;
    this.#clock = clock;
    this.#lookUp = lookUp;
  }

  /**
   * Call at start and whenever the members have changed.
   *
   * A removed member stays a peer until its removal is durable here. Only then is it told of its removal, because it
   * stops once it is told. If a crash undid the removal here after that, this member would still need the removed
   * member's vote, or its report that the removal is committed.
   */
  update(): void {
    const { members, appliedIndex, durableIndex } = this.#state;
    const { removed } = members;
    for (const { id } of this.#peers) {
      if (removed.has(id) && !this.#leaving.has(id)) this.#leaving.set(id, appliedIndex);
    }
    const isLeaving = ({ id }: Member) => (this.#leaving.get(id) ?? 0) > durableIndex;
    const isNew = ({ id }: Member) => members.member(id) === undefined && !removed.has(id);
    this.#reportedMembers = this.#reportedMembers.filter(isNew);
    const leaving = this.#peers.filter(isLeaving);
    const others = [...members.list(), ...this.#reportedMembers].filter(({ id }) => id !== this.#self);
    this.#peers = [...others, ...leaving];
    const told = new Set([...removed].filter((id) => !leaving.some((one) => one.id === id)));
    this.#network.setPeers(
      this.#peers.map(({ id, name, peerUrls }) => ({ id, name, urls: peerUrls })),
      told,
    );
    if (leaving.length > 0) this.#clock.after(durableCheckMs, () => this.update());
  }

  /**
   * Handles a rejected connection from an unknown member. That member is asked for the member list as well, because all
   * known members may have been replaced while this member was down.
   */
  async stranger({ id, urls: peerUrls }: Peer): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    await this.findMembers([{ id, name: '', peerUrls, clientUrls: [], isLearner: false }]);
    this.#clock.after(againMs, () => {
      this.#isAsking = false;
    });
  }

  /** The members that remain after this member's removal; [] if no member that knows of the removal responds. */
  async findRemaining(informed: ReadonlySet<MemberId>): Promise<readonly Member[]> {
    // Members that know of the removal are asked first, because other removed members may still list this member.
    const found = await this.#adopt([...this.#peers.filter(({ id }) => informed.has(id)), ...this.#others]);
    return found.some(({ id }) => id === this.#self) ? [] : found;
  }

  /** Asks the known members, and those in `more`, for the current member list; [] when none answers. */
  findMembers(more: readonly Member[] = []): Promise<readonly Member[]> {
    return this.#adopt([...this.#others, ...more]);
  }

  get #others(): readonly Member[] {
    return this.#state.members.list().filter(({ id }) => id !== this.#self);
  }

  /** Asks these members in turn, and adopts the member list of the first that answers. */
  async #adopt(asked: readonly Member[]): Promise<readonly Member[]> {
    const found = await this.#lookUp(asked);
    this.#reportedMembers = found;
    this.update();
    return found;
  }
}
