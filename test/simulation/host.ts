import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { SimpleTokenStore } from '../../cluster/auth/tokens.ts';
import { Log } from '../../cluster/log/log.ts';
import type { LogFields, Logger } from '../../cluster/logger.ts';
import { type DataDir, dataDir } from '../../cluster/member/data/folder.ts';
import { Replica } from '../../cluster/member/replica.ts';
import type { ClusterId, MemberId } from '../../cluster/numbers.ts';
import type { AccessDeclaration, Member } from '../../cluster/operations/action.ts';
import type { Entry } from '../../cluster/raft/types.ts';
import { SimulatedClock } from './clock.ts';
import { SimulatedDisk, type Tearing } from './disk.ts';
import type { SimulatedNetwork } from './network.ts';
import type { Schedule } from './schedule.ts';
import { SlowDisk } from './slow-disk.ts';

export interface HostOptions {
  readonly owner: number;
  readonly folder: string;
  readonly clusterId: ClusterId;
  readonly self: Member;
  /** Whom it knows of when it starts for the first time. */
  readonly members: () => readonly Member[];
  /** What a member hears that asks these who the members are. */
  readonly lookUp: (asking: MemberId, known: readonly Member[]) => Promise<readonly Member[]>;
  /** It joins a cluster that exists. */
  readonly isJoining: boolean;
  readonly access: AccessDeclaration | undefined;
  readonly schedule: Schedule;
  readonly network: SimulatedNetwork;
  readonly random: () => number;
  /** A sync takes up to this long. */
  readonly maxSyncMs: number;
  readonly snapshotEntries: number;
  readonly catchUpEntries: number;
  readonly limits?: { readonly windowBytes?: number; readonly maxLogBytes?: number };
  /** How far each member's wall clock is ahead of the simulated time, by owner. */
  readonly skewsMs?: readonly number[];
  /** Its data has no id: once lost, that is not noticed. */
  readonly isForgetful?: boolean;
  /** Called for each entry, also when it is applied again after a restart. */
  readonly onApply?: (entry: Entry) => void;
  /** What happens, in words. */
  readonly note: (line: string) => void;
  readonly onFailure: (error: Error) => void;
}

export type Ending = Tearing | 'kill';

/** From a start of the member to its end. */
interface Life {
  readonly clock: SimulatedClock;
  readonly disk: SlowDisk;
  readonly replica: Replica;
}

/**
 * A machine with one member on it: what of its data survives depends on how a life ends. A crash takes everything that
 * the log has not synced and the store has not committed. (A commit of the store is one step here, so it needs no copy
 * that a power cut would go back to: the one it would go back to is the last one that was committed.)
 */
export class SimulatedHost {
  readonly options: HostOptions;
  readonly disk: SimulatedDisk;
  /** Called with every end of a life: whoever waits for an answer will not get it. */
  onEnd: () => void = () => {};
  /** How long each entry blocks the member. */
  applyMs = 0;
  /** How much longer each sync takes while a snapshot is being installed. */
  installMs = 0;
  /** How much longer each sync takes. */
  extraSyncMs = 0;
  #life: Life | undefined;
  #isStarting = false;
  #isGone = false;
  #hasLostData = false;
  #wasUp = false;
  #ending: Promise<void> = Promise.resolve();
  #crashWhileClosing = (): void => {};
  #installing = 0;
  #sending = 0;
  #durableBefore = 0;
  #appliedBefore = 0;

  constructor(options: HostOptions) {
    this.options = options;
    this.disk = new SimulatedDisk(options.random);
    options.schedule.waitFor(() => this.#isBusyWithFiles);
  }

  get replica(): Replica | undefined {
    return this.#life?.replica;
  }

  get wasUp(): boolean {
    return this.#wasUp;
  }

  /** It was removed from the cluster, and knows. */
  get isGone(): boolean {
    return this.#isGone;
  }

  /** Its data is gone: whatever it is started with, it must not take part again. */
  get hasLostData(): boolean {
    return this.#hasLostData;
  }

  /** It was added, and has stored nothing of the cluster yet. */
  get isNew(): boolean {
    return this.options.isJoining && !this.#hasLostData && this.#durableBefore === 0;
  }

  get isUp(): boolean {
    return this.#life !== undefined || this.#isStarting;
  }

  /** @param isForced - with --force-new-cluster */
  start(isForced = false): void {
    if (this.#isGone || this.isUp) return;
    this.#isStarting = true;
    this.#wasUp = true;
    const started = this.#start(isForced).catch((error: unknown) => {
      this.options.onFailure(error instanceof Error ? error : new Error(String(error)));
    });
    this.options.schedule.track(started);
  }

