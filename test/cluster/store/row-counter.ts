import type { Table } from '../../../cluster/tables.ts';

/** Counts the rows that are read from a table's ranges from now on. */
export function countRowsRead(table: Table): { rows: number } {
  const counter = { rows: 0 };
  const range = table.range.bind(table);
  table.range = function* (options) {
    for (const row of range(options)) {
      counter.rows += 1;
      yield row;
    }
  };
  return counter;
}
