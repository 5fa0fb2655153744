// Questions whose answer is a list, such as several names.

import type { Finding } from '../../../util/errors/finding.ts';
import { escapeInvisible } from '../../../util/format.ts';
import { type Answers, createTextQuestion, type TextQuestion, textAnswer } from './question.ts';

const maxListLength = 16_384;

/** Splits a list at spaces and commas. An item in quotes may contain both. */
export const splitList = (text: string): readonly string[] =>
  [...text.matchAll(/"([^"]*)"|'([^']*)'|[^\s,]+/g)].map(([bare, double, single]) => double ?? single ?? bare);

export const listAnswer = (answers: Answers, id: string): readonly string[] => splitList(textAnswer(answers, id));

const maxItemLength = 24;

const shorten = (item: string): string =>
  escapeInvisible(item.length > maxItemLength ? `${item.slice(0, maxItemLength)}…` : item);

/** Shows an item between its neighbours, as in `… bob [c/d] eve`. */
function markItem(items: readonly string[], at: number): string {
  const before = [...(at > 1 ? ['…'] : []), ...items.slice(Math.max(0, at - 1), at)];
  const after = [...items.slice(at + 1, at + 2), ...(at + 2 < items.length ? ['…'] : [])];
  return [...before.map(shorten), `[${shorten(items[at] ?? '')}]`, ...after.map(shorten)].join(' ');
}

/** Returns the finding for the first wrong item, which is marked if the list has several. An empty list is wrong. */
export function checkList(
  items: readonly string[],
  checkItem: (item: string, at: number) => Finding | undefined,
): Finding | undefined {
  if (items.length === 0) return { what: 'type at least one' };
  for (const [at, item] of items.entries()) {
    const finding = checkItem(item, at);
    if (finding === undefined) continue;
    return items.length === 1 ? finding : { ...finding, what: `${markItem(items, at)}: ${finding.what}` };
  }
  return undefined;
}

export const createListQuestion = (
  id: string,
  message: string,
  proposal: string,
  findingOf: (text: string) => Finding | undefined,
): TextQuestion => ({
  ...createTextQuestion(id, message, proposal, (text) =>
    text.length > maxListLength ? { what: `an answer has at most ${maxListLength} characters` } : findingOf(text),
  ),
  isList: true,
});
