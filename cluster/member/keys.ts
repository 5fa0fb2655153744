import type { Revision } from '../numbers.ts';
import { Kv, type KvOptions } from '../store/index.ts';
import type { TableSource } from '../tables.ts';

/** Always refers to the current Kv, which changes when a snapshot is installed. */
export class KvProxy {
  readonly #options: KvOptions;
  #kv: Kv;
  readonly range: Kv['range'] = (range, maxBytes, knownCount) => this.#kv.range(range, maxBytes, knownCount);
  readonly scan: Kv['scan'] = (range, maxBytes) => this.#kv.scan(range, maxBytes);
  readonly load: Kv['load'] = (found, range, maxBytes) => this.#kv.load(found, range, maxBytes);
  readonly compare: Kv['compare'] = (compare, at, maxKeys) => this.#kv.compare(compare, at, maxKeys);
  readonly changes: Kv['changes'] = (from) => this.#kv.changes(from);
  readonly apply = ((operation: Parameters<Kv['apply']>[0]) => this.#kv.apply(operation)) as Kv['apply'];
  readonly keysOf: Kv['keysOf'] = (lease) => this.#kv.keysOf(lease);
  readonly countKeysOf: Kv['countKeysOf'] = (lease, max) => this.#kv.countKeysOf(lease, max);
  readonly deleteKeysOf: Kv['deleteKeysOf'] = (lease) => this.#kv.deleteKeysOf(lease);
  readonly compact: Kv['compact'] = (revision) => this.#kv.compact(revision);
  readonly compactStep: Kv['compactStep'] = (budget) => this.#kv.compactStep(budget);

  constructor(tables: TableSource, options: KvOptions = {}) {
    this.#options = options;
    this.#kv = new Kv(tables, options);
  }

  get revision(): Revision {
    return this.#kv.revision;
  }

  get compactedRevision(): Revision {
    return this.#kv.compactedRevision;
  }

  get compactionPending(): boolean {
    return this.#kv.compactionPending;
  }

  reload(tables: TableSource): void {
    this.#kv = new Kv(tables, this.#options);
  }
}
