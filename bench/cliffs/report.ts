import { median, shown, table } from '../figures.ts';
import type { Round } from '../section.ts';

/** One operation in one shape. An engine that failed has no figures. */
export interface Case {
  readonly operation: string;
  /** The varied dimension and its value. */
  readonly shape: string;
  readonly included: Round | undefined;
  readonly etcd: Round | undefined;
  /** The included store, at a tenth of the varied dimension. */
  readonly smaller: Round | undefined;
}

const columns = {
  ms: 'ms',
  cpuMs: 'CPU ms',
  peakMegabytes: 'peak MB',
  putMs: 'small put ms',
};

/** A failure counts as infinitely slow. */
const timeRatio = ({ included, etcd }: Case): number =>
  included?.ms === undefined ? Number.POSITIVE_INFINITY : included.ms / (etcd?.ms ?? Number.POSITIVE_INFINITY);

const growthOf = ({ included, smaller }: Case): number =>
  (included?.ms ?? 0) / (smaller?.ms ?? Number.POSITIVE_INFINITY);

const exceeds = ({ included, etcd }: Case, figure: string): boolean =>
  (included?.[figure] ?? 0) > (etcd?.[figure] ?? Number.POSITIVE_INFINITY);

const misses: Readonly<Record<string, (each: Case) => boolean>> = {
  'Failed puts or elections that etcd has not': (each) => exceeds(each, 'failed') || exceeds(each, 'elections'),
  'More than twelve times the time for ten times the size': (each) => growthOf(each) > 12,
  'Failed on etcd': ({ etcd }) => etcd === undefined,
};

/** @param worst - the first of the operation's cases in `sorted` */
function rowOf(worst: Case, sorted: readonly Case[]): readonly (string | number)[] {
  const { operation, shape, included, etcd } = worst;
  const ratios = sorted.filter((each) => each.operation === operation && each.etcd !== undefined).map(timeRatio);
  const pair = (name: string): string =>
    [included, etcd].map((round) => shown(round?.[name] ?? Number.NaN)).join(' / ');
  const behind = ratios.filter((ratio) => ratio > 2).length;
  return [
    operation,
    timeRatio(worst),
    median(ratios),
    Math.min(...ratios),
    behind,
    shape,
    ...Object.keys(columns).map(pair),
  ];
}

/** One row for each operation, the worst ratio first, and the cases that miss another target. */
export function cliffTable(cases: readonly Case[]): string {
  const sorted = cases.toSorted((a, b) => timeRatio(b) - timeRatio(a));
  const worst = sorted.filter((each) => each === sorted.find(({ operation }) => operation === each.operation));
  const head = ['included / etcd', 'worst', 'median', 'best', 'above 2', 'worst case', ...Object.values(columns)];
  const rows = worst.map((each) => rowOf(each, sorted));
  const lists = Object.entries(misses).map(([title, isMissed]) => {
    const names = cases.filter(isMissed).map(({ operation, shape }) => `${operation} (${shape})`);
    return `- ${title}: ${names.join(', ') || 'none'}.`;
  });
  return [table(head, rows), '', ...lists].join('\n');
}
