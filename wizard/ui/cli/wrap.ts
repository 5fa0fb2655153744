import { stripVTControlCharacters } from 'node:util';

const widthOf = (text: string): number => stripVTControlCharacters(text).length;

/**
 * Breaks lines at spaces where they are wider than `columns`. Continuation lines get the line's indentation plus
 * `indent`.
 */
export const wrapText = (text: string, columns: number, indent = ''): string =>
  text
    .split('\n')
    .flatMap((line) => wrapLine(line, columns, indent))
    .join('\n');

/** The width of the terminal for prompts; unlimited if stderr is not a terminal. */
export const questionColumns = (): number => process.stderr.columns ?? Number.POSITIVE_INFINITY;

/**
 * Wraps a prompt's text between words, because inquirer would break it inside them.
 * @param indent - The number of columns that are already used on each line.
 */
export const wrapQuestion = (text: string, indent = 0): string => wrapText(text, questionColumns() - indent);

/** Matches a Quorate command up to the value of `--dir`, with no punctuation or other command in between. */
const commandOnDir =
  /\(?(?:npx quorate|npm start --|\S*\.bin\/quorate|quorate)(?: (?!quorate |npm )\S*[^\s,;:])+? --dir (?:\\'|'[^']*'|\S)+/;
/**
 * Matches another program's command that follows a colon and has an option. Its end is unknown, so the match takes the
 * rest of the line, which is left for the terminal to wrap.
 */
const otherCommand = /(?<=: )(?:env|etcdctl|openssl|systemctl|journalctl|kubectl|kubeadm|read)(?: [a-z\d-]+){0,3} -.*/;
const wordOrCommand = new RegExp(`(?<=^| )(?:${commandOnDir.source}|${otherCommand.source}|[^ ]*)`, 'g');

/**
 * Splits a line into words for wrapping. A command with `--dir` counts as one word, because if it were pasted with a
 * line break, it would act on the default DIR.
 */
const wordsOf = (line: string): readonly string[] => line.match(wordOrCommand) ?? [];

function wrapLine(line: string, columns: number, indent: string): readonly string[] {
  if (widthOf(line) <= columns) return [line];
  const [margin = ''] = /^ */.exec(line) ?? [];
  return joined(wordsOf(line.slice(margin.length)), columns - margin.length, indent).map((part) => margin + part);
}

/**
 * Joins words into lines of at most `columns`; a longer word gets its own line. `end` is appended to continued lines.
 */
function joined(words: readonly string[], columns: number, indent: string, end = ''): readonly string[] {
  const [first = '', ...rest] = words;
  const lines = [first];
  for (const word of rest) {
    const longer = `${lines.at(-1)} ${word}`;
    if (widthOf(longer + end) <= columns) lines.splice(-1, 1, longer);
    else lines.push(indent + word);
  }
  return lines;
}

/** Wraps a shell command with backslash continuations, never inside quotes. */
export function wrapCommand(line: string, columns: number, indent: string): string {
  if (line.length <= columns) return line;
  const words = line.match(/(?:'[^']*'|"[^"]*"|[^\s'"])+/g) ?? [line];
  return joined(words, columns, indent, ' \\').join(' \\\n');
}
