import { featureGates, parseFeatureGates } from './feature-gates.ts';
import {
  booleanFlag,
  defineFlag,
  durationFlag,
  enumFlag,
  type Flag,
  fileFlag,
  integerFlag,
  markIgnored,
  stringFlag,
  urlsFlag,
} from './kinds.ts';
import { parseMembers, rejectFlagValue } from './texts.ts';

const largest = Number.MAX_SAFE_INTEGER;

export const memberFlags = {
  'config-file': fileFlag(
    'YAML file with all settings, like etcd.conf.yml; other flags and ETCD_* variables are then ignored',
  ),
  name: stringFlag('default', 'NAME', "this member's name, unique in the cluster"),
  'data-dir': stringFlag('', 'DIR', "folder for this member's data; default NAME.etcd"),
  'wal-dir': stringFlag('', 'DIR', 'folder for the log, for example on a separate disk; default: in the data folder'),
  'listen-peer-urls': urlsFlag('http://localhost:2380', 'listen URLs for other members'),
  'listen-client-urls': urlsFlag('http://localhost:2379', 'listen URLs for clients'),
  'listen-client-http-urls': urlsFlag('', 'listen URLs for HTTP and gRPC; the client URLs then serve gRPC only'),
  'listen-metrics-urls': urlsFlag(
    '',
    'listen URLs for health checks and /metrics; https URLs need client certificates like the client URLs',
  ),
  'heartbeat-interval': integerFlag(100, 0, largest, 'time between heartbeats of the leader, in ms'),
  'election-timeout': integerFlag(1000, 0, largest, 'time without a heartbeat before an election, in ms'),
  'snapshot-count': integerFlag(
    10_000,
    0,
    largest,
    'number of applied entries after which the log is compacted; 0 means 10000',
  ),
  'snapshot-catchup-entries': integerFlag(5000, 0, largest, 'number of entries kept in the log for slow members'),
} as const satisfies Record<string, Flag<unknown>>;

export const limitFlags = {
  'quota-backend-bytes': integerFlag(
    0,
    -largest,
    largest,
    'size of the store at which the NOSPACE alarm is raised; 0 means 2 GiB, negative no quota',
  ),
  'max-txn-ops': integerFlag(128, 0, 1_000_000, 'maximum number of operations in a transaction'),
  'max-request-bytes': integerFlag(1_572_864, 1, 1_073_741_824, 'maximum size of a client request, in bytes'),
  'max-concurrent-streams': integerFlag(
    4_294_967_295,
    0,
    4_294_967_295,
    'maximum number of concurrent calls per connection, including watch streams',
  ),
  'grpc-keepalive-min-time': markIgnored(durationFlag('5s', 0, 'pings of clients are always answered')),
  'grpc-keepalive-interval': durationFlag('2h', 0, 'time between pings to clients; 0 disables them'),
  'grpc-keepalive-timeout': durationFlag('20s', 0, 'time limit for the answer to a ping'),
} as const satisfies Record<string, Flag<unknown>>;

export const clusterFlags = {
  'initial-cluster': defineFlag(
    parseMembers,
    '',
    'NAME=URL,…',
    'all initial members with their peer URLs; default: this member only',
  ),
  'initial-cluster-state': enumFlag(['new', 'existing'], '`existing` to join a running cluster'),
  'initial-cluster-token': stringFlag('etcd-cluster', 'TOKEN', 'distinguishes clusters with the same members'),
  'initial-advertise-peer-urls': urlsFlag('http://localhost:2380', 'URLs at which other members reach this one'),
  'advertise-client-urls': urlsFlag('http://localhost:2379', 'URLs at which clients reach this member'),
  'initial-access-file': fileFlag('users and roles of a new cluster, applied once (not in etcd)'),
  'strict-reconfig-check': booleanFlag(true, 'refuse membership changes that would lose quorum'),
  'max-learners': integerFlag(1, 0, 1000, 'maximum number of learners'),
  'pre-vote': markIgnored(booleanFlag(true, 'pre-vote is always used')),
  'force-new-cluster': booleanFlag(
    false,
    'create a one-member cluster from the data of this member, for disaster recovery',
  ),
} as const satisfies Record<string, Flag<unknown>>;

const gateNames = Object.keys(featureGates).join(', ');

const parseMode = (word: string): 'periodic' | 'revision' =>
  word === 'periodic' || word === 'revision' ? word : rejectFlagValue(`unknown auto-compaction-mode "${word}"`);

export const maintenanceFlags = {
  'auto-compaction-mode': defineFlag(
    parseMode,
    'periodic',
    'periodic|revision',
    'unit of --auto-compaction-retention: time or revisions',
  ),
  'auto-compaction-retention': stringFlag(
    '0',
    'DURATION|N',
    'history to keep: a duration such as 5m, a number of hours, or a number of revisions; 0 keeps everything',
  ),
  'compaction-batch-limit': integerFlag(100, 0, 1_000_000, 'number of revisions removed per compaction step'),
  'compaction-sleep-interval': durationFlag('0s', 0, 'pause between compaction steps; heavy writes add steps'),
  'corrupt-check-time': durationFlag(
    '1h',
    0,
    'time between comparisons of all data with other members; 0 disables them, including the check at startup',
  ),
  'compact-hash-check-time': durationFlag('1m', 1, 'time between comparisons of compacted history with other members'),
  'downgrade-check-time': markIgnored(durationFlag('5s', 1, 'there is no older version to downgrade to')),
  'watch-progress-notify-interval': durationFlag('10m', 0, 'time between progress notifications to idle watchers'),
  'bootstrap-defrag-threshold-megabytes': integerFlag(
    0,
    0,
    1_000_000_000,
    'free space at which the store is defragmented at start; 0 disables this',
  ),
  'feature-gates': defineFlag(parseFeatureGates, '', 'NAME=BOOL,…', `enables or disables ${gateNames}`),
  metrics: enumFlag(['basic', 'extensive'], 'level of detail; extensive adds gRPC latency histograms'),
  'warning-apply-duration': durationFlag('100ms', 0, 'requests that take longer to apply are logged as slow'),
  'warning-unary-request-duration': durationFlag('300ms', 0, 'requests that take longer to answer are logged as slow'),

  // not in etcd
  'audit-log': stringFlag('', 'FILE', 'file for the audit log: changes and refused requests, one JSON object per line'),
  'audit-log-level': enumFlag(['changes', 'all'], 'what to record; the value all includes reads'),
  'audit-log-max-size': integerFlag(
    100,
    0,
    1_000_000,
    'size in megabytes at which the file is rotated; 0 disables rotation',
  ),
  'audit-log-max-files': integerFlag(10, 0, 1_000_000, 'number of rotated files to keep; 0 keeps all'),
} as const satisfies Record<string, Flag<unknown>>;
