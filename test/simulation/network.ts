import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ByteSource } from '../../cluster/byte-source.ts';
import { ClusterError } from '../../cluster/errors.ts';
import type { MemberId } from '../../cluster/numbers.ts';
import type { Peer, PeerNetwork, RpcHandler } from '../../cluster/peers/network.ts';
import type { Message, SnapshotMetadata } from '../../cluster/raft/types.ts';
import { SimulatedLink } from './link.ts';
import type { Schedule } from './schedule.ts';

export interface NetworkHazards {
  /** Shares of messages. A proposal is never repeated: see PeerNetwork. */
  readonly lost: number;
  readonly repeated: number;
  /** A message takes up to this long, whatever was sent before it. */
  readonly maxDelayMs: number;
  /** Of snapshots: they break off. */
  readonly brokenOff: number;
}

/** What the network hands to a member. */
interface Receiver {
  messages: (messages: readonly Message[]) => void;
  unreachable: (id: MemberId) => void;
  stopped: (id: MemberId) => void;
  snapshot: (from: MemberId, mark: SnapshotMetadata, file: string) => Promise<void>;
  readonly topics: Map<string, RpcHandler>;
  removed: (by: MemberId) => void;
  stranger: (stranger: Peer) => void;
}

/** So often somebody who was removed tries to connect to those who know. */
const strangersMs = 200;
/** A member that crashed answers no more. */
const answerMs = 5000;
const strangersOwner = 600;
/** Its events come before those of all members. */
const socketsOwner = -1;

/** A life of a member, and whom it takes for what. */
interface Life {
  readonly place: Place;
  readonly receiver: Receiver;
  readonly links: Map<MemberId, SimulatedLink>;
  peers: ReadonlySet<MemberId>;
  removed: ReadonlySet<MemberId>;
}

export interface Place {
  readonly id: MemberId;
  /** Of its events on the schedule. */
  readonly owner: number;
  readonly random: () => number;
  readonly snapshotFolder: string;
  /** Nothing can be handed to it before. */
  pausedUntil(): number;
  /** A snapshot's file is in the network's hands (true), or the sender's again. */
  onTransfer(isUnderWay: boolean): void;
}

/** Loses, repeats, delays and reorders messages, and copies snapshots, between members that are connected. */
export class SimulatedNetwork {
  hazards: NetworkHazards = { lost: 0, repeated: 0, maxDelayMs: 5, brokenOff: 0 };
  /** The bandwidth of each connection. Without one, there are no connections or queues, only single messages. */
  bytesPerMs: number | undefined;
  /** In messages over connections. */
  bytesSent = 0;
  /** By the queues of connections that work. */
  messagesDropped = 0;
  /** Takes the messages out of the network for which it returns true. It may deliver them later. */
  intercept: (message: Message, deliver: () => void) => boolean = () => false;
  /** Sees each message when its member sends it, even if it is then lost. */
  onSend: (message: Message) => void = () => {};
  /** May change a snapshot on its way. */
  alterSnapshot: (bytes: Buffer) => void = () => {};
  readonly #schedule: Schedule;
  readonly #connected = new Map<MemberId, Life>();
  readonly #cut = new Set<string>();
  #files = 0;
  messagesSent = 0;
  readonly lastTermSent = new Map<MemberId, number>();
  snapshotsSent = 0;
  refusals = 0;

  constructor(schedule: Schedule) {
    this.#schedule = schedule;
    this.#tellStrangers();
  }

  /** From now on nothing passes from one to the other. */
  cut(from: MemberId, to: MemberId): void {
    this.#cut.add(`${from}-${to}`);
  }

  heal(): void {
    this.#cut.clear();
  }

