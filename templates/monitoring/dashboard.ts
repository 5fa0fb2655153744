import { etcdJobName, labelSelector, type MonitoredCluster, nodeExporterJobName } from './prometheus.ts';

interface Threshold {
  readonly color: 'green' | 'orange' | 'red';
  /** The value from which the colour applies. It is null for the first threshold, which has no lower bound. */
  readonly value: number | null;
}

const hourSeconds = 3600;
const daySeconds = 24 * hourSeconds;

interface Panel {
  readonly title: string;
  readonly description: string;
  /** A Grafana unit id. */
  readonly unit: string;
  /** Whether the panel shows the series' legend name instead of its value. */
  readonly showsName?: true;
  /** Colours from the lowest value up. Without them, Grafana shows every value from 80 on in red. */
  readonly thresholds?: readonly Threshold[];
  /** PromQL queries by legend format, in which `{{member}}` expands to that label. */
  readonly queries: Readonly<Record<string, string>>;
}

/** Stat panels for the top of the dashboard. */
function figures(monitored: MonitoredCluster): readonly Panel[] {
  const members = labelSelector({ job: etcdJobName(monitored) });
  const { cluster, dir, hostUpkeepUnit, backupEveryHours } = monitored;
  const job = nodeExporterJobName(monitored);
  const ofUpkeep = (name: string): string =>
    hostUpkeepUnit === undefined
      ? `quorate_${name}${labelSelector({ job, dir })}`
      : `quorate_host_${name}${labelSelector({ job, cluster })}`;
  const count = monitored.members.length;
  return [
    {
      title: 'Members that respond',
      description: `Of ${count}. The cluster needs a majority of them.`,
      unit: 'none',
      thresholds: [
        { color: 'red', value: null },
        { color: 'orange', value: Math.floor(count / 2) + 1 },
        { color: 'green', value: count },
      ],
      queries: { members: `sum(up${members})` },
    },
    {
      title: 'Leader',
      description: 'The member through which all writes go.',
      unit: 'none',
      showsName: true,
      thresholds: [{ color: 'green', value: null }],
      queries: { '{{member}}': `etcd_server_is_leader${members} == 1` },
    },
    {
      title: 'Age of the latest backup',
      description: 'quorate upkeep saves backups.',
      unit: 's',
      thresholds: [
        { color: 'green', value: null },
        { color: 'red', value: 2 * backupEveryHours * hourSeconds },
      ],
      queries: { age: `time() - max(${ofUpkeep('backup_timestamp_seconds')})` },
    },
    {
      title: 'Next certificate expires in',
      description: 'quorate upkeep renews certificates when a third of their lifetime is left.',
      unit: 's',
      thresholds: [
        { color: 'red', value: null },
        { color: 'orange', value: 7 * daySeconds },
        { color: 'green', value: 30 * daySeconds },
      ],
      queries: { 'time left': `min(${ofUpkeep('certificate_not_after_timestamp_seconds')}) - time()` },
    },
  ];
}

function requestGraphs(monitored: MonitoredCluster): readonly Panel[] {
  const job = JSON.stringify(etcdJobName(monitored));
  const members = `{job=${job}}`;
  return [
    {
      title: 'Requests per second',
      description: 'Of all clients, by method.',
      unit: 'reqps',
      queries: {
        '{{grpc_method}}': `sum by (grpc_method) (rate(grpc_server_handled_total{job=${job},grpc_type="unary"}[5m])) > 0 or on () vector(0)`,
      },
    },
    {
      title: 'Failed requests per second',
      description: 'By reason. PermissionDenied and Unauthenticated are mistakes of clients; Unavailable is not.',
      unit: 'reqps',
      queries: {
        '{{grpc_code}}': `sum by (grpc_code) (rate(grpc_server_handled_total{job=${job},grpc_code!="OK"}[5m])) > 0 or on () vector(0)`,
      },
    },
    {
      title: 'Time to write to disk',
      description: '99 of 100 writes take less. Each write of a client waits for it; 10 ms are good.',
      unit: 's',
      queries: {
        '{{member}}': `histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket${members}[5m]))`,
      },
    },
    {
      title: 'Time to another member and back',
      description: '95 of 100 messages take less. It has to be far below the heartbeat interval of 100 ms.',
      unit: 's',
      queries: {
        '{{member}}': `histogram_quantile(0.95, sum by (member, le) (rate(etcd_network_peer_round_trip_time_seconds_bucket${members}[5m])))`,
      },
    },
    {
      title: 'Leader changes in an hour',
      description: 'Each interrupts writes for about a second. Slow disks and networks cause them.',
      unit: 'none',
      queries: { changes: `max(increase(etcd_server_leader_changes_seen_total${members}[1h]))` },
    },
  ];
}

