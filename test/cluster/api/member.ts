import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { createServer as createTlsServer } from 'node:tls';
import type { ExecutionContext } from 'ava';
import { Alarms } from '../../../cluster/alarms/alarms.ts';
import { DeniedRequests } from '../../../cluster/api/denied.ts';
import { GrpcServer } from '../../../cluster/api/grpc/server.ts';
import type { ApiState } from '../../../cluster/api/state.ts';
import { Applier } from '../../../cluster/apply/applier.ts';
import { encodeCommand } from '../../../cluster/apply/command.ts';
import { createWatchAuthorizer, PermissionChecker } from '../../../cluster/apply/permissions.ts';
import { Auth } from '../../../cluster/auth/auth.ts';
import { Authenticator } from '../../../cluster/auth/authenticator.ts';
import { PasswordHasher } from '../../../cluster/auth/passwords.ts';
import { SimpleTokenStore } from '../../../cluster/auth/tokens.ts';
import { type ConnectOptions, connect, type EtcdClient } from '../../../cluster/client/client.ts';
import { systemClock } from '../../../cluster/clock.ts';
import type { Consensus } from '../../../cluster/consensus.ts';
import { ClusterError } from '../../../cluster/errors.ts';
import { LeaseDeadlines, LeaseKeeper, Leases, Lessor } from '../../../cluster/lease/index.ts';
import { silentLogger } from '../../../cluster/logger.ts';
import { Maintenance } from '../../../cluster/maintenance/index.ts';
import { DowngradeState } from '../../../cluster/members/downgrade.ts';
import { Members } from '../../../cluster/members/members.ts';
import { Metrics } from '../../../cluster/metrics.ts';
import { clusterId, type Index, index, type MemberId, memberId, noMember, term } from '../../../cluster/numbers.ts';
import { entryKindOf } from '../../../cluster/operations/action.ts';
import { Kv } from '../../../cluster/store/index.ts';
import { WatchHub } from '../../../cluster/watch/index.ts';
import type { TestAuthority } from '../../support/certificates.ts';
import { memoryTables } from '../auth/memory-tables.ts';

const maxRequestBytes = 1.5 * 1024 * 1024;
const self = memberId(0xfedcba9876543210n);

/** A log of one member that commits at once: every entry goes through the real applier, encoded and decoded. */
class DirectLog implements Consensus {
  leader: MemberId = self;
  applied = index(0);
  /** Runs before the next proposal is carried out, once. */
  before: (() => Promise<unknown>) | undefined;
  linearized = 0;
  readonly #applier: Applier;
  readonly #onApplied: () => void;

  constructor(applier: Applier, onApplied: () => void) {
    this.#applier = applier;
    this.#onApplied = onApplied;
  }

  async propose(...[action, caller, requester]: Parameters<Consensus['propose']>) {
    this.#checkLeader();
    const { before } = this;
    this.before = undefined;
    await before?.();
    if (requester?.isWaiting === false) throw new ClusterError('cancelled', 'the call has ended');
    const data = encodeCommand({ proposal: { proposer: self, sequence: this.applied }, caller, action });
    this.applied = index(this.applied + 1);
    const applied = this.#applier.apply({ index: this.applied, term: term(2), kind: entryKindOf(action), data });
    this.#onApplied();
    if (applied === undefined) throw new Error('a command came to nothing');
    if (applied.outcome instanceof ClusterError) throw applied.outcome;
    return applied.outcome;
  }

  async linearize(): Promise<void> {
    this.#checkLeader();
    this.linearized += 1;
  }

  async moveLeader(to: MemberId): Promise<void> {
    this.leader = to;
  }

  status() {
    const { leader, applied } = this;
    return {
      clusterId: clusterId(0xabcdefn),
      memberId: self,
      leader,
      term: term(2),
      commitIndex: applied,
      appliedIndex: applied,
    };
  }

  #checkLeader(): void {
    if (this.leader === noMember) throw new ClusterError('no-leader', 'the leader is gone');
  }
}

export interface TestMember {
  readonly endpoint: string;
  /** Changeable, for what is hard to provoke. */
  readonly state: { -readonly [Part in keyof ApiState]: ApiState[Part] };
  readonly kv: Kv;
  readonly log: DirectLog;
  readonly front: GrpcServer;
  /** How much more time has passed for leases than for everything else. */
  readonly leaseTime: { skippedMs: number };
  client(options?: Partial<ConnectOptions>): EtcdClient;
}

