import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.ts';
import { Driver } from '../../../cluster/driver/driver.ts';
import { type ConsensusLimits, RaftConsensus } from '../../../cluster/driver/raft-consensus.ts';
import { LinearizableReads } from '../../../cluster/driver/reads.ts';
import { SnapshotFiles } from '../../../cluster/driver/snapshots.ts';
import type { ClusterError } from '../../../cluster/errors.ts';
import { LeaseDeadlines } from '../../../cluster/lease/index.ts';
import { Log } from '../../../cluster/log/log.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { dataDir } from '../../../cluster/member/data/folder.ts';
import { MemberState } from '../../../cluster/member/state.ts';
import { Metrics } from '../../../cluster/metrics.ts';
import { clusterId, index, type MemberId, memberId, term } from '../../../cluster/numbers.ts';
import type { PeerNetwork } from '../../../cluster/peers/network.ts';
import { PendingProposals } from '../../../cluster/proposals.ts';
import { Raft } from '../../../cluster/raft/raft.ts';
import type { Message } from '../../../cluster/raft/types.ts';
import { SimulatedClock } from '../../simulation/clock.ts';
import { SimulatedDisk } from '../../simulation/disk.ts';
import { Schedule } from '../../simulation/schedule.ts';
import { SlowDisk } from '../../simulation/slow-disk.ts';
import { temporaryFolder } from '../../support/folders.ts';
import { seededRandom } from '../../support/seeded-random.ts';

export const self = memberId(1n);
export const peer = memberId(2n);

const electionTicks = 10;
const tickMs = 100;

/** One member's driver with everything below it; its peers are what a test sends and sees sent. */
export interface Rig {
  readonly consensus: RaftConsensus;
  readonly driver: Driver;
  readonly state: MemberState;
  readonly log: Log;
  readonly disk: SimulatedDisk;
  readonly sent: Message[];
  readonly failures: ClusterError[];
  readonly warnings: string[];
  receive(message: Message): Promise<void>;
  /** Lets so much time pass. */
  pass(ms: number): Promise<void>;
  /** From now on, each sync of the log takes this much simulated time. */
  delaySyncs(ms: number): void;
  /** From all others. */
  disconnect(): void;
}

export const defaults: ConsensusLimits = {
  electionMs: electionTicks * tickMs,
  requestTimeoutMs: 1000,
  maxWaiting: 100,
  maxWaitingBytes: 64 << 20,
  sweepMs: 50,
};