function resourceGraphs(monitored: MonitoredCluster): readonly Panel[] {
  const members = labelSelector({ job: etcdJobName(monitored) });
  const nodes = labelSelector({ job: nodeExporterJobName(monitored) });
  return [
    {
      title: 'Size of the store',
      description: 'At its quota the store refuses writes.',
      unit: 'bytes',
      queries: {
        '{{member}}': `etcd_mvcc_db_total_size_in_bytes${members}`,
        quota: `min(etcd_server_quota_backend_bytes${members})`,
      },
    },
    {
      title: 'Free disk space',
      description: 'Of all disks of the hosts.',
      unit: 'bytes',
      queries: { '{{instance}} {{device}}': `min by (instance, device) (node_filesystem_avail_bytes${nodes})` },
    },
    {
      title: 'Memory',
      description: 'Of the member processes.',
      unit: 'bytes',
      queries: { '{{member}}': `process_resident_memory_bytes${members}` },
    },
    {
      title: 'Processor cores in use',
      description: 'By the member processes.',
      unit: 'none',
      queries: { '{{member}}': `rate(process_cpu_seconds_total${members}[5m])` },
    },
  ];
}

/** The data source is a variable, which Grafana asks for on import and shows at the top of the dashboard. */
const datasource = { type: 'prometheus', uid: '$datasource' };

/** Grafana's grid is 24 columns wide. */
const pageWidth = 24;

interface Row {
  readonly type: 'stat' | 'timeseries';
  readonly perLine: number;
  readonly height: number;
  /** The vertical position in grid units. */
  readonly top: number;
}

const placed = (panels: readonly Panel[], { type, perLine, height, top }: Row): readonly object[] =>
  panels.map(({ title, description, unit, showsName, thresholds, queries }, at) => ({
    type,
    title,
    description,
    datasource,
    gridPos: {
      x: (at % perLine) * (pageWidth / perLine),
      y: top + height * Math.floor(at / perLine),
      w: pageWidth / perLine,
      h: height,
    },
    fieldConfig: {
      defaults: {
        unit,
        ...(type === 'timeseries' && { min: 0 }),
        ...(thresholds && { thresholds: { mode: 'absolute', steps: thresholds } }),
      },
      overrides: [],
    },
    ...(type === 'stat' && {
      options: { reduceOptions: { calcs: ['lastNotNull'] }, textMode: showsName === true ? 'name' : 'value' },
    }),
    targets: Object.entries(queries).map(([legend, query], place) => ({
      refId: 'AB'[place],
      datasource,
      expr: query,
      legendFormat: legend,
      // An instant query, because a range query would also show earlier leaders.
      ...(type === 'stat' && { instant: true, range: false }),
    })),
  }));

/** A dashboard to import into Grafana. */
export function renderDashboard(monitored: MonitoredCluster): string {
  const graphs = [...requestGraphs(monitored), ...resourceGraphs(monitored)];
  const panels = [
    ...placed(figures(monitored), { type: 'stat', perLine: 4, height: 4, top: 0 }),
    ...placed(graphs, { type: 'timeseries', perLine: 3, height: 8, top: 4 }),
  ];
  const page = {
    title: `${monitored.cluster} (etcd)`,
    tags: ['etcd'],
    schemaVersion: 36,
    time: { from: 'now-6h', to: 'now' },
    refresh: '30s',
    templating: { list: [{ name: 'datasource', label: 'Prometheus', type: 'datasource', query: 'prometheus' }] },
    panels: panels.map((panel, at) => ({ id: at + 1, ...panel })),
  };
  return `${JSON.stringify(page, undefined, 2)}\n`;
}
