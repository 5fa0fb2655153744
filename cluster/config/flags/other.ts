import { type Flag, ignoredFlag, unsupportedFlag } from './kinds.ts';

const discovery = 'discovery services are not supported';
const useInitialCluster = 'list all members in --initial-cluster, identically on each member';
const proxy = 'the v2 proxy is not supported, nor is it in etcd 3.6';

/** Ignoring these flags would change what users rely on, so a member with them does not start. */
export const unsupportedFlags = {
  discovery: unsupportedFlag('', 'URL', discovery, useInitialCluster),
  'discovery-token': unsupportedFlag('', 'TOKEN', discovery, useInitialCluster),
  'discovery-endpoints': unsupportedFlag('', 'URL,…', discovery, useInitialCluster),
  'discovery-srv': unsupportedFlag('', 'DOMAIN', 'DNS discovery is not supported', useInitialCluster),
  'experimental-enable-v2v3': unsupportedFlag('', 'PREFIX', 'there is no v2 API', 'use the v3 API'),
  proxy: unsupportedFlag('off', 'off', proxy, 'connect clients to the members directly'),
} as const satisfies Record<string, Flag<unknown>>;

const noDiscovery = 'there is no discovery';
const noProxy = proxy;
const noBbolt = 'the store is not bbolt';
const noTracing = 'tracing is not supported';
const etcd2 = 'not in etcd since version 2';

/** Flags in existing unit files for etcd that are not needed here. */
export const flagsWithoutEffect = {
  'discovery-srv-name': ignoredFlag('', 'NAME', noDiscovery),
  'discovery-dial-timeout': ignoredFlag('2s', 'DURATION', noDiscovery),
  'discovery-request-timeout': ignoredFlag('5s', 'DURATION', noDiscovery),
  'discovery-keepalive-time': ignoredFlag('2s', 'DURATION', noDiscovery),
  'discovery-keepalive-timeout': ignoredFlag('6s', 'DURATION', noDiscovery),
  'discovery-insecure-transport': ignoredFlag('true', '', noDiscovery),
  'discovery-insecure-skip-tls-verify': ignoredFlag('false', '', noDiscovery),
  'discovery-cert': ignoredFlag('', 'FILE', noDiscovery),
  'discovery-key': ignoredFlag('', 'FILE', noDiscovery),
  'discovery-cacert': ignoredFlag('', 'FILE', noDiscovery),
  'discovery-user': ignoredFlag('', 'USER', noDiscovery),
  'discovery-password': ignoredFlag('', 'PASSWORD', noDiscovery),
  'discovery-fallback': ignoredFlag('exit', 'exit|proxy', noDiscovery),
  'discovery-proxy': ignoredFlag('', 'URL', noDiscovery),
  'proxy-failure-wait': ignoredFlag('5000', 'N', noProxy),
  'proxy-refresh-interval': ignoredFlag('30000', 'N', noProxy),
  'proxy-dial-timeout': ignoredFlag('1000', 'N', noProxy),
  'proxy-write-timeout': ignoredFlag('5000', 'N', noProxy),
  'proxy-read-timeout': ignoredFlag('0', 'N', noProxy),
  'enable-v2': ignoredFlag('false', '', 'there is no v2 API'),
  'v2-deprecation': ignoredFlag('', 'STAGE', 'there is no v2 store'),
  'max-snapshots': ignoredFlag('5', 'N', 'snapshots are only kept while they are being sent'),
  'max-wals': ignoredFlag('5', 'N', 'the log is kept as long as members need it'),
  'memory-mlock': ignoredFlag('false', '', 'the store is a memory-mapped file'),
  'backend-bbolt-freelist-type': ignoredFlag('map', 'array|map', noBbolt),
  'backend-batch-interval': ignoredFlag('0s', 'DURATION', noBbolt),
  'backend-batch-limit': ignoredFlag('0', 'N', noBbolt),
  'initial-election-tick-advance': ignoredFlag('true', '', 'new clusters always elect a leader at once'),
  'raft-read-timeout': ignoredFlag('5s', 'DURATION', 'members that do not answer pings are disconnected after 4 s'),
  'raft-write-timeout': ignoredFlag('5s', 'DURATION', 'members that do not answer pings are disconnected after 4 s'),
  'socket-reuse-address': ignoredFlag('false', '', 'SO_REUSEADDR is always set'),
  'socket-reuse-port': ignoredFlag('false', '', 'a port belongs to one member'),
  'client-cert-file': ignoredFlag('', 'FILE', 'this member does not connect to its own port'),
  'client-key-file': ignoredFlag('', 'FILE', 'this member does not connect to its own port'),
  'self-signed-cert-validity': ignoredFlag('1', 'YEARS', 'members do not create their own certificates'),
  'unsafe-no-fsync': ignoredFlag('false', '', 'acknowledged data is always synced'),
  'enable-pprof': ignoredFlag('false', '', 'use node --cpu-prof'),
  'enable-distributed-tracing': ignoredFlag('false', '', noTracing),
  'distributed-tracing-address': ignoredFlag('localhost:4317', 'HOST:PORT', noTracing),
  'distributed-tracing-service-name': ignoredFlag('etcd', 'NAME', noTracing),
  'distributed-tracing-instance-id': ignoredFlag('', 'ID', noTracing),
  'distributed-tracing-sampling-rate': ignoredFlag('0', 'N', noTracing),
  'cluster-active-size': ignoredFlag('', 'N', etcd2),
  'cluster-remove-delay': ignoredFlag('', 'N', etcd2),
  'cluster-sync-interval': ignoredFlag('', 'N', etcd2),
  config: ignoredFlag('', 'FILE', etcd2),
  force: ignoredFlag('false', '', etcd2),
  'max-result-buffer': ignoredFlag('', 'N', etcd2),
  'max-retry-attempts': ignoredFlag('', 'N', etcd2),
  'peer-heartbeat-interval': ignoredFlag('', 'N', etcd2),
  'peer-election-timeout': ignoredFlag('', 'N', etcd2),
  'retry-interval': ignoredFlag('', 'N', etcd2),
  snapshot: ignoredFlag('false', '', etcd2),
  v: ignoredFlag('false', '', etcd2),
  vv: ignoredFlag('false', '', etcd2),
} as const satisfies Record<string, Flag<unknown>>;
