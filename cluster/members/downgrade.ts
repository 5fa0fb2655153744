import type { MaintenanceOperation } from '../operations/action.ts';
import type { Table, TableSource } from '../tables.ts';

const key = Buffer.from('downgrade');

/**
 * The version to which the cluster is being downgraded, as replicated state in table `cluster`, under etcd's key and in
 * its JSON format. It only announces the downgrade: snapshots contain it for the etcd that is restored from them.
 */
export class DowngradeState {
  #table: Table;

  constructor(tables: TableSource) {
    this.#table = tables('cluster');
  }

  /** For example "3.5.0"; undefined when no downgrade is in progress. */
  get target(): string | undefined {
    const row = this.#table.get(key);
    if (row === undefined) return undefined;
    const { 'target-version': target, enabled } = JSON.parse(Buffer.from(row).toString()) as Record<string, unknown>;
    return enabled === true ? String(target) : undefined;
  }

  apply({ target }: Extract<MaintenanceOperation, { kind: 'downgrade' }>): void {
    const row = { 'target-version': target ?? '', enabled: target !== undefined };
    this.#table.put(key, Buffer.from(JSON.stringify(row)));
  }

  reload(tables: TableSource): void {
    this.#table = tables('cluster');
  }
}
