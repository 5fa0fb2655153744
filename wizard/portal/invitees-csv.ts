// Reads the users to invite from a CSV file, as spreadsheets save it.

import { isUtf8 } from 'node:buffer';
import { CsvError, parse } from 'csv-parse/sync';
import { decodeText, readBytes } from '#pki';
import { WizardError } from '../errors.js';
import { userNameRule } from '../plan/rules.js';
import { expiryRule, parseExpiry } from '../plan/until.js';
import type { Invitee } from './invite.js';

const maxBytes = 1024 * 1024;
const maxInvitees = 1_000;
const maxMistakesShown = 20;
const formatHint = 'the first line names the columns: name, role, and optionally until';

/** The headings of each column, the preferred one first. Other columns are ignored. */
const headings = {
  name: ['user', 'username', 'login', 'name', 'email'],
  roles: ['role', 'roles'],
  until: ['until', 'enddate', 'expires'],
} as const;

/** Excel on Windows saves "CSV" in the code page of the system. */
function textOf(bytes: Buffer, path: string): string {
  const isLegacy = !isUtf8(bytes) && !bytes.includes(0);
  return isLegacy ? new TextDecoder('windows-1252').decode(bytes) : decodeText(bytes, path);
}

interface Row {
  readonly record: readonly string[];
  readonly info: { readonly lines: number };
}

/** The separator depends on the spreadsheet's language. Excel may name it in a first line. */
function parseRows(text: string): readonly Row[] {
  const named = /^"?sep=(.)"?\s*$/i.exec(text.split(/[\r\n]/, 1)[0] ?? '')?.[1];
  const firstLine = /^.*[^\s,;].*$/m.exec(text.replace(/"[^"]*"/g, 'x'))?.[0] ?? '';
  const delimiter = named ?? /[,;\t]/.exec(firstLine)?.[0] ?? ',';
  const options = {
    delimiter,
    from_line: named === undefined ? 1 : 2,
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

/** The position of each column. Without headings they are name, role and until. */
function columnsOf({ record }: Row): Record<keyof typeof headings, number> | undefined {
  const cells = record.map((cell) => cell.toLowerCase().replace(/[\s_-]/g, ''));
  const find = (names: readonly string[]): number =>
    names.map((name) => cells.indexOf(name)).find((at) => at >= 0) ?? -1;
  const name = find(headings.name);
  return name === -1 ? undefined : { name, roles: find(headings.roles), until: find(headings.until) };
}

function mistakeOf({ name, until }: Invitee, earlier: ReadonlySet<string>, now: Date): string | undefined {
  if (earlier.has(name)) return `${name} is listed twice`;
  const finding = userNameRule(name);
  if (finding !== undefined || until === undefined) return finding?.what;
  // 01/02/2030 is ambiguous, so other formats are not guessed.
  if (expiryRule(until) !== undefined) return `${expiryRule(until)?.what}; format the column as YYYY-MM-DD`;
  return parseExpiry(until) <= now.getTime() ? `${until} is in the past` : undefined;
}

/**
 * @param defaults for empty cells
 * @throws WizardError `files-refused` listing all problems · PkiError if it can't be read
 */
export async function readInvitees(
  path: string,
  defaults: Omit<Invitee, 'name'>,
  now: Date,
): Promise<readonly Invitee[]> {
  const refused = (what: string, hint = formatHint): WizardError =>
    new WizardError('files-refused', `${path} ${what}`, { path, hint });
  const bytes = await readBytes(path, maxBytes);
  if (bytes.toString('hex', 0, 4) === '504b0304') throw refused('is a workbook', 'save it as CSV');
  if (bytes.length > maxBytes) throw refused('is too large', 'split it');
  let all: readonly Row[];
  try {
    all = parseRows(textOf(bytes, path));
  } catch (error) {
    throw error instanceof CsvError ? refused(`is not valid CSV: ${error.message}`) : error;
  }
  const named = all[0] && columnsOf(all[0]);
  const [columns, rows] = named === undefined ? [{ name: 0, roles: 1, until: 2 }, all] : [named, all.slice(1)];
  if (rows.length === 0) throw refused('lists no users');
  if (rows.length > maxInvitees) throw refused(`lists more than ${maxInvitees} users`, 'split it');
  const [names, mistakes] = [new Set<string>(), [] as string[]];
  const invitees = rows.map(({ record, info }) => {
    const roles = (record[columns.roles] ?? '')
      .split(/[,;\n]/)
      .map((role) => role.trim())
      .filter(Boolean);
    const invitee = {
      name: record[columns.name] ?? '',
      roles: roles.length > 0 ? roles : defaults.roles,
      until: record[columns.until] || defaults.until,
    };
    const mistake = mistakeOf(invitee, names, now);
    if (mistake !== undefined) mistakes.push(`  line ${info.lines}: ${mistake}`);
    names.add(invitee.name);
    return invitee;
  });
  if (mistakes.length > 0)
    throw refused(`has mistakes, so no one was invited:\n${mistakes.slice(0, maxMistakesShown).join('\n')}`);
  return invitees;
}
