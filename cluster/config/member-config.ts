import type { LogLevel } from '../logger.ts';
import type { AllowedNames, CertificateRules } from '../tls/certificate-rules.ts';
import type { TlsFiles } from '../tls/pair.ts';
import type { TlsProtocol } from '../tls/protocol.ts';
import { checkDataFlags, checkFlags } from './checks/checks.ts';
import { quotaBytes } from './checks/disk-space.ts';
import { ignoredFeatureGates } from './flags/feature-gates.ts';
import { type FlagValues, initialCluster } from './flags/flags.ts';
import { parseAutoCompaction, parseLogRotation, throwFlagFindings } from './flags/texts.ts';
import { type ParsedFlags, readFileFlags, readFlags } from './sources/values.ts';
import type { Environment } from './sources/written-flags.ts';
import type { ConfigFile } from './sources/yaml-settings.ts';

/** The complete, checked configuration of a member. */
export type MemberConfig = Readonly<ReturnType<typeof memberConfig>>;

/**
 * Reads the configuration of `quorate serve`: etcd's flags in Go's syntax and ETCD_* variables, or a config file
 * instead. The warnings should be logged, one per line.
 * @throws {@link ClusterError} `flag-refused` that lists all problems, also in `details.findings`
 */
export function readMemberConfig(
  args: readonly string[],
  environment: Environment,
  file?: ConfigFile,
): { readonly config: MemberConfig; readonly flags: ParsedFlags['texts']; readonly warnings: readonly string[] } {
  const read = file === undefined ? readFlags(args, environment) : readFileFlags(file, args, environment);
  checkFlags(read);
  if (read.findings.length > 0) throwFlagFindings(read.findings);
  return {
    config: memberConfig(read),
    flags: read.texts,
    warnings: [...read.warnings, ...ignoredFeatureGates(read.values['feature-gates'])],
  };
}

/** The settings that identify a member and its folders, needed to create its data before it starts. */
export type MemberDataConfig = Pick<
  MemberConfig,
  'name' | 'dataDir' | 'walDir' | 'initialCluster' | 'initialClusterToken'
>;

/**
 * Reads and checks only the flags that `MemberDataConfig` needs.
 * @throws {@link ClusterError} `flag-refused`
 */
export function readMemberDataConfig(args: readonly string[]): MemberDataConfig {
  const read = readFlags(args, {});
  checkDataFlags(read);
  if (read.findings.length > 0) throwFlagFindings(read.findings);
  return memberConfig(read);
}

const memberConfig = ({ values }: ParsedFlags) => ({
  name: values.name,
  dataDir: values['data-dir'] || `${values.name}.etcd`,
  /** Undefined when the log is in the data folder. */
  walDir: values['wal-dir'] || undefined,
  listenPeerUrls: values['listen-peer-urls'],
  listenClientUrls: values['listen-client-urls'],
  /** When empty, the client URLs also serve HTTP. */
  listenClientHttpUrls: values['listen-client-http-urls'],
  listenMetricsUrls: values['listen-metrics-urls'],
  advertisePeerUrls: values['initial-advertise-peer-urls'],
  advertiseClientUrls: values['advertise-client-urls'],
  /** The initial members, including this one, in the given order. */
  initialCluster: initialCluster(values),
  initialClusterToken: values['initial-cluster-token'],
  initialClusterState: values['initial-cluster-state'],
  forceNewCluster: values['force-new-cluster'],
  maxLearners: values['max-learners'],
  heartbeatMs: values['heartbeat-interval'],
  electionMs: values['election-timeout'],
  snapshotEntries: values['snapshot-count'] || 10_000,
  catchUpEntries: values['snapshot-catchup-entries'],
  /** Undefined for no quota. */
  quotaBytes: quotaBytes(values['quota-backend-bytes']),
  maxTxnOps: values['max-txn-ops'],
  maxRequestBytes: values['max-request-bytes'],
  maxStreams: values['max-concurrent-streams'] || 4_294_967_295,
  /** Pings on client connections; 0 disables them. */
  keepalive: {
    minTimeMs: values['grpc-keepalive-min-time'],
    intervalMs: values['grpc-keepalive-interval'],
    timeoutMs: values['grpc-keepalive-timeout'],
  },
  clientTls: clientTls(values),
  /**
   * Whether the client certificate's CN is the user. Only --client-cert-auth turns this on; a CA alone just requires
   * certificates.
   */
  clientCertAuth: values['client-cert-auth'],
  peerTls: peerTls(values),
  preVote: values['pre-vote'],
  strictReconfigCheck: values['strict-reconfig-check'],
  authToken: values['auth-token'],
  authTokenSeconds: values['auth-token-ttl'],
  bcryptCost: values['bcrypt-cost'],
  gatewayEnabled: values['enable-grpc-gateway'],
  corsOrigins: values.cors,
  hostsAllowed: values['host-whitelist'],
  autoCompaction: parseAutoCompaction(values['auto-compaction-mode'], values['auto-compaction-retention']),
  compactionBatch: values['compaction-batch-limit'] || 100,
  compactionPauseMs: values['compaction-sleep-interval'],
  corruptCheckMs: values['corrupt-check-time'],
  compactHashCheckMs: values['compact-hash-check-time'],
  downgradeCheckMs: values['downgrade-check-time'],
  watchProgressMs: watchProgressMs(values['watch-progress-notify-interval']),
  bootstrapDefragMegabytes: values['bootstrap-defrag-threshold-megabytes'],
  featureGates: values['feature-gates'],
  metrics: values.metrics,
  slowApplyMs: values['warning-apply-duration'],
  slowRequestMs: values['warning-unary-request-duration'],
  auditLog: auditLog(values),
  initialAccessFile: values['initial-access-file'] || undefined,
  ...logConfig(values),
});

