// Menus whose entries do something, such as running a task or opening another menu.

import { type Answer, backAnswer, type Choice, type Prompter, type Question, withDefaultAnswer } from './question.ts';

export interface Entry extends Pick<Choice, 'label' | 'description' | 'detail'> {
  /** Resolves to `backAnswer` if the user went back before anything happened. */
  run(): Promise<unknown>;
}

export interface Menu {
  readonly id: string;
  readonly message: string;
  readonly entries: readonly Entry[];
  /** Whether a last line goes back, as Esc does. */
  readonly offersBack?: boolean;
}

const backChoice: Choice = { value: 'back', label: 'Go back', description: 'nothing is changed' };

/**
 * Shows a menu, and runs the selected entry. If the user goes back from that entry, the menu is shown again.
 * @returns The entry's result, or `backAnswer` if the user goes back from the menu.
 */
export async function runEntry(prompter: Prompter, menu: Menu, mayGoBack = true): Promise<unknown> {
  const { id, message, entries, offersBack = false } = menu;
  const choices = entries.map(({ run, ...shown }, at): Choice => ({ ...shown, value: String(at) }));
  if (offersBack) choices.push(backChoice);
  const question: Question = { kind: 'choice', id, message, choices, default: '0' };
  for (let selected: Answer | undefined; ;) {
    const answer = await prompter.ask(withDefaultAnswer(question, selected), mayGoBack);
    if (answer === backAnswer || answer === backChoice.value) return backAnswer;
    selected = answer;
    const result = await entries[Number(answer)]?.run();
    if (result !== backAnswer) return result;
  }
}

export const maxEntries = 8;

/** Shows a menu of any length, at most `maxEntries` at a time, and a line to go back. The last entry opens the next page. */
export function runPagedEntry(prompter: Prompter, menu: Menu): Promise<unknown> {
  const { entries } = menu;
  const page = { ...menu, offersBack: true };
  if (entries.length <= maxEntries) return runEntry(prompter, page);
  const others = entries.slice(maxEntries - 1);
  const more: Entry = {
    label: 'more…',
    description: `${others.length} more`,
    run: () => runPagedEntry(prompter, { ...menu, entries: others }),
  };
  return runEntry(prompter, { ...page, entries: [...entries.slice(0, maxEntries - 1), more] });
}
