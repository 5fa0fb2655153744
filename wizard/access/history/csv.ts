import { stringify } from 'csv-stringify/sync';

/** Formats rows as CSV (RFC 4180). A cell that a spreadsheet would run as a formula gets a leading apostrophe. */
export const toCsv = <Row extends object>(rows: readonly Row[], columns: readonly (keyof Row & string)[]): string =>
  stringify([...rows], {
    header: true,
    columns: [...columns],
    escape_formulas: true,
    record_delimiter: 'windows',
    quoted_match: /[\r\n;]/,
  });

export const grantColumns = [
  'user',
  'role',
  'from',
  'to',
  'until',
  'grantedBy',
  'endedBy',
  'source',
  'reason',
] as const;
export const keyAccessColumns = [...grantColumns, 'access', 'allowedBy'] as const;
export const eventColumns = [
  'at',
  'user',
  'kind',
  'role',
  'until',
  'by',
  'source',
  'device',
  'deviceName',
  'reason',
  'serial',
  'permissions',
] as const;
