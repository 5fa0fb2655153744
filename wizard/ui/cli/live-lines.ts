// The lines at the bottom of the screen that are erased before anything else is printed. The state is global, like the
// process's terminal.

/**
 * Cursor Up and Erase in Line (ECMA-48). Erasing to the end of the screen would be shorter, but if that is the whole
 * screen, tmux copies it to the scrollback.
 */
const eraseRowAbove = '\u001b[A\u001b[2K';

/** How long the lines stay after a prompt. Usually the next prompt replaces them sooner, so they don't flicker. */
const lingerMs = 500;

let countLiveRows: (() => number) | undefined;
let lingering: NodeJS.Timeout | undefined;

function stopLingering(): void {
  if (lingering === undefined) return;
  clearTimeout(lingering);
  lingering = undefined;
  process.stdin.setRawMode?.(false);
}

export function eraseLiveLines(): void {
  stopLingering();
  const rows = countLiveRows?.() ?? 0;
  if (rows > 0) process.stderr.write(`\r${eraseRowAbove.repeat(rows)}`);
  countLiveRows = undefined;
}

/**
 * Replaces the live lines. The caller must leave the cursor directly below them.
 * @param countRows - Called when they are erased, because the terminal may have been resized by then.
 */
export function showLiveLines(text: readonly string[], countRows: (text: readonly string[]) => number): void {
  eraseLiveLines();
  process.stderr.write(text.map((line) => `${line}\n`).join(''));
  countLiveRows = () => countRows(text);
}

/**
 * Keeps the lines for a moment after a prompt has ended. The terminal stays in raw mode meanwhile, because the echo of
 * a key such as Enter would move the cursor. Raw mode also disables Ctrl-C, so it must not last through a slow step.
 */
export function lingerLiveLines(): void {
  process.stdin.setRawMode?.(true);
  lingering = setTimeout(eraseLiveLines, lingerMs).unref();
}