  /** Gives a new life of the member its network. */
  connect(place: Place): PeerNetwork {
    const nobody = (): never => {
      throw new Error(`member ${place.id} does not listen yet`);
    };
    const unheard = { unreachable() {}, stopped() {}, removed() {}, stranger() {} };
    const receiver: Receiver = {
      messages: nobody,
      snapshot: async () => nobody(),
      topics: new Map(),
      ...unheard,
    };
    const life: Life = { place, receiver, links: new Map(), peers: new Set(), removed: new Set() };
    this.#connected.set(place.id, life);
    const isAlive = (): boolean => this.#connected.get(place.id) === life;
    return {
      send: (messages) => {
        for (const message of messages) this.onSend(message);
        if (!isAlive()) return;
        if (this.bytesPerMs === undefined) for (const message of messages) this.#send(place, message);
        else this.#enqueue(life, messages);
      },
      canSend: (to) => this.bytesPerMs === undefined || this.#passes(place.id, to),
      onMessages: (callback) => {
        receiver.messages = callback;
      },
      onUnreachable: (callback) => {
        receiver.unreachable = callback;
      },
      onStopped: (callback) => {
        receiver.stopped = callback;
      },
      onSnapshot: (callback) => {
        receiver.snapshot = callback;
      },
      sendSnapshot: (to, mark, source) => this.#transfer(place, to, mark, source, isAlive),
      ask: (to, topic, request) => this.#ask(place, to, topic, request),
      onRequest: (topic, answer) => {
        receiver.topics.set(topic, answer);
      },
      setPeers: (peers: readonly Peer[], removed = new Set()) => {
        life.peers = new Set(peers.map(({ id }) => id));
        life.removed = removed;
      },
      onRemoved: (callback) => {
        receiver.removed = callback;
      },
      onStranger: (callback) => {
        receiver.stranger = callback;
      },
      connectedMs: (to) => (this.bytesPerMs !== undefined && this.reaches(place.id, to) ? 1 : 0),
      close: async () => {
        if (isAlive()) this.disconnect(place.id);
      },
    };
  }

  /** Whether one could ask the other something now. */
  reaches(from: MemberId, to: MemberId): boolean {
    return this.#passes(from, to) && this.#passes(to, from);
  }

  disconnect(id: MemberId): void {
    this.#connected.delete(id);
  }

  /**
   * The host of `id` refuses connections, as after the end of its process.
   * @param to - by default all that reach it
   */
  refuse(id: MemberId, to?: MemberId): void {
    for (const life of this.#connected.values()) {
      const { place, receiver, peers } = life;
      if (!peers.has(id) || (to === undefined ? this.#cut.has(`${id}-${place.id}`) : place.id !== to)) continue;
      const pauseMs = Math.max(0, place.pausedUntil() - this.#schedule.now);
      this.refusals += 1;
      this.#schedule.at(place.owner, pauseMs + this.#delay(place), () => {
        if (this.#connected.get(place.id) === life) receiver.stopped(id);
      });
    }
  }

  #enqueue(from: Life, messages: readonly Message[]): void {
    for (const to of new Set(messages.map((message) => message.to))) {
      const link = from.links.get(to) ?? this.#openLink(from);
      from.links.set(to, link);
      const dropped = link.send(messages.filter((message) => message.to === to));
      this.messagesDropped += dropped;
      if (dropped > 0) this.#sayUnreachable(from.place, to);
    }
  }

  #openLink(from: Life): SimulatedLink {
    const { place } = from;
    return new SimulatedLink({
      transmit: (bytes, done) => {
        this.bytesSent += bytes;
        this.#schedule.at(place.owner, this.#transmissionMs(bytes), done);
      },
      deliver: (message) => {
        if (this.#connected.get(place.id) === from) this.#send(place, message);
      },
    });
  }

  #transmissionMs(bytes: number): number {
    return this.bytesPerMs === undefined ? 0 : Math.round(bytes / this.bytesPerMs);
  }

  #send(from: Place, message: Message): void {
    this.messagesSent += 1;
    if ('term' in message) this.lastTermSent.set(from.id, message.term);
    if (this.intercept(message, () => this.#deliver(from, message))) return;
    const { lost, repeated } = this.hazards;
    if (from.random() < lost) {
      this.#sayUnreachable(from, message.to);
      return;
    }
    const times = from.random() < repeated && !message.kind.startsWith('propose') ? 2 : 1;
    for (let time = 0; time < times; time += 1)
      this.#schedule.at(from.owner, this.#delay(from), () => {
        if (this.#passes(from.id, message.to)) this.#deliver(from, message);
        else this.#sayUnreachable(from, message.to);
      });
  }