function buildState(t: ExecutionContext, clientCertAuth: boolean) {
  const tables = memoryTables();
  const leaseTime = { skippedMs: 0 };
  const deadlines = new LeaseDeadlines(() => systemClock.now() + leaseTime.skippedMs);
  const leases = new Leases(tables, deadlines);
  const metrics = new Metrics();
  const kv = new Kv(tables, {
    metrics: metrics.keys,
    leaseExists: (id) => leases.has(id),
    onChange: (at, change) => watches.note(at, change),
  });
  const tokens = new SimpleTokenStore({ now: () => Date.now() });
  const auth = new Auth(tables, tokens);
  const members = new Members(tables);
  members.initialise([
    { id: self, name: 'm1', peerUrls: ['https://p:2380'], clientUrls: ['https://c:2379'], isLearner: false },
  ]);
  const alarms = new Alarms(tables);
  const downgrade = new DowngradeState(tables);
  const backend = { transact: <T>(_: Index, work: () => T): T => work() };
  const applier = new Applier({ backend, kv, auth, leases, members, alarms, downgrade });
  const watches = new WatchHub({ history: kv, grants: createWatchAuthorizer(auth), clock: systemClock });
  const log = new DirectLog(applier, () => watches.checkGrants());
  const lessor = new Lessor({
    leases,
    deadlines,
    countKeysOf: (lease, max) => kv.countKeysOf(lease, max),
    propose: (action) => log.propose(action, undefined),
    linearize: async () => {},
    progress: () => log.status(),
    clock: systemClock,
    logger: silentLogger,
    extendMs: 0,
    metrics: metrics.leases,
  });
  lessor.leadsIn(term(2));
  t.teardown(() => lessor.stop());
  const permissions = new PermissionChecker(auth, kv);
  const leaseKeeper = new LeaseKeeper({
    lessor,
    deadlines,
    consensus: log,
    check: (caller, lease) => permissions.checkKeepAlive(caller, lease),
    ask: () => Promise.reject(new ClusterError('cancelled', 'there is no other member')),
    clock: systemClock,
    timeoutMs: 500,
    certainMs: 100,
    metrics: metrics.leases,
  });
  const passwords = new PasswordHasher(4);
  const authenticator = new Authenticator({
    auth,
    tokens,
    passwords,
    clientCertAuth,
    appliedIndex: () => log.applied,
    linearize: () => log.linearize(),
  });
  const state: ApiState = {
    consensus: log,
    kv,
    compactionDone: async () => {
      while (kv.compactStep(100));
    },
    auth,
    authenticator,
    passwords,
    permissions,
    leases,
    leaseKeeper,
    leaseSecondsMin: 2,
    members,
    reconfiguration: {
      strict: true,
      maxLearners: 1,
      now: () => Math.floor(Date.now() / 1000),
      connectedMs: () => 0,
      checkLearnerIsReady: async () => {},
    },
    isLearner: () => members.member(self)?.isLearner ?? false,
    alarms,
    downgrade,
    maintenance: new Maintenance({
      view: async () => ({ index: log.applied, table: tables, verify: async () => {}, close: () => {} }),
      term: () => term(2),
      folder: tmpdir(),
      metrics,
    }),
    storage: {
      size: () => 20480,
      sizeInUse: () => 8192,
      defragment: async () => {},
      quota: undefined,
      openReads: () => 0,
    },
    maxTxnOps: 128,
    features: [{ name: 'InitialCorruptCheck', stage: 'ALPHA', enabled: false }],
    watches,
    watchProgressMs: 600_000,
    metrics,
    audit: undefined,
    denied: new DeniedRequests(),
    pendingProposals: () => 0,
    version: '0.0.0-test',
  };
  return { state, kv, log, leaseTime };
}

async function listen(t: ExecutionContext, authority: TestAuthority | undefined, serve: (socket: Socket) => void) {
  const files = authority && (await authority.server());
  const server = files
    ? createTlsServer({ ...files, requestCert: true, rejectUnauthorized: true, ALPNProtocols: ['h2'] }, serve)
    : createServer(serve);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close());
  return `${files ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The API of a member over sockets, with the real state rooms below and a log of one; mutual TLS with `authority`. */
export async function startMember(
  t: ExecutionContext,
  authority?: TestAuthority,
  { electionMs = 1000 } = {},
): Promise<TestMember> {
  const { state, kv, log, leaseTime } = buildState(t, authority !== undefined);
  const front = new GrpcServer({ state, maxRequestBytes, electionMs, logger: silentLogger });
  const endpoint = await listen(t, authority, (socket) => front.serve(socket));
  t.teardown(() => front.close(0));
  const client = (options: Partial<ConnectOptions> = {}): EtcdClient => {
    const made = connect({ endpoints: [endpoint], ...options });
    t.teardown(() => made.close());
    return made;
  };
  return { endpoint, state, kv, log, leaseTime, front, client };
}
