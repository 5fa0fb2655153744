import { alarmText } from '../../alarms/alarms.ts';
import type { Histogram, RequestDurations, VersionMetrics } from '../../metrics.ts';
import { formatHexId, noMember } from '../../numbers.ts';
import { minimalRead } from '../../operations/kv.ts';
import type { ApiState } from '../state.ts';
import { etcdVersion } from '../version.ts';
import { boolToNumber, counter, gauge, histogram, type LabelledValue, type Labels, type Series } from './series.ts';

/** etcd_server_* and etcd_cluster_*: raft and requests. Names and help texts are etcd's. */
export function serverSeries(state: ApiState): readonly Series[] {
  const { consensus, members, metrics, pendingProposals } = state;
  const status = () => consensus.status();
  const { memberId } = status();
  const one = (label: string, value: string) => (): readonly LabelledValue<number>[] => [[{ [label]: value }, 1]];
  return [
    gauge('etcd_server_has_leader', () => boolToNumber(status().leader !== noMember)),
    gauge('etcd_server_is_leader', () => boolToNumber(status().leader === memberId)),
    gauge('etcd_server_is_learner', () => boolToNumber(members.member(memberId)?.isLearner ?? false)),
    counter('etcd_server_leader_changes_seen_total', () => metrics.leaderChanges),
    counter('etcd_server_heartbeat_send_failures_total', () => metrics.lateHeartbeats),
    gauge('etcd_server_proposals_committed_total', () => status().commitIndex),
    gauge('etcd_server_proposals_applied_total', () => status().appliedIndex),
    gauge('etcd_server_proposals_pending', pendingProposals),
    counter('etcd_server_proposals_failed_total', () => metrics.proposalsFailed),
    counter('etcd_server_slow_apply_total', () => metrics.slowApplies),
    counter('etcd_server_slow_read_indexes_total', () => metrics.slowReadIndexes),
    counter('etcd_server_read_indexes_failed_total', () => metrics.failedReadIndexes),
    gauge('etcd_server_snapshot_apply_in_progress_total', () => metrics.snapshotBeingInstalled),
    counter('etcd_server_health_success', () => metrics.healthSuccesses),
    counter('etcd_server_health_failures', () => metrics.healthFailures),
    gauge('etcd_server_quota_backend_bytes', () => state.storage.quota ?? 0),
    gauge('etcd_server_version', one('server_version', etcdVersion)),
    gauge('etcd_cluster_version', one('cluster_version', etcdVersion.replace(/\.\d+$/, ''))),
    gauge('etcd_server_id', one('server_id', formatHexId(memberId))),
    counter('etcd_server_learner_promote_successes', () => metrics.promotions),
    gauge('etcd_server_feature_enabled', () =>
      state.features.map(({ name, stage, enabled }) => [{ name, stage }, boolToNumber(enabled)]),
    ),
    gauge('etcd_debugging_server_alarms', () =>
      state.alarms
        .list()
        .map(({ member, alarm }) => [{ server_id: formatHexId(member), alarm_type: alarmText(alarm) }, 1]),
    ),
    gauge('etcd_debugging_auth_revision', () => state.auth.revision),
    counter('quorate_audit_records_total', () => state.audit?.written ?? 0),
    counter('quorate_audit_dropped_total', () => state.audit?.dropped ?? 0),
    gauge('quorate_end_dates', () => state.auth.endDates.size),
    gauge('quorate_version', one('version', state.version)),
  ];
}

/** Uses the store's own count, without reading each key. */
const keyCount = ({ kv }: ApiState): number =>
  kv.range({ ...minimalRead, end: Uint8Array.of(0), limit: 0, countOnly: true }).count;

