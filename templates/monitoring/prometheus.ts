import { stringify } from 'yaml';
import { quoteShellIfNeeded } from '../quoting.ts';

/** The first line of prometheus.yml. A later run uses it to recognise the file as its own. */
export const monitoringFileHeader = '# written by quorate monitoring; file names are relative to this folder';

/** A complete configuration of Prometheus. File names in it are relative to its own folder. */
export function prometheusConfiguration(monitored: MonitoredCluster): string {
  const { ca, certificate, key, rules } = monitoringFiles;
  const configuration = {
    global: { scrape_interval: '15s', evaluation_interval: '15s' },
    rule_files: [rules],
    scrape_configs: [
      {
        job_name: etcdJobName(monitored),
        scheme: 'https',
        tls_config: { ca_file: ca, cert_file: certificate, key_file: key },
        static_configs: monitored.members.map(({ name, target }) => ({ targets: [target], labels: { member: name } })),
      },
      { job_name: nodeExporterJobName(monitored), static_configs: [{ targets: monitored.nodes }] },
      ...portalJobs(monitored),
    ],
  };
  return `${monitoringFileHeader}\n${stringify(configuration, { version: '1.1', lineWidth: 0 })}`;
}

function portalJobs(monitored: MonitoredCluster): readonly object[] {
  if (monitored.portal === undefined) return [];
  const { host, pathname } = new URL(`${monitored.portal.url}/metrics`);
  return [
    {
      job_name: portalJobName(monitored),
      scheme: 'https',
      metrics_path: pathname,
      ...(monitored.portal.usesClusterCa && { tls_config: { ca_file: monitoringFiles.ca } }),
      static_configs: [{ targets: [host] }],
    },
  ];
}

/** The cluster's details needed to generate the Prometheus and Grafana files. */
export interface MonitoredCluster {
  readonly cluster: string;
  /** Each member's name, and the HOST:PORT at which it serves metrics over TLS. */
  readonly members: readonly { readonly name: string; readonly target: string }[];
  /** HOST:PORT of the node exporters on the members' hosts, and on the machine with DIR if that runs the upkeep. */
  readonly nodes: readonly string[];
  /** The folder of the cluster, absolute. */
  readonly dir: string;
  /** The command that starts a stopped member, and where to run it. */
  readonly start: string;
  readonly backupEveryHours: number;
  /** The systemd unit that runs upkeep on the hosts, if host upkeep is enabled. */
  readonly hostUpkeepUnit?: string;
  /**
   * The portal, if there is one. `start` is the command that starts it. Unless `usesClusterCa` is set, its certificate
   * is verified with the system's CAs.
   */
  readonly portal?: { readonly url: string; readonly usesClusterCa: boolean; readonly start: string };
  /** When the client certificate of Prometheus expires. */
  readonly accessEnds: Date;
}

/** The names of prometheus.yml and of the files that are written beside it. */
export const monitoringFiles = {
  configuration: 'prometheus.yml',
  rules: 'rules.yml',
  dashboard: 'dashboard.json',
  ca: 'ca.crt',
  certificate: 'metrics.crt',
  key: 'metrics.key',
} as const;

/**
 * The name of the members' scrape job. It contains `etcd`, because etcd's own rules and dashboards select jobs by that.
 */
export const etcdJobName = ({ cluster }: MonitoredCluster): string => `etcd-${cluster}`;
export const nodeExporterJobName = ({ cluster }: MonitoredCluster): string => `node-${cluster}`;
const portalJobName = ({ cluster }: MonitoredCluster): string => `portal-${cluster}`;

/** A PromQL selector: `{job="etcd-demo"}`. PromQL strings use Go's escapes, a superset of JSON's. */
export const labelSelector = (labels: Readonly<Record<string, string>>): string =>
  `{${Object.entries(labels)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(',')}}`;

