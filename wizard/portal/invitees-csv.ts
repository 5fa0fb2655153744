// Reads the users to invite from a CSV file, as spreadsheets save it.

import { CsvError, parse } from 'csv-parse/sync';
import { decodeTextLossy, readBytes } from '#pki';
import type { Invitee } from '../operations/users/invitees.ts';
import { confusableSkeleton } from '../plan/look-alikes.ts';
import { userNameRule } from '../plan/rules.ts';
import {
  describeAmbiguousDuration,
  expiryRule,
  hasPassed,
  noEndDate,
  parseDuration,
  resolveEndDate,
} from '../plan/until.ts';
import { WizardError } from '../util/errors/errors.ts';
import { command } from '../util/errors/hints.ts';
import { quoteValue } from '../util/format.ts';
import { didYouMean } from '../util/nearest.ts';
import { accountStatusOf, disabledAccountWarnings, isStatusHeading } from './account-status.ts';
import { createDateReader } from './date-column.ts';
import { mayBeFutureDate } from './spreadsheet-dates.ts';

const maxBytes = 1024 * 1024;
const maxInvitees = 1_000;
const maxMistakesShown = 20;
const formatHint = 'the columns are name, role, and optionally until';

/** The headings of each column, the preferred one first. Other columns are ignored. */
const headings = {
  name: [
    'user',
    'username',
    'login',
    'loginname',
    'account',
    'accountname',
    'name',
    'email',
    'emailaddress',
    'mail',
    'userprincipalname',
  ],
  roles: ['role', 'roles', 'rolename'],
  until: [
    'until',
    'validuntil',
    'accessuntil',
    'validto',
    'enddate',
    'ends',
    'end',
    'contractend',
    'contractenddate',
    'lastday',
    'expires',
    'expireson',
    'expiresat',
    'expiry',
    'expirydate',
    'expiration',
    'expirationdate',
  ],
} as const;

/** How many rows may precede the headings. */
const maxTitleRows = 10;

/**
 * Stands for a byte that is not UTF-8. Excel on Windows saves "CSV" in the system's code page, which the file does not
 * name. Such a byte is a mistake only in a cell that is used.
 */
const undecodable = '\ufffd';
const encodingHint = 'save the file as UTF-8: in Excel, choose the type "CSV UTF-8"';

/** An undecodable byte counts as a letter, so that it can't change which rows and columns are read. */
const mayBeUserName = (cell = ''): boolean => userNameRule(cell.replaceAll(undecodable, 'x')) === undefined;

interface Row {
  readonly record: readonly string[];
  readonly info: { readonly lines: number };
}

function parseRows(text: string, delimiter: string, firstLine: number): readonly Row[] {
  const options = {
    delimiter,
    from_line: firstLine,
    record_delimiter: ['\r\n', '\n', '\r'],
    relax_column_count: true,
    relax_quotes: true,
    info: true,
  };
  const rows = parse(text, options) as unknown as Row[];
  return rows
    .map(({ record, info }) => ({ record: record.map((cell) => cell.normalize().trim()), info }))
    .filter(({ record }) => record.some((cell) => cell !== ''));
}

type Columns = Record<keyof typeof headings, number>;

const toHeading = (cell: string): string =>
  cell.toLowerCase().replace(/\(.*\)|\[.*\](?:\s*required$)?|[\s_:*\ufffd-]/g, '');

const hasMostlyUserNames = (rows: readonly Row[], column: number): boolean =>
  rows.filter(({ record }) => mayBeUserName(record[column])).length > rows.length / 2;

/**
 * Returns the position of each column, if the row has headings. A remark, as in `Until (UTC)`,
 * `Status [READ ONLY]` or `Name [displayName] Required`, is ignored.
 * @param below - The rows below it. If most values in the column `name` are not user names, a column of addresses is
 *   used instead. A single typo does not cause that.
 */
function columnsOf({ record }: Row, below: readonly Row[] = []): Columns | undefined {
  const cells = record.map(toHeading);
  const find = (names: readonly string[]): number[] => names.map((name) => cells.indexOf(name)).filter((at) => at >= 0);
  const [preferred, ...others] = find(headings.name);
  if (preferred === undefined) return undefined;
  const mayBeFullNames = cells[preferred] === 'name' && !hasMostlyUserNames(below, preferred);
  const other = mayBeFullNames ? others.find((column) => hasMostlyUserNames(below, column)) : undefined;
  return { name: other ?? preferred, roles: find(headings.roles)[0] ?? -1, until: find(headings.until)[0] ?? -1 };
}

