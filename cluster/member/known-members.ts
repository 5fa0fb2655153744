import type { Clock } from '../clock.js';
import type { Members } from '../members/members.js';
import type { Index, MemberId } from '../numbers.js';
import type { Member } from '../operations/action.js';
import type { Peer, PeerNetwork } from '../peers/network.js';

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
 * Decides which members the network accepts: those in the replicated state, and those reported by one of them. After
 * downtime a member may not know newer members, and one of them may lead. If it refused their connections, it would
 * never receive the log entries that add them.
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
   * A removed member stays a peer until its removal is durable here. It stops once it is told. If a crash then undid
   * the removal on this member, it would need the removed member's vote, or its report that the removal is committed.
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
   * members that this one knows may have been replaced while it was down.
   */
  async stranger({ id, urls: peerUrls }: Peer): Promise<void> {
    if (this.#isAsking) return;
    this.#isAsking = true;
    await this.findMembers([{ id, name: '', peerUrls, clientUrls: [], isLearner: false }]);
    this.#clock.after(againMs, () => {
      this.#isAsking = false;
    });
  }

  /** The member list as this one member knows it; [] when it does not answer. */
  membersOf(member: Member): Promise<readonly Member[]> {
    return this.#lookUp([member]);
  }

  /** The remaining members after this one was removed; [] when no member that knows of the removal responds. */
  async findRemaining(informed: ReadonlySet<MemberId>): Promise<readonly Member[]> {
    // Other removed members may still list this one.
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

  /** Takes the list of the first of these members that answers. */
  async #adopt(asked: readonly Member[]): Promise<readonly Member[]> {
    const found = await this.#lookUp(asked);
    this.#reportedMembers = found;
    this.update();
    return found;
  }
}
