// The flags of etcd 3.2 to 3.7, from `etcdmain/config.go` and `embed/config.go` of each version's latest release.

import { flagNames } from '#cluster/settings';

/** An etcd version, such as `[3, 6]`. Without a patch number it means the latest patch release. */
export type EtcdVersion = readonly [major: number, minor: number, patch?: number];

export type FlagType = 'text' | 'boolean' | 'number' | 'duration' | 'urls' | 'list';

export interface EtcdFlag {
  readonly type: FlagType;
  /** The first and the last minor version of etcd 3 that has it. */
  readonly since: number;
  readonly until: number;
}

const current = Number.POSITIVE_INFINITY;

const groups: readonly (readonly [since: number, until: number, flags: Partial<Record<FlagType, string>>])[] = [
  [0, 3, { text: 'ca-file peer-ca-file' }],
  [0, 4, { boolean: 'debug', text: 'log-package-levels log-output' }],
  [
    0,
    5,
    {
      boolean: 'enable-v2',
      text: 'proxy experimental-enable-v2v3',
      number: 'proxy-failure-wait proxy-refresh-interval proxy-dial-timeout proxy-write-timeout proxy-read-timeout',
    },
  ],
  [
    0,
    6,
    {
      text: 'discovery discovery-proxy',
      boolean: 'experimental-peer-skip-client-san-verification experimental-initial-corrupt-check',
      duration: 'experimental-corrupt-check-time',
    },
  ],
  [
    0,
    current,
    {
      text: `config-file name data-dir wal-dir cors discovery-fallback discovery-srv initial-cluster initial-cluster-token
      initial-cluster-state cert-file key-file trusted-ca-file client-crl-file peer-cert-file peer-key-file peer-trusted-ca-file
      peer-crl-file peer-cert-allowed-cn auto-compaction-retention auto-compaction-mode metrics auth-token
      cluster-active-size cluster-remove-delay cluster-sync-interval config max-result-buffer max-retry-attempts
      peer-heartbeat-interval peer-election-timeout retry-interval`,
      boolean: `initial-election-tick-advance strict-reconfig-check client-cert-auth auto-tls peer-client-cert-auth peer-auto-tls
      force-new-cluster enable-pprof force snapshot v vv`,
      number: `max-snapshots max-wals snapshot-count heartbeat-interval election-timeout quota-backend-bytes max-request-bytes
      max-txn-ops auth-token-ttl`,
      duration: 'grpc-keepalive-min-time grpc-keepalive-interval grpc-keepalive-timeout',
      urls: 'listen-peer-urls listen-client-urls initial-advertise-peer-urls advertise-client-urls listen-metrics-urls',
      list: 'cipher-suites',
    },
  ],
  [4, 4, { boolean: 'next-cluster-version-compatible', text: 'experimental-backend-bbolt-freelist-type' }],
  [
    4,
    6,
    {
      boolean: 'experimental-enable-lease-checkpoint experimental-enable-lease-checkpoint-persist',
      number: 'experimental-compaction-batch-limit',
      duration: 'experimental-watch-progress-notify-interval experimental-warning-apply-duration',
    },
  ],
  [
    4,
    current,
    {
      text: `discovery-srv-name client-cert-allowed-hostname peer-cert-allowed-hostname tls-min-version tls-max-version host-whitelist
      logger log-level`,
      boolean: 'pre-vote enable-grpc-gateway unsafe-no-fsync',
      number: 'backend-batch-limit max-concurrent-streams bcrypt-cost',
      duration: 'backend-batch-interval',
      urls: 'listen-client-http-urls',
      list: 'log-outputs',
    },
  ],
  [
    5,
    6,
    {
      text: `experimental-distributed-tracing-address experimental-distributed-tracing-service-name
      experimental-distributed-tracing-instance-id`,
      boolean: `experimental-enable-distributed-tracing experimental-compact-hash-check-enabled experimental-memory-mlock
      experimental-txn-mode-write-with-shared-buffer experimental-stop-grpc-service-on-defrag`,
      number: `experimental-distributed-tracing-sampling-rate experimental-bootstrap-defrag-threshold-megabytes
      experimental-snapshot-catchup-entries`,
      duration:
        'experimental-compact-hash-check-time experimental-compaction-sleep-interval experimental-downgrade-check-time',
    },
  ],
  [
    5,
    current,
    {
      text: `backend-bbolt-freelist-type v2-deprecation client-cert-file client-key-file peer-client-cert-file peer-client-key-file
      log-rotation-config-json`,
      boolean: 'socket-reuse-port socket-reuse-address enable-log-rotation',
      number: 'self-signed-cert-validity',
      duration: 'raft-read-timeout raft-write-timeout',
    },
  ],
  [6, 6, { duration: 'experimental-warning-unary-request-duration' }],
  [
    6,
    current,
    {
      text: `feature-gates log-format discovery-endpoints discovery-token discovery-cert discovery-key discovery-cacert discovery-user
      discovery-password distributed-tracing-address distributed-tracing-service-name distributed-tracing-instance-id`,
      boolean: `discovery-insecure-transport discovery-insecure-skip-tls-verify peer-skip-client-san-verification
      enable-distributed-tracing memory-mlock`,
      number: `distributed-tracing-sampling-rate compaction-batch-limit bootstrap-defrag-threshold-megabytes max-learners
      snapshot-catchup-entries`,
      duration: `discovery-dial-timeout discovery-request-timeout discovery-keepalive-time discovery-keepalive-timeout corrupt-check-time
      compact-hash-check-time compaction-sleep-interval watch-progress-notify-interval downgrade-check-time warning-apply-duration
      warning-unary-request-duration`,
    },
  ],
];