/**
 * Finds the row with the headings. A user who is called `name` or `mail` must not be mistaken for that row.
 * @returns Its index, or -1 if there is none.
 */
function findHeadings(rows: readonly Row[]): number {
  return rows.slice(0, maxTitleRows + 1).findIndex((row, at) => {
    const columns = columnsOf(row);
    if (columns === undefined) return false;
    const hasTitle = rows.slice(0, at).every(({ record: [first] }) => !mayBeUserName(first));
    return hasTitle || columns.roles !== -1 || columns.until !== -1;
  });
}

interface Table {
  readonly columns: Columns;
  /** Without the disabled accounts. */
  readonly rows: readonly Row[];
  /** The names of the disabled accounts. */
  readonly disabled: readonly string[];
  /** A line for each row that may or may not be of a disabled account. */
  readonly unknownStatuses: readonly string[];
  readonly heading: Row | undefined;
  /** The positions of the other columns that have values. */
  readonly unread: readonly number[];
  /** Descriptions of what is not read. */
  readonly ignored: readonly string[];
}

const describeColumn = (heading: Row | undefined, column: number): string =>
  `column ${heading?.record[column] ? quoteValue(heading.record[column]) : column + 1}`;

/**
 * Parses the CSV text. The separator depends on the spreadsheet's language, and Excel may name it in a first line.
 * @throws CsvError
 */
function readTable(text: string): Table {
  const named = /^"?sep=(.)"?\s*$/i.exec(text.split(/[\r\n]/, 1)[0] ?? '')?.[1];
  const start = text
    .replace(/"[^"]*"/g, 'x')
    .split(/[\r\n]+/, maxTitleRows + 1)
    .join('\n');
  // A title may contain another separator than the rows, so each that occurs is tried.
  const delimiters = named === undefined ? [...new Set(start.match(/[,;\t]/g) ?? [','])] : [named];
  const parsed = delimiters.map((delimiter) => parseRows(text, delimiter, named === undefined ? 1 : 2));
  const all = parsed.find((rows) => findHeadings(rows) !== -1) ?? parsed[0] ?? [];
  const at = findHeadings(all);
  const heading = all[at];
  const labels = heading?.record ?? [];
  const statuses = all
    .slice(at + 1)
    .map((row) => ({ row, status: accountStatusOf(row.record, labels.map(toHeading), labels) }));
  const rows = statuses.flatMap(({ row, status }) => (status === 'disabled' ? [] : row));
  const columns = (heading && columnsOf(heading, rows)) ?? { name: 0, roles: 1, until: 2 };
  const filled = new Set(rows.flatMap(({ record }) => record.flatMap((cell, column) => (cell === '' ? [] : column))));
  const isRead = (column: number): boolean =>
    Object.values(columns).includes(column) || isStatusHeading(toHeading(labels[column] ?? ''));
  const unread = [...filled].filter((column) => !isRead(column)).sort((a, b) => a - b);
  const ignored = [
    ...all.slice(0, Math.max(at, 0)).map(({ info }) => `line ${info.lines}`),
    ...unread.map((column) => describeColumn(heading, column)),
  ];
  const disabled = statuses.flatMap(({ row, status }) =>
    status === 'disabled' ? (row.record[columns.name] ?? '') : [],
  );
  const unknownStatuses = statuses.flatMap(({ row, status }) =>
    typeof status === 'object' ? `  line ${row.info.lines}: ${status.unknown}` : [],
  );
  return { columns, rows, disabled, unknownStatuses, heading, unread, ignored };
}

/** If the column that was read has invalid user names, suggests another column whose values are valid. */
function renameHint({ columns, rows, heading, unread }: Table): string | undefined {
  // Headings that were not recognised are the first row.
  const [first, ...others] = rows;
  const isHeading = heading === undefined && others.length > 0 && !first?.record.join().includes('@');
  const [labels, values] = isHeading ? [first, others] : [heading, rows];
  const cellsOf = (column: number): string[] => values.map(({ record }) => record[column] ?? '');
  const hasUserNames = (column: number): boolean => cellsOf(column).every((cell) => userNameRule(cell) === undefined);
  const hasAddresses = (column: number): boolean => cellsOf(column).some((cell) => cell.includes('@'));
  if (hasUserNames(columns.name) && !isHeading) return undefined;
  const found =
    [...(first?.record.keys() ?? [])].find((column) => hasAddresses(column) && hasMostlyUserNames(values, column)) ??
    unread.find((column) => hasUserNames(column) && new Set(cellsOf(column)).size === values.length);
  if (found === undefined || (found === columns.name && !isHeading)) return undefined;
  return `if ${describeColumn(labels, found)} has the user names, give it the heading "user"; the others are "role" and "until"`;
}

