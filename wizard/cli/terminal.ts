import { styleText } from 'node:util';
import type { Ora } from 'ora';
import { escapeInvisible, escapeInvisibleInJson, escapeInvisibleKeepColors } from '../shown.js';
import { wrapAdvice, wrapText } from './wrap.js';

// Results go to stdout, what is said to a person to stderr.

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
  /** Nothing on the screen is written over. */
  readonly plain: boolean;
  /** Rewrites the commands of quorate in a text as they can be typed here. */
  readonly typed?: (text: string) => string;
}

/** Set to anything: nothing on the screen is written over. `--plain` does the same. */
export const plainModeVariable = 'QUORATE_PLAIN';

/** So often a line of progress is said where it can't change in place. */
const plainProgressMs = 5_000;

/** Some terminals do not say it, or say 0. */
const columnsOf = ({ columns }: NodeJS.WriteStream): number => columns || 80;

/** Where a command talks to. */
export class Terminal {
  readonly #options: TerminalOptions;
  readonly #colors: boolean;
  /** What is being done, while it is. */
  #working: string | undefined;
  #spinner: Ora | undefined;
  readonly #saidOnce = new Set<string>();
  /** When progress was said last, or its work began. */
  #saidAt: number | undefined;

  constructor(options: TerminalOptions) {
    this.#options = options;
    this.#colors = options.colors && options.stdout.isTTY === true;
  }

  /** Whether there is a person to answer questions. */
  get interactive(): boolean {
    return this.#options.stdin.isTTY === true && this.#options.stderr.isTTY === true;
  }

  get plain(): boolean {
    return this.#options.plain;
  }

  /** Whether a person, and no file or program, sees what goes to stdout. */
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

  /** A result in sentences. A terminal gets it wrapped; programs get one line. */
  finding(text: string): void {
    this.result(this.stdoutIsTerminal ? wrapText(text, this.columns, '      ') : text);
  }

  /** A result that is no text, or that brings its own line ends. */
  bytes(content: string | Uint8Array): void {
    this.endProgress();
    this.#options.stdout.write(content);
  }

  json(value: unknown): void {
    this.bytes(`${escapeInvisibleInJson(JSON.stringify(value, undefined, 2))}\n`);
  }

  /** Rows in aligned columns; the last one is not padded. */
  table(rows: readonly (readonly (string | TableCell)[])[]): void {
    const cells = rows.map((row) => row.map((cell): TableCell => (typeof cell === 'string' ? { text: cell } : cell)));
    const widths = cells[0]?.map((_, column) => Math.max(...cells.map((row) => row[column]?.text.length ?? 0))) ?? [];
    for (const row of cells) {
      const padded = row.map(({ text, style }, column) => {
        const wide = text.padEnd(column === row.length - 1 ? 0 : (widths[column] ?? 0));
        return style === undefined ? wide : this.paint(style, wide);
      });
      this.result(padded.join('  ').trimEnd());
    }
  }

  /** To a person: a terminal would break long lines within words. Like `progress`, it can be handed on as a function. */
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

  /** The text with its commands of quorate as they can be typed here. Done already in what is said. */
  typed(text: string): string {
    return this.#options.typed?.(text) ?? text;
  }

  /** What a run would say again and again is said the first time. */
  sayOnce(text: string): void {
    if (this.#saidOnce.has(text)) return;
    this.#saidOnce.add(text);
    this.say(text);
  }

  /** What others have named or said stands in it: no terminal obeys it. */
  #harmless(text: string): string {
    return this.#colors ? escapeInvisibleKeepColors(text) : escapeInvisible(text);
  }

  paint(style: Style, text: string): string {
    return this.#colors ? styleText(style, text, { validateStream: false }) : text;
  }

  /** One line that changes in place; where none can, one every few seconds of a long work. */
  readonly progress = (text: string): void => {
    if (!this.#colors || this.#options.plain || this.#options.stderr.isTTY !== true) {
      this.#sayProgress(text);
      return;
    }
    this.#working = escapeInvisible(text);
    void this.#spin();
  };

  endProgress(): void {
    this.#working = undefined;
    this.#spinner?.stop();
    this.#saidAt = undefined;
  }

  /** Loaded only where something takes a while. */
  async #spin(): Promise<void> {
    const { default: ora } = await import('ora');
    if (this.#working === undefined) return;
    const { stderr } = this.#options;
    const text = this.#working.slice(0, Math.max(20, stderr.columns - 3));
    // Ctrl-C is the program's: keys and cursor are left alone.
    this.#spinner ??= ora({ stream: stderr, isEnabled: true, discardStdin: false, hideCursor: false });
    if (this.#spinner.isSpinning) this.#spinner.text = text;
    else this.#spinner.start(text);
  }

  #sayProgress(text: string): void {
    const now = performance.now();
    this.#saidAt ??= now;
    if (now - this.#saidAt < plainProgressMs) return;
    this.#saidAt = now;
    this.#options.stderr.write(`${escapeInvisible(text)}\n`);
  }
}
