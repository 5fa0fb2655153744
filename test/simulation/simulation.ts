import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { decodeCommand } from '../../cluster/apply/command.ts';
import type { Replica } from '../../cluster/member/replica.ts';
import { initialClusterId, initialMembers } from '../../cluster/members/members.ts';
import { type MemberId, noMember } from '../../cluster/numbers.ts';
import type { AccessDeclaration, Member } from '../../cluster/operations/action.ts';
import type { Entry } from '../../cluster/raft/types.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { AbandonedWrites } from './abandoned-writes.ts';
import { Changer } from './changer.ts';
import { faultsOf } from './checks.ts';
import { Client } from './clients.ts';
import { Hazards } from './hazards.ts';
import { History } from './history.ts';
import { SimulatedHost } from './host.ts';
import { SimulatedNetwork } from './network.ts';
import { Schedule } from './schedule.ts';
import { tableDigests } from './tables.ts';

export interface SimulationResult {
  /** What is wrong; [] when nothing is. */
  readonly faults: readonly string[];
  /** The same for every run of the seed. */
  readonly digest: string;
  readonly trace: readonly string[];
  readonly figures: Readonly<Record<string, number>>;
  /** Rare situations that the run has met. */
  readonly met: { readonly standstill: boolean; readonly allFoundersLost: boolean };
}

export interface SimulationOptions {
  /** Members come and go. */
  readonly changing?: boolean;
  /** A member that lost its data is taken for the one that it was. */
  readonly forgetful?: boolean;
  /** Bandwidth is low, entries take time to apply, and a few of them fill a window or the log. */
  readonly congested?: boolean;
  /** Clients give up at short deadlines, and continue with their next call. */
  readonly impatient?: boolean;
}

const keys = ['k0', 'k1', 'k2', 'k3'];
const stormMs = 12_000;
const calmMs = 60_000;
const clientCount = 5;

const access: AccessDeclaration = {
  roles: [],
  users: [{ name: 'root', roles: ['root'], passwordHash: '' }],
  enable: true,
};

/** Members, clients and whatever can go wrong; then peace, and a look at what came of it. */
export class Simulation {
  readonly #schedule = new Schedule();
  readonly #network = new SimulatedNetwork(this.#schedule);
  readonly #history = new History();
  readonly #hosts: SimulatedHost[];
  readonly #abandoned: AbandonedWrites | undefined;
  readonly #changer: Changer | undefined;
  readonly #commitAtElection = new WeakMap<Replica['leadership'], number>();
  readonly #leaders = new Map<number, MemberId>();
  readonly #indexOfProposal = new Map<string, number>();
  readonly #clients: readonly Client[];
  readonly #hazards: Hazards;
  readonly #folder: string;
  readonly #isForgetful: boolean;
  #membersLast: readonly Member[] = [];
  readonly #foundersCount: number;
  #standstills = 0;
  readonly #faults: string[] = [];
  readonly #lines: { readonly at: number; readonly owner: number; readonly text: string }[] = [];
  readonly #hashes: ReturnType<typeof createHash>[];