interface Alert {
  readonly name: string;
  /** `critical` means that clients are already affected. */
  readonly severity: 'critical' | 'warning';
  readonly lasts: string;
  readonly when: string;
  readonly summary: string;
  /** The commands to run when the alert fires. */
  readonly runbook: string;
}

/** Escapes `{{` so that Prometheus does not expand the text as a template. */
const plain = (text: string): string => text.replaceAll('{{', '{{"{{"}}');

/** The node exporter's textfile collector directory on Debian and Ubuntu. */
const metricsFolder = '/var/lib/prometheus/node-exporter';
const hourSeconds = 3600;
const daySeconds = 24 * hourSeconds;

function quorumAlerts(monitored: MonitoredCluster): readonly Alert[] {
  const members = labelSelector({ job: etcdJobName(monitored) });
  const count = monitored.members.length;
  const majority = Math.floor(count / 2) + 1;
  const atRisk: Alert = {
    name: 'QuorumAtRisk',
    severity: 'warning',
    lasts: '5m',
    when: `sum(up${members}) == ${majority}`,
    summary: `only {{ $value }} of ${count} members respond: if one more fails, the cluster refuses writes`,
    runbook: plain(monitored.start),
  };
  return [
    {
      name: 'NoLeader',
      severity: 'critical',
      lasts: '1m',
      when: `etcd_server_has_leader${members} == 0`,
      summary: '{{ $labels.member }} has no leader and refuses writes',
      runbook: plain(`quorate status --dir ${quoteShellIfNeeded(monitored.dir)} # shows which members respond`),
    },
    {
      name: 'QuorumLost',
      severity: 'critical',
      lasts: '1m',
      when: `sum(up${members}) < ${majority}`,
      summary: `only {{ $value }} of ${count} members respond: the cluster refuses writes`,
      runbook: plain(monitored.start),
    },
    // With fewer than three members, this alert would always fire.
    ...(majority < count ? [atRisk] : []),
    {
      name: 'MemberDown',
      severity: 'warning',
      lasts: '5m',
      when: `up${members} == 0`,
      summary: '{{ $labels.member }} does not respond at {{ $labels.instance }}',
      runbook: plain(monitored.start),
    },
  ];
}

/** File systems excluded from disk alerts: in-memory ones, and those that are always full. */
const otherFileSystems = 'tmpfs|ramfs|squashfs|iso9660|fuse.*';

function diskAlerts(monitored: MonitoredCluster): readonly Alert[] {
  const members = labelSelector({ job: etcdJobName(monitored) });
  const nodes = labelSelector({ job: nodeExporterJobName(monitored) });
  const disks = `{job=${JSON.stringify(nodeExporterJobName(monitored))},fstype!~"${otherFileSystems}"}`;
  const dir = quoteShellIfNeeded(monitored.dir);
  return [
    {
      name: 'DiskNearlyFull',
      severity: 'warning',
      lasts: '10m',
      when: `node_filesystem_avail_bytes${disks} / node_filesystem_size_bytes < 0.1`,
      summary: '{{ $labels.mountpoint }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} free space',
      runbook: 'on that host: du -xh {{ $labels.mountpoint }} | sort -h | tail # shows the largest folders',
    },
    {
      name: 'StoreNearlyFull',
      severity: 'warning',
      lasts: '10m',
      when: `etcd_mvcc_db_total_size_in_bytes${members} / (etcd_server_quota_backend_bytes > 0) > 0.8`,
      summary: '{{ $labels.member }} uses {{ $value | humanizePercentage }} of its quota, at which it refuses writes',
      runbook: plain(`quorate upkeep --dir ${dir} # deletes old history and frees its space`),
    },
    {
      name: 'SlowDisk',
      severity: 'warning',
      lasts: '10m',
      when: `histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket${members}[5m])) > 0.5`,
      summary: '{{ $labels.member }} needs {{ $value | humanizeDuration }} for some writes to its disk',
      runbook: 'on its host: iostat -x 5 # shows how busy each disk is; the store needs an SSD of its own',
    },
    {
      name: 'DiskNotWatched',
      severity: 'warning',
      lasts: '10m',
      when: `up${nodes} == 0`,
      summary: 'no node exporter responds at {{ $labels.instance }}',
      runbook: 'on that host: apt-get install prometheus-node-exporter',
    },
  ];
}

