import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';

const waitMs = 30_000;

/** A real terminal with a command in it. */
export interface Pane {
  /** What stands on the screen once it matches. */
  shows(pattern: RegExp, timeoutMs?: number): Promise<string>;
  /** The scrollback and the screen. */
  history(): string;
  /** The screen as it is, with the escapes that colour it. */
  colored(): string;
  type(text: string): void;
  /** tmux's names: Enter, C-c, C-u, Down. */
  press(...keys: readonly string[]): void;
}

/** Starts a command in a terminal of its own; the screen says `ended with N` when it has. */
export function openPane(t: ExecutionContext, command: string, { columns = 160, rows = 60 } = {}): Pane {
  const socket = `quorate-test-${randomUUID()}`;
  const tmux = (...args: readonly string[]): string =>
    execFileSync('tmux', ['-L', socket, '-f', '/dev/null', ...args], { encoding: 'utf8' });
  tmux('new-session', '-d', '-x', String(columns), '-y', String(rows), `${command}; echo "ended with $?"; sleep 600`);
  t.teardown(() => tmux('kill-server'));
  return {
    async shows(pattern, timeoutMs = waitMs) {
      const deadline = Date.now() + timeoutMs;
      for (let pauseMs = 20; ; pauseMs = Math.min(1.3 * pauseMs, timeoutMs / 150, 1000)) {
        const screen = tmux('capture-pane', '-p', '-J');
        if (pattern.test(screen)) return screen;
        if (Date.now() > deadline) throw new Error(`the screen does not show ${pattern}:\n${screen}`);
        await delay(pauseMs);
      }
    },
    history: () => tmux('capture-pane', '-p', '-J', '-S', '-'),
    colored: () => tmux('capture-pane', '-p', '-e'),
    type: (text) => tmux('send-keys', '-l', '--', text),
    press: (...keys) => tmux('send-keys', ...keys),
  };
}

/** Types over what stands there. */
export function answer(pane: Pane, text: string): void {
  pane.press('C-u');
  pane.type(text);
  pane.press('Enter');
}

const maxLines = 40;
const selectedLine = /❯ (.*)/;

/** Moves down to the choice that begins so, and takes it. */
export async function select(pane: Pane, label: string): Promise<void> {
  const selected = async (): Promise<string> => selectedLine.exec(await pane.shows(selectedLine))?.[1] ?? '';
  for (let at = 0, line = await selected(); !line.startsWith(label); at += 1, line = await selected()) {
    if (at > maxLines) throw new Error(`${label} is not in the menu:\n${await pane.shows(/^/)}`);
    pane.press('Down');
    await pane.shows(new RegExp(`❯ (?!${RegExp.escape(line.trimEnd())} *\n)`));
  }
  pane.press('Enter');
}

/** Waits for the open menu with this question, and takes a choice. */
export async function choose(pane: Pane, question: string, label: string, timeoutMs?: number): Promise<string> {
  const screen = await pane.shows(new RegExp(`^\\? ${question}[^✔]*⏎ select\\s*$`, 'm'), timeoutMs);
  await select(pane, label);
  return screen;
}

/** Answers a question with `y` or `n`, and returns the screen that asked it. */
export async function reply(pane: Pane, question: string, letter: 'y' | 'n', timeoutMs?: number): Promise<string> {
  const screen = await pane.shows(new RegExp(`^\\? ${question}.*\\(y/n\\)\\s*$`, 'im'), timeoutMs);
  answer(pane, letter);
  return screen;
}

/** Selects an answer under "Change something", by the label in each menu on the way. */
export async function chooseToChange(pane: Pane, row: string, answer: string, ofUsers?: string): Promise<void> {
  await choose(pane, '\\w+ it now', 'Change something');
  await choose(pane, 'What do you want to change', row);
  await choose(pane, 'Which of these', answer);
  if (ofUsers !== undefined) await choose(pane, 'What about them', ofUsers);
}
