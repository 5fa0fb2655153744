// Filters and sorts the result of a range. Filters and sorting do not affect the range's count.

import type { Range } from '../../operations/kv.ts';
import type { FoundKey } from './history.ts';

type LoadValue = (found: FoundKey) => Uint8Array;
type Filters = Pick<Range, 'minModRevision' | 'maxModRevision' | 'minCreateRevision' | 'maxCreateRevision'>;

/**
 * Whether all keys must be read before the limit applies, because of a filter or a sort order other than ascending
 * keys. As in etcd, a sort target without an order sorts only the keys within the limit.
 */
export const needsFullScan = (op: Range): boolean =>
  (op.order !== 'none' && !isAscendingKeyOrder(op)) || isFiltered(op);

/** Whether keys are returned as they are read, unfiltered and in key order. */
export const isUnfilteredKeyOrder = (op: Range): boolean => isAscendingKeyOrder(op) && !isFiltered(op);

export function filterAndSort(op: Range, found: readonly FoundKey[], load: LoadValue): readonly FoundKey[] {
  const kept = isFiltered(op) ? found.filter((version) => passes(op, version)) : found;
  return isAscendingKeyOrder(op) ? kept : sorted(op, kept, load);
}

/** Whether the result is in key order. */
export const isAscendingKeyOrder = ({ target, order }: Range): boolean => target === 'key' && order !== 'descend';

const isFiltered = (op: Filters): boolean =>
  op.minModRevision !== 0 || op.maxModRevision !== 0 || op.minCreateRevision !== 0 || op.maxCreateRevision !== 0;

/** Only 0 means no bound. As in etcd, a negative maximum matches nothing. */
const between = (value: number, min: number, max: number): boolean => value >= min && (max === 0 || value <= max);

const passes = (op: Filters, { mod, create }: FoundKey): boolean =>
  between(mod.main, op.minModRevision, op.maxModRevision) &&
  between(create, op.minCreateRevision, op.maxCreateRevision);

function sorted(op: Range, found: readonly FoundKey[], load: LoadValue): FoundKey[] {
  const loaded = op.target === 'value' ? found.map((version) => ({ ...version, value: load(version) })) : [...found];
  return loaded.sort((a, b) => compare(op, a, b));
}

/** Merges sorted runs lazily. Keys that compare equal keep the order of their runs. */
export function* mergeRuns(op: Range, runs: readonly (readonly FoundKey[])[]): Generator<FoundKey, undefined> {
  if (runs.length <= 1) {
    yield* runs[0] ?? [];
    return;
  }
  const middle = runs.length >> 1;
  const later = mergeRuns(op, runs.slice(middle));
  let next = later.next().value;
  for (const earlier of mergeRuns(op, runs.slice(0, middle))) {
    for (; next !== undefined && compare(op, next, earlier) < 0; next = later.next().value) yield next;
    yield earlier;
  }
  if (next !== undefined) yield next;
  yield* later;
}

const compare = ({ target, order }: Range, a: FoundKey, b: FoundKey): number =>
  order === 'descend' ? orders[target](b, a) : orders[target](a, b);

const orders: Readonly<Record<Range['target'], (a: FoundKey, b: FoundKey) => number>> = {
  key: (a, b) => Buffer.compare(a.key, b.key),
  version: (a, b) => a.version - b.version,
  create: (a, b) => a.create - b.create,
  mod: (a, b) => a.mod.main - b.mod.main,
  value: (a, b) => Buffer.compare(a.value ?? new Uint8Array(0), b.value ?? new Uint8Array(0)),
};