export const etcdFlags: ReadonlyMap<string, EtcdFlag> = new Map(
  groups.flatMap(([since, until, flags]) =>
    Object.entries(flags).flatMap(([type, names]) =>
      names.split(/\s+/).map((name) => [name, { type: type as FlagType, since, until }] as const),
    ),
  ),
);

/** Whether a version has a flag. An unknown version is any from 3.4 on. */
export const isFlagInRelease = ({ since, until }: EtcdFlag, release: EtcdVersion | undefined): boolean =>
  release === undefined ? until >= 4 : isReleaseBefore(release, [3, 4]) || (since <= release[1] && release[1] <= until);

export function isReleaseBefore([major, minor, patch = current]: EtcdVersion, other: EtcdVersion): boolean {
  return (major - other[0] || minor - other[1] || patch - (other[2] ?? 0)) < 0;
}

/** Reads the first version in a text: `v3.6.18` is `[3, 6, 18]`. */
export function parseRelease(text: string): EtcdVersion | undefined {
  const [, major, minor, patch] = /(\d{1,3})\.(\d{1,3})(?:\.(\d{1,3}))?/.exec(text) ?? [];
  if (major === undefined) return undefined;
  return patch === undefined ? [Number(major), Number(minor)] : [Number(major), Number(minor), Number(patch)];
}

/** `registry.k8s.io/etcd:3.5.33-0` has `[3, 5, 33]`. Undefined if the name does not tell. */
export const releaseOfImage = (image: string): EtcdVersion | undefined =>
  parseRelease(/etcd[\w.-]{0,40}:v?(\d{1,3}\.[\d.]+)/.exec(image)?.[1] ?? '');

/** The sections of the configuration file, with the prefix of their flags. */
export const tlsSections: ReadonlyMap<string, string> = new Map([
  ['client-transport-security', ''],
  ['peer-transport-security', 'peer-'],
]);

/** Flags that have no key of their name in the configuration file. Most of them are in a section. */
const notInFile =
  /^(config-file|(peer-)?(client-)?(ca|cert|key|crl|trusted-ca)-file|(peer-)?(client-cert-auth|auto-tls)|.*-allowed-.*|.*san-verification|socket-.*|raft-.*|config|force|snapshot|v|vv)$/;

export const isConfigFileKey = (key: string): boolean =>
  tlsSections.has(key) || (etcdFlags.has(key) && !notInFile.test(key));

/** Only `quorate serve` has these. */
export const quorateOnlyFlags: readonly string[] = flagNames.filter((name) => !etcdFlags.has(name));
