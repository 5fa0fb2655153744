// The syntax of unit files and environment files: systemd.syntax(7), and `EnvironmentFile=` in systemd.exec(5).

export interface UnitLine {
  readonly number: number;
  readonly section: string;
  /** With its continuation lines. */
  readonly text: string;
}

const isComment = (line: string): boolean => /^[#;]/.test(line.trimStart());

function isContinued(line: string): boolean {
  let backslashes = 0;
  while (line.at(-1 - backslashes) === '\\') backslashes += 1;
  return backslashes % 2 === 1;
}

/** The lines of a unit, without comments and section headers. */
export function unitLines(text: string): UnitLine[] {
  const lines: UnitLine[] = [];
  let section = '';
  let pending = '';
  let number = 0;
  for (const [index, line] of `${text}\n`.split('\n').entries()) {
    if (isComment(line)) continue;
    if (pending === '') number = index + 1;
    if (isContinued(line)) {
      pending += `${line.slice(0, -1)} `;
      continue;
    }
    const whole = (pending + line).trim();
    pending = '';
    if (/^\[.*\]$/.test(whole)) section = whole.slice(1, -1);
    else if (whole !== '') lines.push({ number, section, text: whole });
  }
  return lines;
}

const escapes: Readonly<Record<string, string>> = {
  n: '\n',
  t: '\t',
  s: ' ',
  '\\': '\\',
  '"': '"',
  "'": "'",
  ' ': ' ',
};

/** Resolves a backslash with the character after it. Single characters and unknown escapes stay as they are. */
const unescapeToken = (token: string): string => escapes[token.slice(1)] ?? token;

/** Splits a command line or a list of assignments into words. Undefined if a quote is not closed. */
export function splitWords(text: string): string[] | undefined {
  const words: string[] = [];
  let word: string | undefined;
  let quote = '';
  const endWord = (): void => {
    if (word !== undefined) words.push(word);
    word = undefined;
  };
  for (const [token] of text.matchAll(/\\.|./gs)) {
    if (quote === '' && /^\s$/.test(token)) {
      endWord();
      continue;
    }
    // Even a pair of quotes with nothing between them is a word.
    word ??= '';
    if (token === quote) quote = '';
    else if (quote === '' && /^["']$/.test(token)) quote = token;
    else word += unescapeToken(token);
  }
  endWord();
  return quote === '' ? words : undefined;
}

export interface EnvironmentFile {
  readonly variables: ReadonlyMap<string, string>;
  /** The names that are not valid, such as `export NAME`. */
  readonly ignored: readonly string[];
}

/**
 * A comment, or a name with its quoted pieces and the rest of its line. `#` only begins a comment at the start of a
 * line.
 */
const statement = /[#;][^\n]*|([^\s=][^=\n]*)(?:=((?:[ \t]*(?:'[^']*'|"(?:[^"\\]|\\.)*"))*)((?:[^\n\\]|\\.)*))?/gs;

const unquote = (pieces: string): string =>
  pieces.replace(
    /[ \t]*(?:'([^']*)'|"((?:[^"\\]|\\.)*)")/gs,
    (_, single?: string, double = '') => single ?? double.replace(/\\(?:\n|(["\\`$]))/g, '$1'),
  );

export function parseEnvironmentFile(text: string): EnvironmentFile {
  const variables = new Map<string, string>();
  const ignored: string[] = [];
  for (const [, key, quoted, rest = ''] of text.matchAll(statement)) {
    if (key === undefined || quoted === undefined) continue;
    const name = key.trim();
    if (/^[A-Za-z_]\w*$/.test(name)) variables.set(name, unquote(quoted) + rest.replace(/\\(?:\n|(.))/g, '$1').trim());
    else ignored.push(name);
  }
  return { variables, ignored };
}
