import type { Metric } from 'prom-client';
// The package's entry point also loads its collectors and OpenTelemetry, which blocks a member for 10 ms.
import Registry from 'prom-client/lib/registry.js';
import type { Histogram } from '../../metrics.ts';
import type { ApiState } from '../state.ts';
import { callSeries, networkSeries } from './network-series.ts';
import { processSeries } from './process-series.ts';
import { type Labels, metricHelp, type Series } from './series.ts';
import { requestSeries, serverSeries, storeSeries } from './server-series.ts';

// This file is imported by the first scrape, so that a member does not load prom-client at startup.

/** Exposes the member's own counters as a prom-client metric. Counting with prom-client would cost 50 times as much. */
function metricOf({ name, type, read }: Series): Metric {
  const get = async () => {
    const found = read();
    const all = Array.isArray(found) ? found : [[{}, found]];
    const values = all.flatMap(([labels, value]) =>
      type === 'histogram' ? samples(name, labels, value) : { labels, value },
    );
    return { name, help: metricHelp[name], type, values };
  };
  // The registry only calls `get`.
  return { name, get } as unknown as Metric;
}

function samples(name: string, labels: Labels, counted: Histogram) {
  const sample = (suffix: string, value: number, more: Labels = {}) => ({
    metricName: `${name}_${suffix}`,
    value,
    labels: { ...labels, ...more },
  });
  let below = 0;
  const buckets = counted.counts.map((count, at) => {
    below += count;
    const bound = counted.bounds[at];
    return sample('bucket', below, { le: bound === undefined ? '+Inf' : String(bound) });
  });
  return [...buckets, sample('sum', counted.sum), sample('count', below)];
}

/** Each member has its own registry, because a process may run several members. */
export function metricsRegistry(state: ApiState): Pick<Registry, 'metrics' | 'contentType'> {
  const registry = new Registry();
  const all = [
    ...serverSeries(state),
    ...requestSeries(state),
    ...storeSeries(state),
    ...networkSeries(state),
    ...callSeries(state),
    ...processSeries(),
  ];
  for (const series of all) registry.registerMetric(metricOf(series));
  return registry;
}