/** The interval of progress notifications: at least 100 ms, as shorter ones only cause load. 0 means etcd's default. */
const watchProgressMs = (given: number): number => (given === 0 ? 600_000 : Math.max(given, 100));

const auditLog = (values: FlagValues) =>
  values['audit-log'] === ''
    ? undefined
    : {
        path: values['audit-log'],
        level: values['audit-log-level'],
        maxMegabytes: values['audit-log-max-size'],
        maxFiles: values['audit-log-max-files'],
      };

export type LogConfig = Readonly<ReturnType<typeof logConfig>>;

/** @throws {@link ClusterError} `flag-refused` for an invalid rotation */
const logConfig = (values: FlagValues) => ({
  logLevel: logLevel(values['log-level']),
  logFormat: values['log-format'],
  /** `stderr`, `stdout`, or file paths. */
  logOutputs: logOutputs(values['log-outputs']),
  logRotation: values['enable-log-rotation'] ? parseLogRotation(values['log-rotation-config-json']) : undefined,
});

// zap's two highest levels end the process after logging. As a minimum level, they are treated as `error`.
const logLevel = (given: FlagValues['log-level']): LogLevel =>
  given === 'panic' || given === 'fatal' ? 'error' : given;

// journald records what a unit writes to stderr, so `systemd/journal` means stderr here, as does `default`.
const logOutputs = (given: readonly string[]): readonly string[] => [
  ...new Set(given.map((place) => (place === 'default' || place === 'systemd/journal' ? 'stderr' : place))),
];

export interface TlsConfig {
  readonly files: TlsFiles;
  /** Whether clients must present a certificate issued by `files.ca`. */
  readonly requireClientCertificate: boolean;
  readonly rules: CertificateRules;
  readonly protocol: TlsProtocol;
  /** The files for outgoing connections, if those use another certificate. CAs and revocation list are the same. */
  readonly dialFiles?: TlsFiles;
}

/** Undefined when there is no https URL for clients. */
export function clientTls(values: FlagValues): TlsConfig | undefined {
  const listened = [
    ...values['listen-client-urls'],
    ...values['listen-client-http-urls'],
    ...values['listen-metrics-urls'],
  ];
  if (!listened.some(({ secure }) => secure)) return undefined;
  const trusted = { ca: values['trusted-ca-file'], crl: values['client-crl-file'] };
  const files = tlsFiles(values['cert-file'], values['key-file'], trusted);
  return {
    files,
    // As in etcd, configuring a CA also requires client certificates.
    requireClientCertificate: values['client-cert-auth'] || files.ca !== undefined,
    rules: allowed(values['client-cert-allowed-cn'], values['client-cert-allowed-hostname']),
    protocol: protocol(values),
  };
}

/** Undefined when there is no https URL for members. */
export function peerTls(values: FlagValues): TlsConfig | undefined {
  if (!values['listen-peer-urls'].some(({ secure }) => secure)) return undefined;
  const trusted = { ca: values['peer-trusted-ca-file'], crl: values['peer-crl-file'] };
  const own = values['peer-client-cert-file'];
  return {
    files: tlsFiles(values['peer-cert-file'], values['peer-key-file'], trusted),
    requireClientCertificate: true,
    rules: {
      ...allowed(values['peer-cert-allowed-cn'], values['peer-cert-allowed-hostname']),
      fromItsAddress: !values['peer-skip-client-san-verification'],
    },
    protocol: protocol(values),
    ...(own === '' ? {} : { dialFiles: tlsFiles(own, values['peer-client-key-file'], trusted) }),
  };
}

function allowed(commonNames: readonly string[], hostnames: readonly string[]): { readonly allowed?: AllowedNames } {
  if (commonNames.length > 0) return { allowed: { kind: 'common-names', names: commonNames } };
  return hostnames.length > 0 ? { allowed: { kind: 'hostnames', names: hostnames } } : {};
}

const protocol = (values: FlagValues): TlsProtocol => ({
  minVersion: values['tls-min-version'] ?? 'TLSv1.2',
  ...(values['tls-max-version'] === undefined ? {} : { maxVersion: values['tls-max-version'] }),
  cipherSuites: values['cipher-suites'],
});

const tlsFiles = (cert: string, key: string, { ca, crl }: { readonly ca: string; readonly crl: string }): TlsFiles => ({
  cert,
  key,
  ...(ca === '' ? {} : { ca }),
  ...(crl === '' ? {} : { crl }),
});