/** Alerts about `quorate upkeep` and its metrics file. */
function upkeepAlerts(monitored: MonitoredCluster): readonly Alert[] {
  const own = labelSelector({ job: nodeExporterJobName(monitored), dir: monitored.dir });
  const dir = `--dir ${quoteShellIfNeeded(monitored.dir)}`;
  const backupSeconds = 2 * monitored.backupEveryHours * hourSeconds;
  const file = quoteShellIfNeeded(`${metricsFolder}/quorate-${monitored.cluster}.prom`);
  const checked = `quorate_certificate_check_timestamp_seconds${own}`;
  const isStale = `time() - ${checked} > ${daySeconds}`;
  return [
    {
      name: 'CertificateEndsSoon',
      severity: 'warning',
      lasts: '1h',
      when:
        `quorate_certificate_not_after_timestamp_seconds${own} - time() ` +
        `and time() - quorate_certificate_renewal_timestamp_seconds${own} > ${2 * daySeconds}`,
      summary: 'the certificate {{ $labels.name }} expires in {{ $value | humanizeDuration }}',
      runbook: plain(`quorate cert renew ${dir}`),
    },
    {
      name: 'PrometheusCertificateEndsSoon',
      severity: 'warning',
      lasts: '1h',
      when: `vector(time()) > ${Math.floor(monitored.accessEnds.getTime() / 1000) - 30 * daySeconds}`,
      summary: `Prometheus can read the metrics of the members until ${monitored.accessEnds.toISOString().slice(0, 10)}`,
      runbook: plain(`quorate monitoring FOLDER ${dir} # then give Prometheus the new files`),
    },
    {
      name: 'BackupTooOld',
      severity: 'warning',
      lasts: '1h',
      when: `time() - quorate_backup_timestamp_seconds${own} > ${backupSeconds}`,
      summary: `there is no backup of the last ${2 * monitored.backupEveryHours} hours`,
      runbook: plain(`quorate upkeep ${dir} # saves one, or says why not; --install repeats it`),
    },
    {
      name: 'UpkeepFails',
      severity: 'warning',
      lasts: '1h',
      when: `quorate_upkeep_late_tasks${own} > 0`,
      summary: '{{ $value }} tasks of quorate upkeep fail or are late',
      runbook: plain(`quorate upkeep --status ${dir}`),
    },
    {
      name: 'UpkeepNotWatched',
      severity: 'warning',
      lasts: '1h',
      // If upkeep runs on the hosts, the machine with DIR is optional, so missing metrics from it raise no alert.
      when: monitored.hostUpkeepUnit === undefined ? `absent(${checked}) or ${isStale}` : isStale,
      summary: 'there are no recent metrics of certificates and backups',
      runbook: plain(`quorate cert renew --check --metrics-file ${file} ${dir} # every hour, from cron`),
    },
  ];
}