  constructor(seed: number, folder: string, options: SimulationOptions = {}) {
    const { changing = false, forgetful = false, congested = false, impatient = false } = options;
    this.#abandoned = impatient ? new AbandonedWrites((fault) => this.#fault(fault)) : undefined;
    this.#network.onSend = (message) => this.#abandoned?.checkSent(message);
    const random = seededRandom(seed);
    const own = (): (() => number) => seededRandom(Math.floor(random() * 2 ** 32));
    const below = (limit: number): number => Math.floor(random() * limit);
    this.#folder = folder;
    this.#isForgetful = forgetful;
    const size = [1, 3, 3, 3, 5][below(5)] ?? 3;
    this.#foundersCount = size;
    const servers = Array.from({ length: size }, (_, at) => ({ name: `m${at}`, peerUrls: [`http://m${at}:2380`] }));
    const members = initialMembers(servers, `seed-${seed}`);
    const hasAccess = below(2) === 0;
    const trim = { snapshotEntries: 5 + below(30), catchUpEntries: below(10) };
    const maxSyncMs = [0, 4, 20][below(3)] ?? 0;
    this.#hashes = members.map(() => createHash('sha256'));
    const newHost = (self: Member, owner: number, isJoining: boolean) =>
      new SimulatedHost({
        owner,
        folder,
        clusterId: initialClusterId(members.map(({ id }) => id)),
        self,
        members: () => (isJoining ? this.#membersNow() : members),
        isJoining,
        lookUp: (asking, known) => this.#lookUp(asking, known),
        access: hasAccess && !isJoining ? access : undefined,
        schedule: this.#schedule,
        network: this.#network,
        random: own(),
        maxSyncMs,
        ...trim,
        ...(congested && { limits: { windowBytes: 64 << below(5), maxLogBytes: 1024 << below(3) } }),
        isForgetful: forgetful,
        onApply: (entry) => {
          this.#checkAppliedOnce(entry);
          this.#abandoned?.checkApplied(entry);
        },
        note: (line) => this.#note(owner, line),
        onFailure: (error) => this.#fault(`${self.name} failed: ${error.stack}`),
      });
    this.#hosts = members.map((self, owner) => newHost(self, owner, false));
    if (congested) {
      this.#network.bytesPerMs = 200 << below(4);
      for (const host of this.#hosts) host.applyMs = [0, 4, 12, 18][below(4)] ?? 0;
    }
    const user = hasAccess ? 'root' : undefined;
    const asking = { schedule: this.#schedule, hosts: this.#hosts, history: this.#history, keys, user };
    const maxThinkMs = [20, 100][below(2)] ?? 20;
    this.#clients = Array.from(
      { length: clientCount },
      (_, at) => new Client(1000 + at, own(), { ...asking, maxThinkMs, abandoned: this.#abandoned }),
    );
    for (const host of this.#hosts) this.#noticeEnds(host);
    const addHost = (self: Member) => {
      const host = newHost(self, this.#hosts.length, true);
      this.#hosts.push(host);
      this.#hashes.push(createHash('sha256'));
      this.#noticeEnds(host);
      return host;
    };
    this.#hazards = new Hazards(this.#schedule, this.#network, this.#hosts, own(), (host) => this.#mayLose(host));
    const asked = { schedule: this.#schedule, hosts: this.#hosts, user };
    if (changing) this.#changer = new Changer({ ...asked, random: own(), newHost: addHost });
  }

  async run(): Promise<SimulationResult> {
    for (const host of this.#hosts) host.start();
    for (const client of this.#clients) client.start();
    this.#hazards.start();
    this.#changer?.start();
    await this.#runUntil(stormMs);
    for (const client of this.#clients) client.finish();
    this.#changer?.finish();
    this.#hazards.finish();
    await this.#comeToRest();
    await this.#readEverything();
    if (this.#faults.length === 0) await this.#compareMembers();
    this.#faults.push(...faultsOf(this.#history));
    await this.#stop();
    const founders = this.#hosts.slice(0, this.#foundersCount);
    const met = {
      standstill: this.#standstills > 0,
      allFoundersLost: founders.every(({ hasLostData }) => hasLostData),
    };
    return { met, faults: this.#faults, digest: this.#digest(), trace: this.#trace(), figures: this.#figures() };
  }

  async #runUntil(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    await this.#schedule.run(untilMs, () => {
      for (const host of this.#hosts) host.check();
      this.#checkLeaders();
      return this.#faults.length > 0 || isDone();
    });
  }

  async #comeToRest(): Promise<void> {
    await this.#runUntil(this.#schedule.now + calmMs, () => this.#isAtRest());
    if (this.#faults.length === 0 && !this.#isAtRest() && this.#isStandstill) {
      await this.#continueAlone();
      await this.#runUntil(this.#schedule.now + calmMs, () => this.#isAtRest());
    }
    if (this.#faults.length === 0 && !this.#isAtRest()) this.#fault(`no rest after ${calmMs} ms of peace`);
  }

  /**
   * The one excuse for making no progress (docs/reference/guarantees.md): a voter can't join, and those with data are
   * no majority without it.
   */
  get #isStandstill(): boolean {
    const voters = this.#membersNow().filter(({ isLearner }) => !isLearner);
    const hosts = this.#memberHosts.filter(({ options }) => voters.some(({ id }) => id === options.self.id));
    const withData = hosts.filter(({ isNew }) => !isNew);
    return withData.length < hosts.length && 2 * withData.length <= voters.length;
  }

  /** The documented way out. The reads that follow show whether an acknowledged write was lost. */
  async #continueAlone(): Promise<void> {
    this.#standstills += 1;
    const candidates = this.#memberHosts.filter(({ isNew }) => !isNew);
    for (const host of this.#hosts) host.stop();
    await this.#schedule.run(this.#schedule.now);
    const ends = await Promise.all(candidates.map(async (host) => ({ host, ...(await host.lastEntry()) })));
    const [survivor] = ends.sort((a, b) => b.term - a.term || b.index - a.index);
    for (const host of this.#hosts) if (host !== survivor?.host) host.leave();
    survivor?.host.start(true);
  }

  #isAtRest(): boolean {
    if (!this.#clients.every(({ isIdle }) => isIdle)) return false;
    if (this.#changer?.isIdle === false) return false;
    this.#startMissing();
    if (this.#hosts.some((host) => host.isUp && !this.#belongs(host))) return false;
    const indexes = this.#memberHosts.map(({ replica }) => {
      if (replica === undefined || replica.leadership.leader === noMember) return -1;
      const { commitIndex, appliedIndex } = replica.consensus.status();
      return commitIndex === appliedIndex && !replica.state.keys.compactionPending ? appliedIndex : -1;
    });
    return Math.min(...indexes) > 0 && Math.min(...indexes) === Math.max(...indexes);
  }

  /** Whatever was acknowledged must be found through every member. */
  async #readEverything(): Promise<void> {
    const reads = this.#memberHosts.flatMap((host) => {
      const reader = new Client(2000, () => 0, {
        schedule: this.#schedule,
        hosts: this.#hosts,
        history: this.#history,
        keys,
        maxThinkMs: 1,
        user: undefined,
      });
      return keys.map((key) => reader.read(host, key));
    });
    let isDone = false;
    const all = Promise.all(reads).then(() => {
      isDone = true;
    });
    await this.#runUntil(this.#schedule.now + calmMs, () => isDone);
    if (isDone) await all;
    else this.#fault('a read of the cluster at rest was not answered');
    await this.#runUntil(this.#schedule.now + calmMs, () => this.#isAtRest());
  }

  async #compareMembers(): Promise<void> {
    const [first, ...others] = await Promise.all(
      this.#memberHosts.map(async ({ replica, options }) => {
        const digests =
          replica && (await tableDigests(replica.state, join(this.#folder, `${options.self.name}-copy.db`)));
        return { name: options.self.name, digests };
      }),
    );
    this.#note(0, JSON.stringify(first?.digests));
    for (const { name, digests } of others)
      if (JSON.stringify(digests) !== JSON.stringify(first?.digests))
        this.#fault(`${name} differs from ${first?.name}: ${JSON.stringify([digests, first?.digests], null, 1)}`);
  }

  /** As the member that has applied most of the log has it. */
  #membersNow(): readonly Member[] {
    const states = this.#hosts.flatMap(({ replica }) => (replica === undefined ? [] : [replica.state]));
    const [latest] = states.sort((a, b) => b.appliedIndex - a.appliedIndex);
    this.#membersLast = latest?.members.list() ?? this.#membersLast;
    return this.#membersLast;
  }

  async #lookUp(asking: MemberId, known: readonly Member[]): Promise<readonly Member[]> {
    const asked = known
      .map(({ id }) => this.#hosts.find(({ options }) => options.self.id === id))
      .find((host) => host?.replica !== undefined && this.#network.reaches(asking, host.options.self.id));
    return asked?.replica?.state.members.list() ?? [];
  }

  /** Those that can go on. */
  get #memberHosts(): readonly SimulatedHost[] {
    return this.#hosts.filter((host) => this.#belongs(host) && (this.#isForgetful || !host.hasLostData));
  }

  /**
   * A majority keeps its data, also when a change of the members that is under way makes them one fewer. The founder of
   * a cluster of one keeps it, too: its flags name no other member that could know it.
   */
  #mayLose(host: SimulatedHost): boolean {
    const voters = this.#membersNow().filter(({ isLearner }) => !isLearner);
    const lost = this.#hosts.filter((one) => one.hasLostData && this.#belongs(one)).length;
    if (this.#foundersCount === 1 && !host.options.isJoining) return false;
    const remaining = voters.length - (this.#changer === undefined ? 0 : 1);
    return this.#belongs(host) && lost + 1 < remaining / 2;
  }

  #belongs({ options }: SimulatedHost): boolean {
    return this.#membersNow().some(({ id }) => id === options.self.id);
  }

  /** Whoever asked for a member to be added and never heard what became of it starts it when the list has it. */
  #startMissing(): void {
    for (const host of this.#memberHosts) if (!host.isUp) host.start();
  }

  #checkAppliedOnce({ kind, data, index }: Entry): void {
    if (kind !== 'command') return;
    const { proposer, sequence } = decodeCommand(data, index).proposal;
    const id = `${proposer}/${sequence}`;
    const first = this.#indexOfProposal.get(id) ?? index;
    this.#indexOfProposal.set(id, first);
    if (first !== index) this.#fault(`proposal ${id} is applied as entries ${first} and ${index}`);
  }

  #checkLeaders(): void {
    for (const { replica, options } of this.#hosts) {
      if (replica?.leadership.role !== 'leader' || this.#leadsWithoutEffect(replica)) continue;
      const { term } = replica.leadership;
      const known = this.#leaders.get(term) ?? options.self.id;
      this.#leaders.set(term, known);
      if (known !== options.self.id) this.#fault(`${known} and ${options.self.id} both lead term ${term}`);
    }
  }

  /**
   * The only voter leads before its vote is durable, and can forget the term in a power cut. That is safe as long as it
   * has neither sent nor committed anything in that term.
   */
  #leadsWithoutEffect({ state, consensus, leadership }: Replica): boolean {
    if (state.membership.voters.length > 1) return false;
    const { memberId, commitIndex } = consensus.status();
    const atElection = this.#commitAtElection.get(leadership) ?? commitIndex;
    this.#commitAtElection.set(leadership, atElection);
    return commitIndex === atElection && this.#network.lastTermSent.get(memberId) !== leadership.term;
  }

  #noticeEnds(host: SimulatedHost): void {
    host.onEnd = () => {
      for (const client of this.#clients) client.lost(host);
      this.#changer?.lost(host);
    };
  }

  async #stop(): Promise<void> {
    for (const host of this.#hosts) host.stop();
    await this.#schedule.run(this.#schedule.now);
  }

  #note(owner: number, line: string): void {
    const text = `${this.#schedule.now} m${owner} ${line}`;
    this.#hashes[owner]?.update(text);
    this.#lines.push({ at: this.#schedule.now, owner, text });
  }

  /** What different members did in one moment has no order: it hangs on whose files were done first. */
  #trace(): readonly string[] {
    const inOrder = this.#lines.toSorted((a, b) => a.at - b.at || a.owner - b.owner);
    return inOrder.map(({ text }) => text);
  }

  #fault(what: string): void {
    this.#faults.push(what);
  }

  #digest(): string {
    const hash = createHash('sha256').update(JSON.stringify(this.#history)).update(`${this.#network.messagesSent}`);
    for (const one of this.#hashes) hash.update(one.digest());
    return hash.digest('hex');
  }

  #figures(): Readonly<Record<string, number>> {
    return {
      events: this.#schedule.moment,
      messages: this.#network.messagesSent,
      snapshots: this.#network.snapshotsSent,
      refusals: this.#network.refusals,
      operations: this.#history.operations.length,
      acknowledged: this.#history.acknowledged,
      serializable: this.#history.serializableReads.length,
      ...(this.#abandoned && { abandoned: this.#abandoned.count }),
      ...this.#hazards.figures,
      ...this.#changer?.figures,
    };
  }
}
