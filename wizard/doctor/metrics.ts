import { withTimeout } from '#cluster';
import { quoteShellIfNeeded } from '#templates';
import { fetchPage, type TlsCredentials } from '../members/client/pages.ts';
import { command } from '../util/errors/hints.ts';
import { formatMegabytes } from '../util/format.ts';
import { type DoctorFinding, doctorErrorFinding, doctorSkippedFinding, doctorWarningFinding } from './finding.ts';
import type { MemberStatusResponse } from './members.ts';

// Reads disk latency and quota from members' metrics.

const timeoutMs = 3_000;

/** Values by name and labels, in the notation of Prometheus. */
type Figures = ReadonlyMap<string, number>;

export async function scrapeMetrics(
  endpoint: string,
  tls: TlsCredentials,
  signal: AbortSignal,
): Promise<Figures | undefined> {
  const fetched = withTimeout(timeoutMs, signal, (late) => fetchPage(`${endpoint}/metrics`, tls, late));
  const page = await fetched.catch(() => undefined);
  signal.throwIfAborted();
  return page?.status === 200 ? parseMetrics(page.body) : undefined;
}

export function parseMetrics(text: string): Figures {
  const lines = [...text.matchAll(/^([a-z_:][\w:]*(?:\{[^}\n]*\})?) ([-+.\deEInfNa]+)$/gim)];
  return new Map(lines.map(([, name = '', value]) => [name, Number(value)]));
}

/**
 * The lower bound of the histogram bucket with the 99th percentile, in seconds. Undefined if there are too few samples.
 */
export function percentile99(figures: Figures, histogram: string): number | undefined {
  const buckets = [...figures].flatMap(([name, count]) => {
    const [, bound] = new RegExp(`^${histogram}_bucket\\{.*le="([^"]+)"`).exec(name) ?? [];
    return bound === undefined ? [] : [{ bound: bound === '+Inf' ? Number.POSITIVE_INFINITY : Number(bound), count }];
  });
  const all = figures.get(`${histogram}_count`) ?? 0;
  if (all < samplesMin) return undefined;
  const sorted = buckets.sort((a, b) => a.bound - b.bound);
  const holds = sorted.findIndex(({ count }) => count >= 0.99 * all);
  return holds < 0 ? undefined : (sorted[holds - 1]?.bound ?? 0);
}

const samplesMin = 100;
/** The limits of etcd's own alert rules. */
const slowSeconds = 0.5;
const tooSlowSeconds = 1;

const syncHistogram = 'etcd_disk_wal_fsync_duration_seconds';
export const quotaGauge = 'etcd_server_quota_backend_bytes';

/** A proxy, for example, serves metrics of its own. */
export const missingMetricFindings = (endpoint: string, figures: Figures): DoctorFinding[] =>
  Object.entries({ 'disk latency': `${syncHistogram}_count`, quota: quotaGauge })
    .filter(([, name]) => !figures.has(name))
    .map(([check, name]) => doctorSkippedFinding(endpoint, check, `its metrics lack ${name}`));

export function diskFindings(endpoint: string, figures: Figures): DoctorFinding[] {
  const p99 = percentile99(figures, syncHistogram);
  if (p99 === undefined || p99 < slowSeconds) return [];
  const say = p99 < tooSlowSeconds ? doctorWarningFinding : doctorErrorFinding;
  return [say('slow-disk', endpoint, `1% of log syncs take more than ${p99} s`, 'use a dedicated SSD')];
}

const fullPart = 0.8;
const sparsePart = 0.5;
const sparseBytesMin = 100 * 1024 * 1024;

/** Whether defragmenting a member frees enough disk space to be worth the interruption. */
export const isFragmented = ({
  dbSize,
  dbSizeInUse,
}: Pick<MemberStatusResponse['status'], 'dbSize' | 'dbSizeInUse'>): boolean =>
  dbSize > sparseBytesMin && dbSizeInUse < sparsePart * dbSize;

/** Whether the database is known to be well below its quota. */
export const hasRoom = ({ status }: MemberStatusResponse, figures: Figures | undefined): boolean =>
  status.dbSize < fullPart * (figures?.get(quotaGauge) ?? 0);

export function quotaFindings({ endpoint, status }: MemberStatusResponse, figures: Figures): DoctorFinding[] {
  const { dbSize, dbSizeInUse } = status;
  const quota = figures.get(quotaGauge) ?? 0;
  if (quota > 0 && dbSize > fullPart * quota) {
    const what = `the database has reached ${formatMegabytes(dbSize)} of its quota of ${formatMegabytes(quota)}; ${formatMegabytes(dbSizeInUse)} are in use`;
    return [
      doctorWarningFinding(
        'store-full',
        endpoint,
        what,
        `${command('compact')}, then ${command('defrag')} (without a plan, add --endpoints and the certificates); or raise --quota-backend-bytes`,
      ),
    ];
  }
  if (isFragmented(status)) {
    const what = `only ${formatMegabytes(dbSizeInUse)} of the ${formatMegabytes(dbSize)} of the database are in use`;
    // etcdctl refuses --endpoints while a kit is loaded.
    const hint = `ETCDCTL_ENDPOINTS=${quoteShellIfNeeded(endpoint)} etcdctl defrag`;
    return [doctorWarningFinding('store-sparse', endpoint, what, hint)];
  }
  return [];
}
