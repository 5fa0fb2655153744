import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { dataDir } from '../../../cluster/member/data/folder.ts';
import { Replica } from '../../../cluster/member/replica.ts';
import { initialClusterId, initialMembers } from '../../../cluster/members/members.ts';
import { SimulatedClock } from '../../simulation/clock.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';
import { SimulatedNetwork } from '../../simulation/network.ts';
import { Schedule } from '../../simulation/schedule.ts';
import { SlowDisk } from '../../simulation/slow-disk.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { seededRandom } from '../../support/seeded-random.ts';

export interface TimedReplica {
  readonly replica: Replica;
  readonly clock: SimulatedClock;
  /** A sync takes `syncMs`, and does not finish before the time `hungUntil`. */
  readonly disk: { syncMs: number; hungUntil: number };
  readonly warnings: readonly string[];
}

export interface Replicas {
  readonly all: readonly TimedReplica[];
  /** The first leader. */
  readonly leader: TimedReplica;
  readonly followers: readonly TimedReplica[];
  /** The clients' clock. */
  readonly clock: SimulatedClock;
  pass(ms: number): Promise<void>;
}

/** Starts a cluster with the default timeouts in simulated time. The test controls the speed of each disk. */
export async function startReplicas(t: ExecutionContext, size: number): Promise<Replicas> {
  const folder = temporaryFolder(t);
  const schedule = new Schedule();
  const network = new SimulatedNetwork(schedule);
  network.hazards = { ...network.hazards, maxDelayMs: 1 };
  const servers = Array.from({ length: size }, (_, at) => ({ name: `m${at}`, peerUrls: [`http://m${at}:2380`] }));
  const members = initialMembers(servers, 'replicas');
  const clusterId = initialClusterId(members.map(({ id }) => id));
  const all: TimedReplica[] = [];
  for (const [owner, { id, name }] of members.entries()) {
    const random = seededRandom(owner + 1);
    const clock = new SimulatedClock(schedule, owner);
    const speed = { syncMs: 1, hungUntil: 0 };
    const disk = new SlowDisk(new SimulatedDisk(random), (done) =>
      schedule.at(owner, Math.max(speed.syncMs, speed.hungUntil - schedule.now), done),
    );
    const dir = { ...dataDir(join(folder, name)), log: '/log' };
    await mkdir(dir.store, { recursive: true });
    const warnings: string[] = [];
    const pausedUntil = () => clock.pausedUntil;
    const replica = await Replica.open({
      dir,
      identity: { clusterId, memberId: id, name },
      initialMembers: members,
      access: undefined,
      heartbeatMs: 100,
      electionMs: 1000,
      snapshotEntries: 10_000,
      compaction: { changes: 500, pauseMs: 10_000 },
      disk,
      network: network.connect({ id, owner, random, snapshotFolder: dir.snapshots, pausedUntil, onTransfer() {} }),
      clock,
      random,
      tokens: new SimpleTokenStore({ now: () => clock.now() }),
      logger: { ...silentLogger, warn: (message) => void warnings.push(message) },
      inlineState: true,
      onFailure: (error) => t.fail(error.message),
    });
    t.teardown(() => replica.state.close());
    disk.slowDown();
    all.push({ replica, clock, disk: speed, warnings });
  }
  for (const { replica } of all) replica.start();
  const pass = (ms: number) => schedule.run(schedule.now + ms);
  await pass(1000);
  const leader = all.find(({ replica }) => replica.leadership.role === 'leader');
  if (leader === undefined) throw new Error('no leader was elected');
  const followers = all.filter((member) => member !== leader);
  return { all, leader, followers, clock: new SimulatedClock(schedule, size), pass };
}
