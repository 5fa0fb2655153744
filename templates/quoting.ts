// Quoting functions, one for each file format. Each quotes any text so that the format's parser returns exactly that
// text.

function refuse(dialect: string, value: string, what: string): never {
  throw new TemplateError(`${dialect} can't contain ${JSON.stringify(value)}: ${what}`, { dialect, value });
}

/**
 * Quotes a word for a POSIX shell. Inside single quotes, only the quote itself is special (POSIX.1-2024, XCU 2.2.2).
 */
export function quoteShell(value: string): string {
  if (value.includes('\0')) refuse('a shell word', value, 'it has a NUL byte');
  return `'${value.replaceAll("'", `'\\''`)}'`;
}

/** Like `quoteShell`, but leaves safe words unquoted. */
export const quoteShellIfNeeded = (value: string): string =>
  /^[A-Za-z0-9_./:=@%+-]+$/.test(value) ? value : quoteShell(value);

/**
 * Quotes a string for PowerShell. Typographic single quotes are escaped too, because PowerShell treats them as plain
 * ones.
 */
export const quotePowerShell = (value: string): string => `'${value.replace(/['\u2018-\u201b]/g, '$&$&')}'`;

/**
 * Like `quoteShellIfNeeded`, but writes a value with invisible characters as printf escapes. Trailing line breaks are
 * lost, because the shell removes them from the output of printf.
 */
export const quoteShellPrintable = (value: string): string =>
  /[\p{C}\u2028\u2029]/u.test(value)
    ? `"$(printf '${Buffer.from(value)
        .toString('latin1')
        .replace(/[^A-Za-z0-9]/g, octal)}')"`
    : quoteShellIfNeeded(value);

const octal = (byte: string): string => `\\${byte.charCodeAt(0).toString(8).padStart(3, '0')}`;

/**
 * Quotes a value for a systemd EnvironmentFile. Inside double quotes, a backslash escapes only `"`, `\`, `$` and the
 * backtick (systemd.exec(5)). Control characters other than tab and line break are rejected, because systemd would drop
 * the assignment.
 */
export function quoteEnvironmentValue(value: string): string {
  if (/[^\P{Cc}\t\n]/u.test(value)) refuse('an environment file', value, 'it has a control character');
  return /^[A-Za-z0-9_./:=@%+,-]*$/.test(value) ? value : `"${value.replace(/["\\$`]/g, '\\$&')}"`;
}

/** Escapes a single-line value for a unit file, so that `%` is not read as a specifier (systemd.unit(5)). */
export function escapeUnitValue(value: string): string {
  if (/\p{Cc}/u.test(value)) refuse('a unit file', value, 'it has a control character');
  // A trailing backslash would join the next line.
  return value.replaceAll('%', '%%').replace(/\\$/, '\\\\');
}

/**
 * Quotes one word of an Exec line (systemd.service(5), "Command lines"). `$` and `%` are doubled to prevent expansion.
 */
export function quoteExecArgument(value: string): string {
  if (/\p{Cc}/u.test(value)) refuse('a unit file', value, 'it has a control character');
  const escaped = value.replaceAll('%', '%%').replaceAll('$', '$$$$');
  return /^[A-Za-z0-9_./:=@%+$,-]+$/.test(escaped) ? escaped : `"${escaped.replace(/["\\]/g, '\\$&')}"`;
}

/** Text for a line of Markdown, with markup escaped. */
export const escapeMarkdown = (value: string): string => visible(value).replace(/[\\`*_{}[\]()<>#+\-.!|~&]/g, '\\$&');

/**
 * Formats a value as a Markdown code span. Its fence has one more backtick than the longest run inside (CommonMark
 * 6.1).
 */
export function markdownCode(value: string): string {
  if (/^[\w.:/-]+$/.test(value)) return `\`${value}\``;
  const text = visible(value);
  const longest = Math.max(0, ...[...text.matchAll(/`+/g)].map(([run]) => run.length));
  const fence = '`'.repeat(longest + 1);
  const space = /^[` ]|[` ]$/.test(text) ? ' ' : '';
  return `${fence}${space}${text}${space}${fence}`;
}

/** Escapes line breaks, which would end the paragraph, and invisible characters. */
function visible(value: string): string {
  return value.replace(/\p{C}/gu, (character) => {
    const escaped = JSON.stringify(character).slice(1, -1);
    return escaped === character ? `\\u{${character.codePointAt(0)?.toString(16)}}` : escaped;
  });
}

export type TemplateErrorCode = 'value-refused';

/** The only error class of templates/: a value that the file format can't express. */
export class TemplateError extends Error {
  override readonly name = 'TemplateError';
  readonly code: TemplateErrorCode;
  readonly details: Readonly<Record<string, unknown>>;
  readonly hint: string | undefined;

  constructor(message: string, details: Readonly<Record<string, unknown>>, hint?: string) {
    super(message);
    this.code = 'value-refused';
    this.details = details;
    this.hint = hint;
  }
}

/** Variables in the order in which they are written. */
export type Variables = Readonly<Record<string, string>>;

/** An EnvironmentFile for systemd, which POSIX shells can source as well. */
export function environmentFile(comment: readonly string[], variables: Variables): string {
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${quoteEnvironmentValue(value)}`);
  return `${[...comment.map((line) => `# ${line.replace(/\p{Cc}/gu, ' ')}`), ...lines].join('\n')}\n`;
}