  /** The end of the log of a member that is stopped. */
  async lastEntry(): Promise<{ readonly term: number; readonly index: number }> {
    await this.#ending;
    const log = await Log.open(this.disk.boot(), this.#dir.log);
    const last = { term: log.term(log.lastIndex()) ?? 0, index: log.lastIndex() };
    await log.close();
    return last;
  }

  /** Stops the member for good. */
  leave(): void {
    this.#isGone = true;
    this.stop();
  }

  /** The member closes in order. */
  stop(): void {
    const life = this.#life;
    if (life === undefined) return;
    this.#end('stopped');
    life.disk.hurry();
    this.options.network.disconnect(this.options.self.id);
    this.options.network.refuse(this.options.self.id);
    this.#ending = this.#closed(life);
    this.options.schedule.track(this.#ending);
  }

  crash(ending: Ending): void {
    const life = this.#life;
    if (life === undefined) return;
    if (ending === 'kill') this.disk.kill();
    else this.disk.crash(ending);
    this.#afterCrash(life, `${ending}`);
    if (ending === 'kill') this.options.network.refuse(this.options.self.id);
  }

  /** It crashes, and comes back with an empty disk. */
  loseData(): void {
    const life = this.#life;
    if (life === undefined) return;
    this.disk.replace();
    this.#hasLostData = true;
    this.#durableBefore = 0;
    this.#afterCrash(life, 'loses its disk');
    this.#ending = this.#ending.then(() => rm(this.#dir.root, { recursive: true, force: true }));
    this.options.schedule.track(this.#ending);
  }

  pause(ms: number): void {
    this.#life?.clock.pause(ms);
  }

  /** It crashes at the so many-th action of its disk from now on. */
  crashAfter(actions: number, ending: Ending): void {
    const life = this.#life;
    if (life === undefined) return;
    void this.disk.crashAfter(actions, ending).then(() => {
      if (this.#life === life) this.#afterCrash(life, `${ending} after ${actions} actions`);
      else this.#crashWhileClosing();
    });
  }

  /** To be called after every event. */
  check(): void {
    const state = this.replica?.state;
    if (state === undefined) return;
    const { appliedIndex, durableIndex } = state;
    if (appliedIndex < this.#appliedBefore) throw new Error(`applied index ${this.#appliedBefore} -> ${appliedIndex}`);
    if (durableIndex > appliedIndex) throw new Error(`durable up to ${durableIndex}, applied up to ${appliedIndex}`);
    this.#appliedBefore = appliedIndex;
    this.#durableBefore = durableIndex;
  }

  async #closed({ replica, clock }: Life): Promise<void> {
    const crashed = new Promise<void>((resolve) => {
      this.#crashWhileClosing = () => {
        this.options.note('crashes while it stops');
        resolve(replica.state.close());
      };
    });
    await Promise.race([replica.close(), crashed]);
    clock.end();
    this.#crashWhileClosing = () => {};
    void this.disk.crashAfter(Number.POSITIVE_INFINITY, 'kill');
  }

  async #start(forceNewCluster: boolean): Promise<void> {
    await this.#ending;
    const { options } = this;
    const { owner, schedule, random, self } = options;
    const clock = new SimulatedClock(schedule, owner);
    const disk = new SlowDisk(this.disk.boot(), (done) =>
      schedule.at(
        owner,
        Math.ceil(random() * options.maxSyncMs) + this.extraSyncMs + (this.#installing > 0 ? this.installMs : 0),
        done,
      ),
    );
    const dir = this.#dir;
    for (const place of [dir.store, dir.snapshots]) await mkdir(place, { recursive: true });
    const network = options.network.connect({
      id: self.id,
      owner,
      random,
      snapshotFolder: dir.snapshots,
      pausedUntil: () => clock.pausedUntil,
      onTransfer: (isUnderWay) => {
        if (!clock.isOver) this.#sending += isUnderWay ? -1 : 1;
      },
    });
    const replica = await Replica.open({
      dir,
      identity: {
        clusterId: options.clusterId,
        memberId: self.id,
        name: self.name,
        ...(options.isForgetful === true ? { data: '' } : {}),
      },
      initialMembers: options.members(),
      isJoining: options.isJoining,
      lookUpMembers: (known) => options.lookUp(self.id, known),
      forceNewCluster,
      access: options.access,
      heartbeatMs: 20,
      electionMs: 200,
      snapshotEntries: options.snapshotEntries,
      catchUpEntries: options.catchUpEntries,
      ...options.limits,
      // Slow, so that entries and faults arrive while a compaction is unfinished.
      compaction: { changes: 50, pauseMs: 20 },
      disk,
      network,
      clock,
      wallTime: () => clock.now() + (options.skewsMs?.[options.owner] ?? 0),
      random,
      tokens: new SimpleTokenStore({ now: () => clock.now() }),
      logger: this.#logger(clock),
      inlineState: true,
      onFailure: (error) => {
        if (error.code === 'member-removed') this.leave();
        else if (this.#hasLostData && error.code === 'data-dir-refused') this.stop();
        else options.onFailure(error);
      },
    });
    const { appliedIndex } = replica.state;
    if (appliedIndex < this.#durableBefore)
      throw new Error(`${self.name} was durable up to ${this.#durableBefore} and comes back at ${appliedIndex}`);
    this.#appliedBefore = appliedIndex;
    disk.slowDown();
    this.#observeApplying(replica, clock);
    replica.start();
    this.#life = { clock, disk, replica };
    this.#isStarting = false;
    options.note(`starts at ${appliedIndex}`);
  }

  #observeApplying({ state }: Replica, clock: SimulatedClock): void {
    const apply = state.apply.bind(state);
    state.apply = (entry) => {
      apply(entry);
      this.options.onApply?.(entry);
      if (this.applyMs > 0) clock.block(this.applyMs);
    };
  }

  get #dir(): DataDir {
    const { folder, self } = this.options;
    return { ...dataDir(join(folder, self.name)), log: `/${self.name}/log` };
  }

  #afterCrash(life: Life, how: string): void {
    life.clock.end();
    this.#end(how);
    this.options.network.disconnect(this.options.self.id);
    this.#ending = life.replica.state.close();
    this.options.schedule.track(this.#ending);
  }

  #end(how: string): void {
    this.#life = undefined;
    this.#installing = 0;
    this.#sending = 0;
    this.options.note(how);
    this.onEnd();
  }

  /** Copies of the state are real files; all else is simulated, and goes on in virtual time. */
  get #isBusyWithFiles(): boolean {
    return this.#sending > 0 || (this.#installing > 0 && this.#life?.disk.isWaiting === false);
  }

  #logger(clock: SimulatedClock): Logger {
    const log = (message: string, fields: LogFields = {}): void => {
      if (clock.isOver) return;
      this.#sending += sendingSteps[message] ?? 0;
      this.#installing += installingSteps[message] ?? 0;
      this.options.note(`${message} ${JSON.stringify(fields, asText)}`);
    };
    return { debug() {}, info: log, warn: log, error: log };
  }
}

/** How the member's log tells that it works on files: outgoing copies, and an incoming one. */
const sendingSteps: Readonly<Record<string, number>> = {
  'sending a snapshot': 1,
  'sent a snapshot': -1,
  'failed to send a snapshot': -1,
};
const installingSteps: Readonly<Record<string, number>> = { 'installing a snapshot': 1, 'installed a snapshot': -1 };

const asText = (_: string, value: unknown): unknown =>
  typeof value === 'bigint' ? `${value}` : value instanceof Error ? value.message : value;
