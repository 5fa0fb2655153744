import { styleText } from 'node:util';
import type { Ora } from 'ora';
import { escapeInvisible, escapeInvisibleKeepColors } from '../../util/format.ts';
import { relativeToCwd } from '../../util/paths.ts';
import {
  type Fact,
  layOutChecklist,
  layOutFacts,
  layOutHeading,
  layOutMessage,
  layOutNextSteps,
  layOutOutcome,
  layOutSnippet,
  type NextStep,
  type Outcome,
  type Page,
  type Style,
  shortenTimes,
  unlimitedColumns,
} from './layout.ts';
import { eraseLiveLines } from './live-lines.ts';
import { isPrompting, watchPrompts } from './prompting.ts';
import { wrapText } from './wrap.ts';

// Results go to stdout, messages to stderr. A pipe gets the same messages as a terminal, without colour or wrapping.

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
  /** Whether to avoid redrawing the screen, for screen readers. */
  readonly plain: boolean;
  /** Rewrites `quorate` commands in a text to match how it was invoked, such as `npx quorate`. */
  readonly typed?: (text: string) => string;
}

/** Any non-empty value disables redrawing the screen, like `--plain`. */
export const plainModeVariable = 'QUORATE_PLAIN';

/** The interval between progress lines when they can't be updated in place. */
const plainProgressMs = 5_000;