export async function buildRig(
  t: ExecutionContext,
  voters: readonly MemberId[],
  limits: Partial<ConsensusLimits> = {},
  startDelayMs = 0,
): Promise<Rig> {
  const schedule = new Schedule();
  const clock = new SimulatedClock(schedule, 0);
  const random = seededRandom(1);
  const disk = new SimulatedDisk(random);
  let syncMs = 0;
  const slowDisk = new SlowDisk(disk, (done) => schedule.at(0, syncMs, done));
  const dir = dataDir(temporaryFolder(t));
  await mkdir(dir.store, { recursive: true });
  const proposals = new PendingProposals(self, 0);
  const reads = new LinearizableReads(0, 200);
  const sent: Message[] = [];
  const failures: ClusterError[] = [];
  const warnings: string[] = [];
  let connectedMs = Number.POSITIVE_INFINITY;
  let receive: (messages: readonly Message[]) => void = () => {};
  const network: PeerNetwork = {
    send: (messages) => void sent.push(...messages),
    canSend: () => connectedMs > 0,
    onMessages: (callback) => {
      receive = callback;
    },
    onUnreachable() {},
    onStopped() {},
    onSnapshot() {},
    sendSnapshot: () => new Promise(() => {}),
    ask: () => new Promise(() => {}),
    onRequest() {},
    setPeers() {},
    onRemoved() {},
    onStranger() {},
    connectedMs: () => connectedMs,
    close: async () => {},
  };
  const state = await MemberState.open(dir, {
    tokens: new SimpleTokenStore({ now: () => clock.now() }),
    leaseFollower: new LeaseDeadlines(() => clock.now()),
    onApplied: ({ proposal, outcome }) => proposals.settle(proposal, outcome),
    onReplaced() {},
    inline: true,
    clock,
  });
  t.teardown(() => state.close());
  const membership = { voters, outgoing: [], learners: [] };
  const log = await Log.create(slowDisk, '/log', Uint8Array.of(1), { index: index(0), term: term(0), membership });
  const raft = new Raft({
    id: self,
    log,
    hardState: log.hardState(),
    membership,
    applied: state.appliedIndex,
    electionTicks,
    heartbeatTicks: 1,
    random,
    maxAppendBytes: 1 << 20,
    maxInFlight: 256,
  });
  const driver: Driver = new Driver(
    {
      raft,
      log,
      machine: state,
      network,
      snapshots: new SnapshotFiles(join(dir.snapshots), state, log),
      reads,
      clock,
      logger: { ...silentLogger, warn: (message) => void warnings.push(message) },
      metrics: new Metrics(),
      suspectDamage() {},
      onSlowApply: () => {},
      awaited: (id) => proposals.has(id),
      awaitedBytes: () => proposals.bytes,
      withdrawIfUnwanted: (id) => proposals.withdrawIfUnwanted(id),
      refuse: () => t.fail('nothing is refused here'),
      abandon: (id) => proposals.abandon(id),
      onLeadership: ({ leader }) => consensus.leaderIs(leader),
      onFailure: (error) => {
        failures.push(error);
        consensus.stop(error);
      },
    },
    {
      tickMs,
      commitMs: 100,
      maxPendingBytes: 1 << 20,
      pauseApplyBytes: 4 << 20,
      snapshotEntries: 1000,
      catchUpEntries: 1000,
      maxLogBytes: 256 << 20,
      windowBytes: 8 << 20,
      maxInbox: 100,
      maxInboxBytes: 64 << 20,
      slowApplyMs: 100,
    },
  );
  const connections = { connectedMs: () => connectedMs, voters: () => voters };
  const consensus = new RaftConsensus(
    { driver, machine: state, proposals, reads, clock, clusterId: clusterId(9n), memberId: self, connections },
    { ...defaults, ...limits },
  );
  const pass = (ms: number): Promise<void> => schedule.run(schedule.now + ms);
  if (startDelayMs > 0) await pass(startDelayMs);
  driver.start();
  return {
    consensus,
    driver,
    state,
    log,
    disk,
    sent,
    failures,
    warnings,
    pass,
    delaySyncs: (ms) => {
      syncMs = ms;
      slowDisk.slowDown();
    },
    disconnect: () => {
      connectedMs = 0;
    },
    receive: async (message) => {
      receive([message]);
      await pass(1);
    },
  };
}

/** A member that is alone in its cluster, and leads it. */
export async function leaderRig(t: ExecutionContext, limits: Partial<ConsensusLimits> = {}): Promise<Rig> {
  const rig = await buildRig(t, [self], limits);
  rig.driver.campaign();
  await rig.pass(10);
  t.is(rig.driver.leadership.role, 'leader');
  return rig;
}

/** A member of three that hears nothing of the others, except what a test says. */
export const lonelyRig = (t: ExecutionContext, limits: Partial<ConsensusLimits> = {}): Promise<Rig> =>
  buildRig(t, [self, peer, memberId(3n)], limits);

export const heartbeat: Extract<Message, { kind: 'heartbeat' }> = {
  kind: 'heartbeat',
  from: peer,
  to: self,
  term: term(1),
  commit: index(0),
  context: 0,
};

/** The error that the promise rejects with, as its code, or 'resolved'. */
export const codeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'resolved',
    (error: ClusterError) => error.code,
  );