/** etcd_disk_*, etcd_mvcc_*, etcd_debugging_*: disks, keys and their maintenance. */
export function storeSeries(state: ApiState): readonly Series[] {
  const { metrics, watches } = state;
  const { keys, leases } = metrics;
  const { compaction } = keys;
  return [
    histogram('etcd_disk_wal_fsync_duration_seconds', () => metrics.logSyncSeconds),
    histogram('etcd_disk_wal_write_duration_seconds', () => metrics.logWriteSeconds),
    gauge('etcd_disk_wal_write_bytes_total', () => metrics.logWrittenBytes),
    histogram('etcd_disk_backend_commit_duration_seconds', () => metrics.commitSeconds),
    histogram('etcd_disk_backend_snapshot_duration_seconds', () => metrics.copySeconds),
    gauge('etcd_mvcc_db_total_size_in_bytes', () => state.storage.size()),
    gauge('etcd_mvcc_db_total_size_in_use_in_bytes', () => state.storage.sizeInUse()),
    counter('etcd_mvcc_range_total', () => keys.ranges),
    counter('etcd_mvcc_put_total', () => keys.puts),
    counter('etcd_mvcc_delete_total', () => keys.deletes),
    counter('etcd_mvcc_txn_total', () => keys.txns),
    gauge('etcd_debugging_mvcc_total_put_size_in_bytes', () => keys.putBytes),
    histogram('etcd_disk_backend_defrag_duration_seconds', () => metrics.defragmentSeconds),
    gauge('etcd_disk_defrag_inflight', () => metrics.defragmenting),
    counter('etcd_debugging_lease_granted_total', () => leases.granted),
    counter('etcd_debugging_lease_revoked_total', () => leases.revoked),
    histogram('etcd_debugging_lease_ttl_total', () => leases.grantedSeconds),
    gauge('etcd_debugging_mvcc_current_revision', () => state.kv.revision),
    gauge('etcd_debugging_mvcc_compact_revision', () => state.kv.compactedRevision),
    gauge('etcd_debugging_mvcc_keys_total', () => keyCount(state)),
    gauge('etcd_debugging_mvcc_watch_stream_total', () => watches.size.streams),
    gauge('etcd_debugging_mvcc_watcher_total', () => watches.size.watchers),
    gauge('etcd_debugging_mvcc_slow_watcher_total', () => watches.size.unsynced),
    histogram('etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds', () => compaction.sliceMs),
    histogram('etcd_debugging_mvcc_db_compaction_total_duration_milliseconds', () => compaction.totalMs),
    gauge('etcd_debugging_mvcc_db_compaction_last', () => compaction.lastSeconds),
    counter('etcd_debugging_mvcc_db_compaction_keys_total', () => compaction.removed),
    histogram('etcd_mvcc_hash_duration_seconds', () => metrics.hashSeconds),
    histogram('etcd_mvcc_hash_rev_duration_seconds', () => metrics.hashKeysSeconds),
    gauge('etcd_mvcc_db_open_read_transactions', () => state.storage.openReads()),
    gauge('etcd_debugging_mvcc_pending_events_total', () => watches.pendingEvents),
    counter('etcd_debugging_lease_renewed_total', () => leases.renewed),
    counter('etcd_debugging_server_lease_expired_total', () => leases.expired),
  ];
}

/** Requests of clients and health checks. Names and help texts are etcd's. */
export function requestSeries({ metrics }: ApiState): readonly Series[] {
  const { unaryRequests, streamRequests } = metrics;
  return [
    counter('etcd_server_client_requests_total', () => [
      ...byVersion('unary', unaryRequests),
      ...byVersion('stream', streamRequests),
    ]),
    counter('etcd_network_server_stream_failures_total', () =>
      Object.entries(streams).map(([path, API]) => [
        { Type: 'receive', API },
        metrics.methods.get(path)?.unreadable ?? 0,
      ]),
    ),
    histogram('etcd_server_apply_duration_seconds', () =>
      [...metrics.applies].flatMap(([op, durations]) => bySuccess({ version: 'v3', op }, durations)),
    ),
    histogram('etcd_server_range_duration_seconds', () => bySuccess({}, metrics.ranges)),
    ...checkSeries(metrics),
    counter('etcd_server_learner_promote_failures', () =>
      [...metrics.promotionFailures].map(([Reason, count]) => [{ Reason }, count]),
    ),
    counter('etcd_debugging_mvcc_events_total', () => metrics.events),
  ];
}

/**
 * The streams whose failures are counted, with etcd's label. Only failures to receive count: sending fails only when
 * the client has disconnected, which etcd does not count.
 */
const streams = { '/etcdserverpb.Watch/Watch': 'watch', '/etcdserverpb.Lease/LeaseKeepAlive': 'lease-keepalive' };

const byVersion = (type: string, { counts }: VersionMetrics): readonly LabelledValue<number>[] =>
  [...counts].map(([version, count]) => [{ type, client_api_version: version }, count]);

const bySuccess = (labels: Labels, { succeeded, failed }: RequestDurations): readonly LabelledValue<Histogram>[] =>
  [[{ ...labels, success: 'true' }, succeeded] as const, [{ ...labels, success: 'false' }, failed] as const].filter(
    ([, { count }]) => count > 0,
  );

function checkSeries({ checks }: ApiState['metrics']): readonly Series[] {
  const all = () =>
    [...checks].map(([check, counted]) => {
      const [type = '', name = ''] = check.split('/');
      return { labels: { type, name }, counted };
    });
  return [
    gauge('etcd_server_healthcheck', () => all().map(({ labels, counted }) => [labels, boolToNumber(counted.holds)])),
    counter('etcd_server_healthchecks_total', () =>
      all().flatMap(({ labels, counted: { successes, failures } }): readonly LabelledValue<number>[] =>
        [
          [{ ...labels, status: 'success' }, successes] as const,
          [{ ...labels, status: 'error' }, failures] as const,
        ].filter(([, count]) => count > 0),
      ),
    ),
  ];
}
