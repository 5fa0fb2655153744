import type { Address } from '../address.ts';
import type { MemberConfig } from '../config/index.ts';

const texts = (addresses: readonly Address[]): readonly string[] => addresses.map(({ text }) => text);

/** The member's settings for the first log line, with etcd's field names. */
export const startupLogFields = (config: MemberConfig): Readonly<Record<string, unknown>> => ({
  name: config.name,
  'data-dir': config.dataDir,
  'listen-peer-urls': texts(config.listenPeerUrls),
  'listen-client-urls': texts(config.listenClientUrls),
  'initial-advertise-peer-urls': texts(config.advertisePeerUrls),
  'advertise-client-urls': texts(config.advertiseClientUrls),
  'heartbeat-interval': `${config.heartbeatMs}ms`,
  'election-timeout': `${config.electionMs}ms`,
  'snapshot-count': config.snapshotEntries,
  'snapshot-catchup-entries': config.catchUpEntries,
  'max-request-bytes': config.maxRequestBytes,
  'quota-backend-bytes': config.quotaBytes,
});
