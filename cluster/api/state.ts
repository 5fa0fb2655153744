import type { Alarms } from '../alarms/alarms.ts';
import type { PermissionChecker } from '../apply/permissions.ts';
import type { Auth } from '../auth/auth.ts';
import type { Authenticator } from '../auth/authenticator.ts';
import type { PasswordHasher } from '../auth/passwords.ts';
import type { Consensus } from '../consensus.ts';
import type { LeaseKeeper, Leases } from '../lease/index.ts';
import type { Maintenance } from '../maintenance/index.ts';
import type { DowngradeState } from '../members/downgrade.ts';
import type { Members } from '../members/members.ts';
import type { Metrics } from '../metrics.ts';
import type { MemberId } from '../numbers.ts';
import type { Kv } from '../store/index.ts';
import type { WatchHub } from '../watch/index.ts';
import type { AuditSink } from './audit.ts';
import type { DeniedRequests } from './denied.ts';

/** This member's data file. Sizes are in bytes. */
interface Storage {
  size(): number;
  sizeInUse(): number;
  /**
   * Returns the file's free pages to the file system.
   * @throws {@link ClusterError} `disk-full`
   */
  defragment(): Promise<void>;
  /** --quota-backend-bytes: the size at which the NOSPACE alarm is raised. Undefined for no quota. */
  readonly quota: number | undefined;
  /** Number of open views and running copies of the file. */
  openReads(): number;
}

/** A feature gate of etcd that has an equivalent here. */
interface Feature {
  readonly name: string;
  readonly stage: 'ALPHA' | 'BETA';
  readonly enabled: boolean;
}

/** Settings and checks for membership changes. They are local to this member, and not replicated. */
export interface ReconfigurationPolicy {
  /** --strict-reconfig-check */
  readonly strict: boolean;
  /** --max-learners */
  readonly maxLearners: number;
  /** Seconds since the Unix epoch, which become part of the id of an added member. */
  now(): number;
  /** How long the current connection to a member has existed, in ms; 0 without a connection. */
  connectedMs(id: MemberId): number;
  /** @throws {@link ClusterError} `learner-not-ready`, `member-not-found`, `no-leader`, `timeout` */
  checkLearnerIsReady(id: MemberId): Promise<void>;
  /** Called after a voting member was added. */
  voterAdded?(id: MemberId): void;
}

/** Everything that the handlers use, provided by the member. */
export interface ApiState {
  readonly consensus: Consensus;
  /** Handlers call `apply` only for read-only txns. */
  readonly kv: Pick<Kv, 'revision' | 'compactedRevision' | 'range' | 'scan' | 'load' | 'compare' | 'keysOf' | 'apply'>;
  /** Resolves once compacted revisions are removed from the tables. */
  readonly compactionDone: (signal?: AbortSignal) => Promise<void>;
  readonly auth: Auth;
  readonly authenticator: Authenticator;
  readonly passwords: PasswordHasher;
  readonly permissions: PermissionChecker;
  readonly leases: Pick<Leases, 'get' | 'list'>;
  readonly leaseKeeper: Pick<LeaseKeeper, 'renew' | 'remaining' | 'inOrder'>;
  /** Minimum TTL of a lease: 1.5 election timeouts. */
  readonly leaseSecondsMin: number;
  readonly members: Members;
  readonly reconfiguration: ReconfigurationPolicy;
  readonly isLearner: () => boolean;
  readonly alarms: Alarms;
  readonly downgrade: DowngradeState;
  /** Copies and checksums of the whole state. */
  readonly maintenance: Pick<Maintenance, 'hash' | 'hashKeys' | 'snapshot' | 'suspectDamage'>;
  readonly storage: Storage;
  readonly watches: Pick<WatchHub, 'open' | 'size' | 'pendingEvents'>;
  /** Interval of progress notifications to watchers that requested them. */
  readonly watchProgressMs: number;
  readonly maxTxnOps: number;
  /** --feature-gates */
  readonly features: readonly Feature[];
  readonly metrics: Metrics;
  /** --audit-log; undefined without an audit log. */
  readonly audit: AuditSink | undefined;
  readonly denied: DeniedRequests;
  readonly pendingProposals: () => number;
  /** Quorate's own version. `etcdVersion` is the version of etcd that the API follows. */
  readonly version: string;
  /** The flags that the member was started with, by name, whether from arguments, variables or a file. */
  readonly flags?: Readonly<Record<string, string>> | undefined;
}
