import { stringify } from 'csv-stringify/sync';
import { unknownAuthor } from './events.ts';
import { noCredentialText } from './format.ts';
import type { RoleGrant } from './grants.ts';

/** Formats rows as CSV (RFC 4180). A cell that a spreadsheet would run as a formula gets a leading apostrophe. */
export const toCsv = <Row extends object>(rows: readonly Row[], columns: readonly (keyof Row & string)[]): string =>
  stringify([...rows], {
    header: true,
    columns: [...columns],
    escape_formulas: true,
    record_delimiter: 'windows',
    quoted_match: /[\r\n;]/,
  });

/**
 * Returns the column `note`: what the other columns of a grant would misstate.
 * @param lacking - The users who have no valid credential now.
 */
export function noteOn(grant: RoleGrant & { readonly startedBy?: string }, lacking: ReadonlySet<string>): string {
  const { user, to, grantedBy, startedBy = grantedBy, endedBy } = grant;
  const unknown = Object.entries({ from: startedBy, to: endedBy }).filter(([, by]) => by === unknownAuthor);
  return [
    ...unknown.map(([column]) => `"${column}" is when a change in the store was noticed`),
    ...(to === undefined && lacking.has(user) ? [noCredentialText] : []),
  ].join('; ');
}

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