/** Lists the cells that are used and have an undecodable byte. */
const encodingMistakes = ({ columns, heading, rows }: Table): string[] =>
  [heading ?? [], rows].flat().flatMap(({ record, info }) =>
    Object.values(columns)
      .map((column) => record[column] ?? '')
      .filter((cell) => cell.includes(undecodable))
      .map((cell) => `  line ${info.lines}: ${quoteValue(cell)}`),
  );

/** Finds a column that is not read, but has a future date for a user who would get permanent access. */
function findIgnoredDates(
  { rows, heading, unread }: Table,
  invitees: readonly Invitee[],
  now: Date,
): number | undefined {
  const permanent = rows.filter((_, at) => invitees[at]?.until === undefined);
  // An undecodable byte may be a letter of the month, or a no-break space.
  const readings = (cell = ''): string[] => ['x', ' '].map((meant) => cell.replaceAll(undecodable, meant));
  return unread.find((column) =>
    permanent
      .flatMap(({ record }) => readings(record[column]))
      .some((cell) => mayBeFutureDate(cell, heading?.record[column] ?? '', now)),
  );
}

export interface ReadInviteesOptions {
  /** The values for empty cells. */
  readonly defaults: Omit<Invitee, 'name'>;
  readonly knownRoles: readonly string[];
  readonly knownUsers: readonly string[];
  readonly formerUsers?: readonly string[];
  readonly now: Date;
  /** Called with a description of each part of the file that is ignored. */
  warn(text: string): void;
}

function unknownRoleMistake(roles: readonly string[], knownRoles: readonly string[]): string | undefined {
  const unknown = roles.find((role) => !knownRoles.includes(role));
  if (unknown === undefined) return undefined;
  return `the plan has no role ${quoteValue(unknown)}; ${didYouMean(unknown, knownRoles) ?? `${command('role list')} shows its roles`}`;
}

/** @param spellings - other users' names, by their skeleton */
function spellingMistake(name: string, spellings: ReadonlyMap<string, string>): string | undefined {
  const other = spellings.get(confusableSkeleton(name)) ?? name;
  return other === name ? undefined : `${name} differs from the user ${other} only in case or similar letters`;
}

/**
 * Takes what `--until` takes, and the unambiguous dates of spreadsheets.
 * @param days - The days that the cell may mean.
 */
function endDateIn(cell: string | undefined, days: readonly string[], now: Date): string | undefined {
  if (cell === undefined || cell.toLowerCase() === noEndDate) return undefined;
  if (describeAmbiguousDuration(cell) !== undefined) return undefined;
  if (parseDuration(cell) > 0) return resolveEndDate('until', cell, now);
  return days[0] ?? cell;
}

const ambiguityMistake = (cell: string, days: readonly string[]): string | undefined =>
  days.length > 1 ? `${quoteValue(cell)} may mean ${days.join(' or ')}; format the column as YYYY-MM-DD` : undefined;

/** Whether the first row has headings, but none for the user names. */
function lacksNameColumn({ heading, rows: [first] }: Table, knownRoles: readonly string[]): boolean {
  const otherHeadings: readonly string[] = [...headings.roles, ...headings.until];
  const isHeading = (cell: string): boolean => !knownRoles.includes(cell) && otherHeadings.includes(toHeading(cell));
  return heading === undefined && first?.record.some(isHeading) === true;
}

/**
 * @param users - The present and former users. If such a user's row has a past end date, it is skipped later, and is no
 *   mistake.
 */
function mistakeOf(
  { name, until }: Invitee,
  earlier: ReadonlySet<string>,
  users: ReadonlySet<string>,
  now: Date,
): string | undefined {
  if (name === '') return 'the name is missing';
  if (earlier.has(name)) return `${name} is listed twice`;
  const finding = userNameRule(name);
  if (finding !== undefined) return [finding.what, finding.hint ?? []].flat().join('; ');
  if (until === undefined) return undefined;
  if (expiryRule(until) !== undefined) return `${expiryRule(until)?.what}; format the column as YYYY-MM-DD`;
  return hasPassed(until, now) && !users.has(name) ? `${until} is in the past` : undefined;
}

