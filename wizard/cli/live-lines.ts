// The lines at the bottom of the screen that are erased before anything else is printed. The state is global, like the
// process's terminal.

import stringWidth from 'fast-string-width';

/**
 * Cursor Up and Erase in Line (ECMA-48). Erasing to the end of the screen would be shorter, but if that is the whole
 * screen, tmux copies it to the scrollback.
 */
const eraseRowAbove = '\u001b[A\u001b[2K';

/** How long the lines stay after a prompt. Usually the next prompt replaces them sooner, so they don't flicker. */
const lingerMs = 500;

let lines: readonly string[] = [];
let lingering: NodeJS.Timeout | undefined;

/** The number of screen rows that these lines take, including those that the terminal wraps. */
export function countRows(text: readonly string[]): number {
  const columns = process.stderr.columns || Number.POSITIVE_INFINITY;
  return text.reduce((rows, line) => rows + Math.max(1, Math.ceil(stringWidth(line) / columns)), 0);
}

function stopLingering(): void {
  if (lingering === undefined) return;
  clearTimeout(lingering);
  lingering = undefined;
  process.stdin.setRawMode?.(false);
}

export function eraseLiveLines(): void {
  stopLingering();
  if (lines.length === 0) return;
  process.stderr.write(`\r${eraseRowAbove.repeat(countRows(lines))}`);
  lines = [];
}

/** Replaces the live lines. The caller must leave the cursor directly below them. */
export function showLiveLines(text: readonly string[]): void {
  eraseLiveLines();
  process.stderr.write(text.map((line) => `${line}\n`).join(''));
  lines = text;
}

/**
 * Keeps the lines for a moment after a prompt has ended. The terminal stays in raw mode meanwhile, because the echo of
 * a key such as Enter would move the cursor. Raw mode also disables Ctrl-C, so it must not last through a slow step.
 */
export function lingerLiveLines(): void {
  process.stdin.setRawMode?.(true);
  lingering = setTimeout(eraseLiveLines, lingerMs).unref();
}
