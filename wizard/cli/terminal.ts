import { styleText } from 'node:util';
import type { Ora } from 'ora';
import { escapeInvisible, escapeInvisibleInJson, escapeInvisibleKeepColors } from '../shown.js';
import { isPrompting, watchPrompts } from './prompting.js';
import { wrapAdvice, wrapText } from './wrap.js';

// Results go to stdout, messages to stderr.

export type Style = Parameters<typeof styleText>[0];

/** A table cell with its colour. */
export interface TableCell {
  readonly text: string;
  readonly style?: Style;
}

interface TerminalOptions {
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
  readonly stdin: NodeJS.ReadStream;
  /** Whether colours are wanted. They also need a terminal. */
  readonly colors: boolean;
  /** Never redraw the screen. */
  readonly plain: boolean;
  /** Rewrites `quorate` commands in a text to match how it was invoked, such as `npx quorate`. */
  readonly typed?: (text: string) => string;
}

/** Any non-empty value disables redrawing the screen, like `--plain`. */
export const plainModeVariable = 'QUORATE_PLAIN';

/** The interval between progress lines when they can't be updated in place. */
const plainProgressMs = 5_000;

/** Some terminals report no width, or 0. */
const columnsOf = ({ columns }: NodeJS.WriteStream): number => columns || 80;

type Cells = readonly (readonly TableCell[])[];

const columnGap = '  ';

const columnWidths = (rows: Cells): number[] =>
  rows[0]?.map((_, column) => Math.max(...rows.map((row) => row[column]?.text.length ?? 0))) ?? [];

const tableWidth = (rows: Cells): number =>
  columnWidths(rows)
    .map((width) => 'x'.repeat(width))
    .join(columnGap)
    .trimEnd().length;

const withoutColumns = (rows: Cells, headings: readonly string[]): Cells =>
  rows.map((row) => row.filter((_, column) => !headings.includes(rows[0]?.[column]?.text ?? '')));

/** A command's output streams. */
export class Terminal {
  readonly #options: TerminalOptions;
  readonly #colors: boolean;
  /** The current progress message, if any. */
  #working: string | undefined;
  #spinner: Ora | undefined;
  readonly #saidOnce = new Set<string>();
  /** When progress was last printed, or the operation began. */
  #saidAt: number | undefined;

  constructor(options: TerminalOptions) {
    this.#options = options;
    this.#colors = options.colors && options.stdout.isTTY === true;
  }

  /** Whether a user is present to answer prompts. */
  get interactive(): boolean {
    return this.#options.stdin.isTTY === true && this.#options.stderr.isTTY === true;
  }

  get plain(): boolean {
    return this.#options.plain;
  }

  /** Whether stdout is a terminal rather than a file or a pipe. */
  get stdoutIsTerminal(): boolean {
    return this.#options.stdout.isTTY === true;
  }

  /** How wide a page on stdout may be. */
  get columns(): number {
    return columnsOf(this.#options.stdout);
  }

  result(text: string): void {
    this.endProgress();
    this.#options.stdout.write(`${this.#harmless(text)}\n`);
  }

  /** Prints a result in prose: wrapped on a terminal, otherwise on one line. */
  finding(text: string): void {
    this.result(this.stdoutIsTerminal ? wrapText(text, this.columns, '      ') : text);
  }

  /** Writes raw output, without adding a newline. */
  bytes(content: string | Uint8Array): void {
    this.endProgress();
    this.#options.stdout.write(content);
  }

  json(value: unknown): void {
    this.bytes(`${escapeInvisibleInJson(JSON.stringify(value, undefined, 2))}\n`);
  }

  /**
   * Rows in aligned columns; the last one is not padded.
   *
   * @param optional headings of the columns to omit on a terminal that is too narrow for the table
   */
  table(rows: readonly (readonly (string | TableCell)[])[], optional: readonly string[] = []): void {
    const all = rows.map((row) => row.map((cell): TableCell => (typeof cell === 'string' ? { text: cell } : cell)));
    const fits = !this.stdoutIsTerminal || tableWidth(all) <= this.columns;
    const cells = fits ? all : withoutColumns(all, optional);
    const widths = columnWidths(cells);
    for (const row of cells) {
      const padded = row.map(({ text, style }, column) => {
        const wide = text.padEnd(column === row.length - 1 ? 0 : (widths[column] ?? 0));
        return style === undefined ? wide : this.paint(style, wide);
      });
      this.result(padded.join(columnGap).trimEnd());
    }
  }

  /** Prints a message to stderr, wrapped between words. Like `progress`, it can be passed as a callback. */
  readonly say = (text: string): void => {
    this.endProgress();
    const { stderr } = this.#options;
    const harmless = this.#harmless(this.typed(text));
    stderr.write(`${stderr.isTTY === true ? wrapAdvice(harmless, columnsOf(stderr)) : harmless}\n`);
  };

  warn(text: string): void {
    this.say(`${this.paint('yellow', 'warning:')} ${text}`);
  }

  hint(text: string): void {
    this.say(`${this.paint('cyan', 'hint:')} ${text}`);
  }

  /** Rewrites `quorate` commands in a text to match how it was invoked. `say` already does this. */
  typed(text: string): string {
    return this.#options.typed?.(text) ?? text;
  }

  /** Prints a message only the first time that it occurs. */
  sayOnce(text: string): void {
    if (this.#saidOnce.has(text)) return;
    this.#saidOnce.add(text);
    this.say(text);
  }

  /** Escapes control characters, because the text may contain untrusted names and messages. */
  #harmless(text: string): string {
    return this.#colors ? escapeInvisibleKeepColors(text) : escapeInvisible(text);
  }

  paint(style: Style, text: string): string {
    return this.#colors ? styleText(style, text, { validateStream: false }) : text;
  }

  /** Shows progress on one line that is updated in place, or else prints a line every few seconds. */
  readonly progress = (text: string): void => {
    const { plain, stderr } = this.#options;
    // With a width of 0, the spinner would erase an infinite number of lines.
    if (!this.#colors || plain || stderr.isTTY !== true || !stderr.columns) {
      this.#sayProgress(text);
      return;
    }
    this.#working = escapeInvisible(text);
    watchPrompts(() => (isPrompting() ? this.#spinner?.stop() : void this.#spin()));
    void this.#spin();
  };

  endProgress(): void {
    this.#working = undefined;
    this.#spinner?.stop();
    this.#saidAt = undefined;
  }

  /** Starts the spinner, whose library is loaded only for slow operations. */
  async #spin(): Promise<void> {
    const { default: ora } = await import('ora');
    if (this.#working === undefined || isPrompting()) return;
    const { stderr } = this.#options;
    const text = this.#working.slice(0, Math.max(20, stderr.columns - 3));
    // Leave stdin and the cursor alone, because the CLI handles Ctrl-C itself.
    this.#spinner ??= ora({ stream: stderr, isEnabled: true, discardStdin: false, hideCursor: false });
    if (this.#spinner.isSpinning) this.#spinner.text = text;
    else this.#spinner.start(text);
  }

  #sayProgress(text: string): void {
    const now = performance.now();
    this.#saidAt ??= now;
    if (now - this.#saidAt < plainProgressMs || isPrompting()) return;
    this.#saidAt = now;
    this.#options.stderr.write(`${escapeInvisible(text)}\n`);
  }
}