/**
 * @throws {@link WizardError} `files-refused` listing all problems
 * @throws {@link PkiError} if it can't be read
 */
export async function readInvitees(
  path: string,
  { defaults, knownRoles, knownUsers, formerUsers = [], now, warn }: ReadInviteesOptions,
): Promise<readonly Invitee[]> {
  const refused = (what: string, hint = formatHint): WizardError =>
    new WizardError('files-refused', `${path} ${what}`, { path, hint });
  const bytes = await readBytes(path, maxBytes);
  if (bytes.toString('hex', 0, 4) === '504b0304') throw refused('is a workbook', 'save it as CSV');
  if (bytes.length > maxBytes) throw refused('is too large: the limit is 1 MB', 'split it');
  let table: Table;
  try {
    table = readTable(decodeTextLossy(bytes, path));
  } catch (error) {
    throw error instanceof CsvError ? refused(`is not valid CSV: ${error.message}`) : error;
  }
  const { columns, rows, disabled, unknownStatuses, ignored } = table;
  if (rows.length === 0 && disabled.length > 0)
    throw refused('lists only disabled accounts', 'export the enabled ones');
  if (rows.length === 0) throw refused('lists no users');
  if (unknownStatuses.length > 0)
    throw refused(
      `does not say whether these accounts are enabled, so nothing was changed:\n${unknownStatuses.slice(0, maxMistakesShown).join('\n')}`,
      'use true or false, or under "Status" active or suspended; rename a column that means something else',
    );
  if (rows.length > maxInvitees) throw refused(`lists more than ${maxInvitees} users`, 'split it');
  if (lacksNameColumn(table, knownRoles))
    throw refused('has no column with the heading "name" or "user"', renameHint(table));
  const garbled = encodingMistakes(table).slice(0, maxMistakesShown);
  if (garbled.length > 0)
    throw refused(`is not valid UTF-8, so nothing was changed:\n${garbled.join('\n')}`, encodingHint);
  const readDays = createDateReader(rows.map(({ record }) => record[columns.until] ?? ''));
  const names = new Set<string>();
  const users = new Set([...knownUsers, ...formerUsers]);
  const mistakes = [] as string[];
  const spellings = new Map(knownUsers.map((name) => [confusableSkeleton(name), name]));
  const invitees = rows.map(({ record, info }) => {
    const roles = (record[columns.roles] ?? '')
      .split(/[,;\n]/)
      .map((role) => role.trim())
      .filter(Boolean);
    const date = record[columns.until] ?? '';
    const days = readDays(date);
    const isDuration = date ? parseDuration(date) > 0 : defaults.isDuration;
    const invitee = {
      name: record[columns.name] ?? '',
      roles: roles.length > 0 ? roles : defaults.roles,
      until: endDateIn(date || defaults.until, days, now),
      ...(isDuration && { isDuration }),
    };
    const mistake =
      ambiguityMistake(date, days) ??
      mistakeOf(invitee, names, users, now) ??
      describeAmbiguousDuration(date) ??
      spellingMistake(invitee.name, spellings) ??
      unknownRoleMistake(roles, knownRoles);
    if (mistake !== undefined) mistakes.push(`  line ${info.lines}: ${mistake}`);
    names.add(invitee.name);
    if (mistake === undefined) spellings.set(confusableSkeleton(invitee.name), invitee.name);
    return invitee;
  });
  if (mistakes.length > 0)
    throw refused(
      `has mistakes, so nothing was changed:\n${mistakes.slice(0, maxMistakesShown).join('\n')}`,
      renameHint(table),
    );
  const dates = findIgnoredDates(table, invitees, now);
  if (dates !== undefined)
    throw refused(
      `has future dates in ${describeColumn(table.heading, dates)}, but the access would be permanent, so nothing was changed`,
      'if the access ends on these dates, put them in a column with the heading "until"; otherwise delete them',
    );
  for (const text of disabledAccountWarnings(disabled, names, knownUsers)) warn(text);
  if (ignored.length > 0)
    warn(
      `ignored in ${path}: ${ignored.slice(0, maxMistakesShown).join(', ')}; the user names are from ${describeColumn(table.heading, columns.name)}`,
    );
  return invitees;
}