  /** As the transport does: strangers are turned away. */
  #isAdmitted(from: MemberId, target: Life): boolean {
    return target.peers.has(from) && this.#connected.get(from)?.peers.has(target.place.id) !== false;
  }

  #tellStrangers(): void {
    this.#schedule.at(strangersOwner, strangersMs, () => {
      for (const [id, { receiver }] of this.#connected)
        for (const { place, removed } of [...this.#connected.values()])
          if (place.id !== id && removed.has(id) && this.#passes(id, place.id)) receiver.removed(place.id);
      this.#tellStrangers();
    });
  }

  /** What has come during a pause is read some time after it; from a connection, at its end and in order. */
  #deliver(from: Place, message: Message): void {
    const target = this.#connected.get(message.to);
    if (target === undefined) return;
    if (!this.#isAdmitted(from.id, target)) {
      if (!target.removed.has(from.id)) target.receiver.stranger({ id: from.id, name: '', urls: [] });
      return;
    }
    const pauseMs = target.place.pausedUntil() - this.#schedule.now;
    if (pauseMs <= 0) target.receiver.messages([message]);
    else if (this.bytesPerMs !== undefined)
      this.#schedule.at(socketsOwner, pauseMs, () => this.#deliver(from, message));
    else this.#schedule.at(from.owner, pauseMs + this.#delay(from), () => this.#deliver(from, message));
  }

  /** Both ways a message; one that is lost breaks the connection. */
  #ask(sender: Place, to: MemberId, topic: string, request: Uint8Array): Promise<Uint8Array> {
    // Members compare their clocks in the background. If that drew random numbers, the seeds of past faults would give
    // other runs whenever its timing changed.
    const placeOf = (place: Place): Place => (topic === 'time' ? { ...place, random: () => 0.5 } : place);
    const from = placeOf(sender);
    return new Promise((resolve, reject) => {
      const lost = () => reject(new ClusterError('connection-failed', `member ${to} is not reached`));
      this.#schedule.at(from.owner, answerMs, lost);
      this.#carry(from, to, lost, (target) => {
        const answer = target.receiver.topics.get(topic);
        if (answer === undefined) return lost();
        answer(from.id, request).then(
          (bytes) => this.#carry(placeOf(target.place), from.id, lost, () => resolve(bytes)),
          (error: unknown) => this.#carry(placeOf(target.place), from.id, lost, () => reject(error)),
        );
      });
    });
  }

  #carry(from: Place, to: MemberId, lost: () => void, arrive: (target: Life) => void): void {
    const isLost = from.random() < this.hazards.lost;
    this.#schedule.at(from.owner, this.#delay(from), () => {
      const target = this.#connected.get(to);
      if (isLost || target === undefined || !this.#passes(from.id, to)) return lost();
      const pauseMs = target.place.pausedUntil() - this.#schedule.now;
      if (pauseMs > 0) this.#schedule.at(from.owner, pauseMs + this.#delay(from), () => arrive(target));
      else arrive(target);
    });
  }

  #sayUnreachable(from: Place, to: MemberId): void {
    this.#schedule.at(from.owner, this.#delay(from), () => this.#connected.get(from.id)?.receiver.unreachable(to));
  }

  async #transfer(
    from: Place,
    to: MemberId,
    mark: SnapshotMetadata,
    source: ByteSource,
    isAlive: () => boolean,
  ): Promise<void> {
    if (!isAlive()) return new Promise(() => {});
    from.onTransfer(true);
    const durationMs = 10 * this.#delay(from) + this.#transmissionMs(source.size);
    await new Promise<void>((resolve) => this.#schedule.at(from.owner, durationMs, resolve));
    if (!isAlive()) return new Promise(() => {});
    try {
      await this.#arrive(from, to, mark, source);
    } finally {
      from.onTransfer(false);
    }
  }

  async #arrive(from: Place, to: MemberId, mark: SnapshotMetadata, source: ByteSource): Promise<void> {
    const target = this.#connected.get(to);
    if (
      target === undefined ||
      !this.#passes(from.id, to) ||
      !this.#isAdmitted(from.id, target) ||
      from.random() < this.hazards.brokenOff
    )
      throw new ClusterError('connection-failed', `the snapshot for ${to} broke off`);
    const { snapshotFolder } = target.place;
    this.#files += 1;
    this.snapshotsSent += 1;
    const arrived = join(snapshotFolder, `arrived-${this.#files}.db`);
    mkdirSync(snapshotFolder, { recursive: true });
    const bytes = source.read(0, source.size);
    this.alterSnapshot(bytes);
    writeFileSync(arrived, bytes);
    const kept = target.receiver.snapshot(from.id, mark, arrived);
    this.#schedule.track(kept);
    await kept;
  }

  #passes(from: MemberId, to: MemberId): boolean {
    return !this.#cut.has(`${from}-${to}`) && this.#connected.has(to);
  }

  #delay({ random }: Place): number {
    return Math.ceil(random() * this.hazards.maxDelayMs);
  }
}
