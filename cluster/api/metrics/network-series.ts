import type { MethodMetrics, PeerMetrics } from '../../metrics.ts';
import { formatHexId } from '../../numbers.ts';
import type { ApiState } from '../state.ts';
import { counter, gauge, histogram, type LabelledValue, type Series } from './series.ts';

/** etcd_network_*: traffic with clients and other members. */
export function networkSeries(state: ApiState): readonly Series[] {
  const { metrics, members } = state;
  const local = formatHexId(state.consensus.status().memberId);
  const sum = (key: 'receivedBytes' | 'sentBytes') => () =>
    [...metrics.methods.values()].reduce((total, method) => total + method[key], 0);
  const peers =
    <Key extends keyof PeerMetrics>(label: 'To' | 'From', key: Key) =>
    () =>
      [...metrics.peers].map(([id, peer]): LabelledValue<PeerMetrics[Key]> => [{ [label]: id }, peer[key]]);
  const pairs = (key: 'connected' | 'disconnections') => () =>
    [...metrics.peers].map(([id, peer]): LabelledValue<number> => [{ Local: local, Remote: id }, Number(peer[key])]);
  return [
    counter('etcd_network_client_grpc_received_bytes_total', sum('receivedBytes')),
    counter('etcd_network_client_grpc_sent_bytes_total', sum('sentBytes')),
    gauge('etcd_network_active_peers', pairs('connected')),
    gauge('etcd_network_known_peers', () => [
      ...members.list().map(({ id }): LabelledValue<number> => [{ Local: local, Remote: formatHexId(id) }, 1]),
      ...[...members.removed].map((id): LabelledValue<number> => [{ Local: local, Remote: formatHexId(id) }, 0]),
    ]),
    counter('etcd_network_disconnected_peers_total', pairs('disconnections')),
    counter('etcd_network_peer_sent_bytes_total', peers('To', 'sentBytes')),
    counter('etcd_network_peer_received_bytes_total', peers('From', 'receivedBytes')),
    counter('etcd_network_peer_sent_failures_total', peers('To', 'sendFailures')),
    counter('etcd_network_peer_received_failures_total', peers('From', 'receiveFailures')),
    histogram('etcd_network_peer_round_trip_time_seconds', peers('To', 'roundTripSeconds')),
    counter('etcd_network_snapshot_send_success', peers('To', 'snapshotsSent')),
    counter('etcd_network_snapshot_send_failures', peers('To', 'snapshotSendFailures')),
    gauge('etcd_network_snapshot_send_inflights_total', peers('To', 'snapshotsBeingSent')),
    histogram('etcd_network_snapshot_send_total_duration_seconds', peers('To', 'snapshotSendSeconds')),
    counter('etcd_network_snapshot_receive_success', peers('From', 'snapshotsReceived')),
    counter('etcd_network_snapshot_receive_failures', peers('From', 'snapshotReceiveFailures')),
    gauge('etcd_network_snapshot_receive_inflights_total', peers('From', 'snapshotsBeingReceived')),
    histogram('etcd_network_snapshot_receive_total_duration_seconds', peers('From', 'snapshotReceiveSeconds')),
  ];
}

/** Go's names of gRPC's status codes, by number. */
const codes = [
  'OK',
  'Canceled',
  'Unknown',
  'InvalidArgument',
  'DeadlineExceeded',
  'NotFound',
  'AlreadyExists',
  'PermissionDenied',
  'ResourceExhausted',
  'FailedPrecondition',
  'Aborted',
  'OutOfRange',
  'Unimplemented',
  'Internal',
  'Unavailable',
  'DataLoss',
  'Unauthenticated',
];

function labelsOf(path: string, { type }: Pick<MethodMetrics, 'type'>) {
  const [, service = '', method = ''] = path.split('/');
  return { grpc_type: type, grpc_service: service, grpc_method: method };
}

/**
 * grpc_server_*: calls by method, as counted by grpc-prometheus. Statuses that never occurred are omitted, except OK.
 */
export function callSeries({ metrics }: ApiState): readonly Series[] {
  const each = (key: 'started' | 'received' | 'sent') => () =>
    [...metrics.methods].map(([path, method]): LabelledValue<number> => [labelsOf(path, method), method[key]]);
  const handled = (): readonly LabelledValue<number>[] =>
    [...metrics.methods].flatMap(([path, method]) =>
      method.handled.flatMap((count, code): readonly LabelledValue<number>[] =>
        count > 0 || code === 0 ? [[{ ...labelsOf(path, method), grpc_code: codes[code] ?? 'Unknown' }, count]] : [],
      ),
    );
  const calls = [
    counter('grpc_server_started_total', each('started')),
    counter('grpc_server_handled_total', handled),
    counter('grpc_server_msg_received_total', each('received')),
    counter('grpc_server_msg_sent_total', each('sent')),
  ];
  const handlingSeconds = histogram('grpc_server_handling_seconds', () =>
    [...metrics.methods].flatMap(([path, { type, seconds }]) =>
      seconds === undefined ? [] : [[labelsOf(path, { type }), seconds] as const],
    ),
  );
  return metrics.extensive ? [...calls, handlingSeconds] : calls;
}
