import assert from 'node:assert/strict';
import type { ExecutionContext } from 'ava';
import type { Replica } from '../../cluster/member/replica.ts';
import { initialClusterId, initialMembers } from '../../cluster/members/members.ts';
import { codeOf } from '../cluster/driver/rig.ts';
import { get, put } from '../cluster/store/operations.ts';
import { temporaryFolder } from '../support/folders.ts';
import { seededRandom } from '../support/seeded-random.ts';
import { type HostOptions, SimulatedHost } from './host.ts';
import { SimulatedNetwork } from './network.ts';
import { Schedule } from './schedule.ts';

const clientOwner = 1000;
const maxWaitMs = 10_000;

export function replicaOf({ replica }: SimulatedHost): Replica {
  assert(replica !== undefined, 'the member is down');
  return replica;
}

/** Three simulated members on a reliable network with limited bandwidth, for tests of progress under load. */
export class LoadedCluster {
  readonly schedule = new Schedule();
  readonly network = new SimulatedNetwork(this.schedule);
  readonly hosts: readonly SimulatedHost[];
  /** The error codes of the puts that have failed. */
  readonly failures: string[] = [];
  acknowledged = 0;
  pending = 0;
  #isWriting = true;

  private constructor(t: ExecutionContext, options: Partial<HostOptions>) {
    const { schedule, network } = this;
    network.hazards = { ...network.hazards, maxDelayMs: 1 };
    network.bytesPerMs = 100_000;
    const folder = temporaryFolder(t);
    const servers = ['m0', 'm1', 'm2'].map((name) => ({ name, peerUrls: [`http://${name}:2380`] }));
    // The member with the lowest id is the first leader.
    const members = initialMembers(servers, 'loaded').toSorted((a, b) => (a.id < b.id ? -1 : 1));
    this.hosts = members.map(
      (self, owner) =>
        new SimulatedHost({
          owner,
          folder,
          clusterId: initialClusterId(members.map(({ id }) => id)),
          self,
          members: () => members,
          lookUp: async () => members,
          isJoining: false,
          access: undefined,
          schedule,
          network,
          random: seededRandom(owner + 1),
          maxSyncMs: 1,
          snapshotEntries: 10_000,
          catchUpEntries: 5000,
          note() {},
          onFailure: (error) => t.fail(error.stack),
          ...options,
        }),
    );
  }

  static async start(t: ExecutionContext, options: Partial<HostOptions> = {}): Promise<LoadedCluster> {
    const cluster = new LoadedCluster(t, options);
    t.teardown(async () => {
      for (const host of cluster.hosts) host.crash('kill');
      await cluster.pass(0);
    });
    for (const host of cluster.hosts) host.start();
    await cluster.pass(500);
    t.like(replicaOf(cluster.leader).leadership, { role: 'leader', term: 1 });
    return cluster;
  }

  get leader(): SimulatedHost {
    return this.hosts[0] as SimulatedHost;
  }

  get otherFollower(): SimulatedHost {
    return this.hosts[2] as SimulatedHost;
  }

  get follower(): SimulatedHost {
    return this.hosts[1] as SimulatedHost;
  }

  /** How often the key of all puts was written, according to this member. */
  putsAppliedAt(host: SimulatedHost): number {
    return replicaOf(host).state.keys.range(get('k')).kvs[0]?.version ?? 0;
  }

  /** Resolves as soon as the old leader knows its successor, which is when a stopping member exits. */
  async handOver(from: SimulatedHost, to: SimulatedHost): Promise<void> {
    const { id } = to.options.self;
    replicaOf(from).transferLeadership(id);
    assert(await this.reaches(() => replicaOf(from).leadership.leader === id), 'the successor leads');
  }

  /** Since the first one. */
  get elections(): number {
    return Math.max(...this.hosts.map(({ replica }) => replica?.leadership.term ?? 1)) - 1;
  }

  pass(ms: number): Promise<void> {
    return this.schedule.run(this.schedule.now + ms);
  }

  /** Returns whether the condition came true in time. */
  async reaches(condition: () => boolean): Promise<boolean> {
    await this.schedule.run(this.schedule.now + maxWaitMs, condition);
    return condition();
  }

  /** Whether the follower gets within a few entries of the leader in time. */
  catchesUp(): Promise<boolean> {
    const appliedOf = ({ replica }: SimulatedHost): number => replica?.state.appliedIndex ?? 0;
    return this.reaches(() => appliedOf(this.leader) - appliedOf(this.follower) < 3);
  }

  /** Sends puts at once, and waits until all have ended. */
  async burst(host: SimulatedHost, count: number, valueBytes: number): Promise<void> {
    let ended = 0;
    for (let n = 0; n < count; n++) void this.put(host, valueBytes).then(() => ended++);
    assert(await this.reaches(() => ended === count), 'every put ends');
  }

  /** Sends puts from now on, without waiting for their responses. */
  keepWriting(host: SimulatedHost, intervalMs: number, valueBytes = 1): void {
    this.schedule.at(clientOwner, intervalMs, () => {
      if (!this.#isWriting || host.replica === undefined) return;
      void this.put(host, valueBytes);
      this.keepWriting(host, intervalMs, valueBytes);
    });
  }

  stopWriting(): void {
    this.#isWriting = false;
  }

  async put(host: SimulatedHost, valueBytes = 1): Promise<void> {
    this.pending += 1;
    const code = await codeOf(replicaOf(host).consensus.propose(put('k', Buffer.alloc(valueBytes)), undefined));
    this.pending -= 1;
    if (code === 'resolved') this.acknowledged += 1;
    else this.failures.push(code);
  }
}