/** Alerts that work without DIR and the machine that holds it. */
function hostAlerts(monitored: MonitoredCluster): readonly Alert[] {
  const { cluster, backupEveryHours, hostUpkeepUnit } = monitored;
  if (hostUpkeepUnit === undefined) return [];
  const hosts = labelSelector({ job: nodeExporterJobName(monitored), cluster });
  const ca = labelSelector({ job: nodeExporterJobName(monitored), cluster, name: 'ca' });
  const runbook = `on the hosts: journalctl --unit=${hostUpkeepUnit}`;
  return [
    {
      name: 'HostBackupTooOld',
      severity: 'warning',
      lasts: '1h',
      when: `time() - max(quorate_host_backup_timestamp_seconds${hosts}) > ${2 * backupEveryHours * hourSeconds}`,
      summary: `no host has saved a backup in the last ${2 * backupEveryHours} hours`,
      runbook,
    },
    {
      name: 'HostUpkeepNotWatched',
      severity: 'warning',
      // Wait more than an hour, because the hosts write their metrics every hour with a random delay.
      lasts: '90m',
      when: `absent(quorate_host_upkeep_errors${hosts})`,
      summary: 'no host exports metrics of certificates and backups',
      runbook: `on the hosts: have the node exporter read ${metricsFolder}, then systemctl start ${hostUpkeepUnit}`,
    },
    {
      name: 'HostUpkeepFails',
      severity: 'warning',
      lasts: '1h',
      when: `quorate_host_upkeep_errors${hosts} > 0`,
      summary: 'upkeep on the host of {{ $labels.member }} fails, or its certificates are due for renewal',
      runbook,
    },
    {
      name: 'CaEndsWithinAYear',
      severity: 'warning',
      lasts: '1h',
      when: `min(quorate_host_certificate_not_after_timestamp_seconds${ca}) - time() < ${365 * daySeconds}`,
      summary: 'the CA expires in {{ $value | humanizeDuration }}, and the cluster stops then',
      runbook: 'on the machine with DIR: quorate cert rotate-ca',
    },
  ];
}

function portalAlerts(monitored: MonitoredCluster): readonly Alert[] {
  if (monitored.portal === undefined) return [];
  return [
    {
      name: 'PortalDown',
      severity: 'warning',
      lasts: '10m',
      when: `up${labelSelector({ job: portalJobName(monitored) })} == 0`,
      summary: "the portal does not respond at {{ $labels.instance }}: its users can't renew their certificates",
      runbook: plain(monitored.portal.start),
    },
    {
      name: 'AccessRequestsWaiting',
      severity: 'warning',
      lasts: '1h',
      when: `quorate_portal_waiting_requests${labelSelector({ job: portalJobName(monitored) })} > 0`,
      summary: '{{ $value }} requests for access wait for an administrator',
      runbook:
        'on the machine with DIR: quorate access requests; then quorate user approve NAME, or quorate user reject NAME',
    },
  ];
}

/** Its delay is longer than the hosts or the local process need to close such watches. */
function accessAlerts(monitored: MonitoredCluster): readonly Alert[] {
  const ofDir = `quorate_late_access_users${labelSelector({ job: nodeExporterJobName(monitored), dir: monitored.dir })} > 0`;
  const ofPortal = `quorate_portal_late_access_users${labelSelector({ job: portalJobName(monitored) })} > 0`;
  return [
    {
      name: 'AccessOutlastsItsEnd',
      severity: 'warning',
      lasts: '5m',
      when: monitored.portal === undefined ? ofDir : `${ofDir} or ${ofPortal}`,
      summary: 'etcd may still serve the watches of {{ $value }} users whose access has ended',
      runbook: plain(`quorate status --dir ${quoteShellIfNeeded(monitored.dir)} # names the members to restart`),
    },
  ];
}

/** Prometheus alert rules. Each has a `runbook` with the commands to run when it fires. */
export function alertRules(monitored: MonitoredCluster): string {
  const { cluster } = monitored;
  const alerts = [quorumAlerts, diskAlerts, upkeepAlerts, hostAlerts, portalAlerts, accessAlerts].flatMap((group) =>
    group(monitored),
  );
  const rules = alerts.map(({ name, severity, lasts, when, summary, runbook }) => ({
    alert: name,
    expr: when,
    for: lasts,
    labels: { severity, cluster },
    annotations: { summary: `${cluster}: ${summary}`, runbook },
  }));
  return stringify({ groups: [{ name: cluster, rules }] }, { version: '1.1', lineWidth: 0 });
}