/** Returns the stream's width, or 80 for a terminal that reports none or 0. */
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
  /** Set by `--verbose`. */
  verbose = false;
  readonly #options: TerminalOptions;
  readonly #colors: boolean;
  /** The current progress message, if any. */
  #working: string | undefined;
  #spinner: Ora | undefined;
  readonly #nextSteps: NextStep[] = [];
  /**
   * The messages that are held back until the command's summary is printed. Undefined while messages print immediately.
   */
  #held: string[] | undefined;
  /** What `capture` has collected so far. Undefined while messages are printed. */
  #captured: string | undefined;
  readonly #saidOnce = new Set<string>();
  readonly #pathNames = new Map<string, string>();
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

  /** Whether all output goes to a terminal, so that no program reads it. */
  get isOnScreen(): boolean {
    return this.stdoutIsTerminal && this.#options.stderr.isTTY === true;
  }

  /** Whether reports on stdout omit details. That is the case only at a terminal without `--verbose`. */
  get isBrief(): boolean {
    return this.isOnScreen && !this.verbose;
  }

  get #page(): Page {
    const { stderr } = this.#options;
    const columns = stderr.isTTY === true ? columnsOf(stderr) : unlimitedColumns;
    return { columns, paint: (style, text) => this.paint(style, text) };
  }

  /** The width of stdout, in columns. */
  get columns(): number {
    return columnsOf(this.#options.stdout);
  }

  result(text: string): void {
    this.bytes(`${this.#harmless(text)}\n`);
  }

  /** Prints a result in prose: wrapped on a terminal, otherwise on one line. */
  finding(text: string): void {
    this.result(this.stdoutIsTerminal ? wrapText(shortenTimes(text), this.columns, '      ') : text);
  }

  /** Writes raw output, without adding a newline. */
  bytes(content: string | Uint8Array): void {
    this.endProgress();
    eraseLiveLines();
    this.#options.stdout.write(content);
  }

  /**
   * Prints rows in aligned columns. The last column is not padded.
   * @param optional - The headings of columns to omit if the terminal is too narrow for the table.
   * @returns Whether all columns were printed.
   */
  table(rows: readonly (readonly (string | TableCell)[])[], optional: readonly string[] = []): boolean {
    const all = rows.map((row) =>
      row.map(
        (cell): TableCell => (typeof cell === 'string' ? { text: this.isBrief ? shortenTimes(cell) : cell } : cell),
      ),
    );
    const fits = !this.stdoutIsTerminal || this.verbose || tableWidth(all) <= this.columns;
    const cells = fits ? all : withoutColumns(all, optional);
    const widths = columnWidths(cells);
    for (const row of cells) {
      const padded = row.map(({ text, style }, column) => {
        const wide = text.padEnd(column === row.length - 1 ? 0 : (widths[column] ?? 0));
        return style === undefined ? wide : this.paint(style, wide);
      });
      this.result(padded.join(columnGap).trimEnd());
    }
    return fits || optional.length === 0;
  }

  /** Prints a message to stderr, wrapped between words. Like `progress`, it can be passed as a callback. */
  readonly say = (text: string): void => {
    if (this.#held === undefined || isPrompting()) this.sayNow(text);
    else this.#held.push(text);
  };

  /** Like `say`, but prints immediately even while messages are held. */
  sayNow(text: string): void {
    this.#write(layOutMessage(this.typed(text), this.#page));
  }

  /**
   * Holds back further messages for `conclude`, which prints them below the headline. A prompt, an error or the end of
   * the command prints them earlier, so that none is lost. `--verbose` holds nothing back, so that its log shows how
   * far a killed command got.
   */
  holdMessages(): void {
    if (this.verbose) return;
    this.#held ??= [];
    watchPrompts(this.#onPrompt);
  }

  releaseMessages(): void {
    this.#printHeld();
    this.#held = undefined;
  }

  #printHeld(): void {
    for (const text of this.#held?.splice(0) ?? []) this.sayNow(text);
  }

  readonly #onPrompt = (): void => {
    if (!isPrompting()) return void this.#spin();
    this.#spinner?.stop();
    this.#printHeld();
  };

  /** Prints a command's summary, with the messages that were held. */
  conclude({ headline, isDone = true, notes = [], ...others }: Outcome): void {
    const messages = [...notes, ...(this.#held ?? [])].map((text) => this.typed(text));
    this.#held = undefined;
    const outcome = { ...others, headline: this.typed(isDone ? this.#checked(headline) : headline), notes: messages };
    this.#write(layOutOutcome(outcome, this.#page));
  }

  #checked(text: string): string {
    return this.isOnScreen && !this.plain ? `${this.paint('green', '✔')} ${text}` : text;
  }

  /** Reports a success, with a check mark unless the message is held and will appear below a headline. */
  done(text: string): void {
    this.say(this.#held === undefined ? this.#checked(text) : text);
  }

  /** A message that is only shown with `--verbose`. */
  readonly detail = (text: string): void => {
    if (this.verbose) this.say(text);
  };

  /** Prints a result only if output is redirected. At a terminal, the messages already contain it. */
  resultForScripts(text: string): void {
    if (!this.isOnScreen) this.result(text);
  }

  /** Prints facts that are a command's result, to stdout. */
  resultFacts(facts: readonly Fact[]): void {
    const columns = this.stdoutIsTerminal ? this.columns : unlimitedColumns;
    this.result(layOutFacts(facts, { ...this.#page, columns }));
  }

  facts(facts: readonly Fact[]): void {
    this.#write(`\n${layOutFacts(facts, this.#page)}\n`);
  }

  heading(title: string): void {
    this.#write(layOutHeading(title, this.#page));
  }

  /**
   * Prints text for the user to copy to stdout: commands, settings or a link.
   * @param title - Omitted if stdout is redirected, because nothing would appear below it.
   */
  snippet(lines: readonly string[], title?: string): void {
    if (title !== undefined && this.isOnScreen) this.heading(title);
    this.result(this.isOnScreen ? layOutSnippet(lines, this.#page) : lines.join('\n'));
  }

  /** Prints commands to stderr, one per line. They are never wrapped. */
  sayCommands(text: string): void {
    this.#write(this.isOnScreen ? layOutSnippet(this.typed(text).split('\n'), this.#page) : this.typed(text));
  }

  /** Prints a list of instructions in full, unlike `next`, which may omit some. An indented item is a command. */
  checklist(title: string, items: readonly string[]): void {
    const typed = items.map((item) => this.typed(item));
    this.#write(layOutChecklist(title, typed, this.#page));
  }

  /** Suggests a step. These are shown together when the command ends, after any warnings. */
  next(why: string, ...commands: readonly string[]): void {
    this.#nextSteps.push({ why: this.typed(why), commands: commands.map((command) => this.typed(command)) });
  }

  showNextSteps(): void {
    const steps = this.#nextSteps.splice(0);
    if (steps.length > 0) this.#write(layOutNextSteps(steps, this.#page, this.verbose));
  }

  /** Returns the messages of `print` as they would appear, instead of printing them. */
  capture(print: () => void): string {
    this.#captured = '';
    try {
      print();
      return this.#captured;
    } finally {
      this.#captured = undefined;
    }
  }

  #write(text: string): void {
    this.endProgress();
    const line = `${this.#harmless(text)}\n`;
    if (this.#captured !== undefined) {
      this.#captured += line;
      return;
    }
    eraseLiveLines();
    this.#options.stderr.write(line);
  }

  warn(text: string): void {
    this.say(`${this.paint('yellow', 'warning:')} ${text}`);
  }

  warnOnce(text: string): void {
    this.sayOnce(`${this.paint('yellow', 'warning:')} ${text}`);
  }

  fail(text: string): void {
    this.say(`${this.paint('red', 'error:')} ${text}`);
  }

  hint(text: string): void {
    this.say(`${this.paint('cyan', 'hint:')} ${text}`);
  }

  /** Rewrites `quorate` commands in a text to match how it was invoked. `say` already does this. */
  typed(text: string): string {
    return this.#options.typed?.(text) ?? text;
  }

  /** Formats a path on this machine for a message, relative to the working directory where possible. */
  path(absolute: string): string {
    return relativeToCwd(absolute);
  }

  /** Replaces a temporary path in all further messages, because it is gone when they are read. */
  showPathAs(path: string, name: string): void {
    this.#pathNames.set(path, name).set(this.path(path), name);
  }

  /** Formats a path for stdout. It stays absolute if output is redirected, for scripts. */
  resultPath(absolute: string): string {
    return this.isOnScreen ? this.path(absolute) : absolute;
  }

  /** Prints a message only the first time that it occurs. */
  sayOnce(text: string): void {
    if (this.#saidOnce.has(text)) return;
    this.#saidOnce.add(text);
    this.say(text);
  }

  /** Escapes control characters, because the text may contain untrusted names and messages. */
  #harmless(text: string): string {
    const named = [...this.#pathNames].reduce((all, [path, name]) => all.replaceAll(path, () => name), text);
    return this.#colors ? escapeInvisibleKeepColors(named) : escapeInvisible(named);
  }

  paint(style: Style, text: string): string {
    return this.#colors ? styleText(style, text, { validateStream: false }) : text;
  }

  /** Shows progress on one line that is updated in place, or else prints a line every few seconds. A pipe gets none. */
  readonly progress = (text: string): void => {
    const { plain, stderr } = this.#options;
    if (stderr.isTTY !== true) return;
    eraseLiveLines();
    // With a width of 0, the spinner would erase an infinite number of lines.
    if (!this.#colors || plain || !stderr.columns) {
      this.#sayProgress(text);
      return;
    }
    this.#working = escapeInvisible(text);
    watchPrompts(this.#onPrompt);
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
