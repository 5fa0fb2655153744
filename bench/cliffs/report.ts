import { shown, table } from '../figures.js';
import type { Round } from '../section.js';

/** One operation in one shape. An engine that failed has no figures. */
export interface Case {
  readonly title: string;
  readonly included: Round | undefined;
  readonly etcd: Round | undefined;
  /** The included store, at a tenth of the varied dimension. */
  readonly smaller: Round | undefined;
}

const worstCount = 20;
const bestCount = 5;

const columns = {
  ms: 'ms',
  cpuMs: 'CPU ms',
  peakMegabytes: 'peak MB',
  putMs: 'small put ms',
  failed: 'failed puts',
  elections: 'elections',
};

/** A failure counts as infinitely slow. */
const timeRatio = ({ included, etcd }: Case): number =>
  included?.ms === undefined ? Number.POSITIVE_INFINITY : included.ms / (etcd?.ms ?? Number.POSITIVE_INFINITY);

function rowOf(each: Case): readonly (string | number)[] {
  const { title, included, etcd, smaller } = each;
  const pair = (name: string): string =>
    [included, etcd].map((round) => shown(round?.[name] ?? Number.NaN)).join(' / ');
  const growth = (included?.ms ?? Number.NaN) / (smaller?.ms ?? Number.NaN);
  return [title, timeRatio(each), growth, ...Object.keys(columns).map(pair)];
}

/** The worst ratios first, then the best. */
export function cliffTable(cases: readonly Case[]): string {
  const sorted = cases.toSorted((a, b) => timeRatio(b) - timeRatio(a));
  const chosen = sorted.filter((_, at) => at < worstCount || at >= sorted.length - bestCount);
  const head = ['included / etcd', 'ratio', 'growth', ...Object.values(columns)];
  const behind = cases.filter((each) => timeRatio(each) > 2).length;
  return `${table(head, chosen.map(rowOf))}\n\n${behind} of ${cases.length} cases take more than twice etcd's time, or fail.`;
}
