// Recognises arguments that read as a part of the command, such as "key" in `del key a` and "list" in `invite list`.

import { commands } from '../catalogue/catalogue.js';
import type { ParsedCommand } from '../command.js';
import { nouns, verbs } from './synonyms.js';

function singularAndPlural(word: string): readonly string[] {
  if (/(?:ss|us|ch|x)$/.test(word)) return [word, `${word}es`];
  if (/[^aeiou]y$/.test(word)) return [word, word.replace(/y$/, 'ies')];
  return word.endsWith('s') ? [word.slice(0, -1), word] : [word, `${word}s`];
}

const inBothNumbers = (words: readonly string[]): ReadonlySet<string> => new Set(words.flatMap(singularAndPlural));

/** The nouns that commands act on, in singular and plural. */
const things = inBothNumbers([...nouns.keys(), 'prefix', 'host']);

/** Further words that kubectl users type after `get`. */
const resources = ['all', 'pod', 'event', 'health', 'leader', 'alarm', 'permission', 'lease', 'invitation'];

const commandWords = inBothNumbers([...commands.flatMap(({ name }) => name.split(' ')), ...resources, 'help']);

const lastWords = commands.map(({ name }) => name.replace(/.* /, ''));

/** Subcommands that several groups have, such as `list`, and that users therefore expect after any command. */
const actions: ReadonlySet<string> = new Set([
  ...lastWords.filter((word, at) => lastWords.indexOf(word) !== at),
  ...verbs.keys(),
  'help',
]);

export const isCommandWord = (word: string): boolean => things.has(word) || commandWords.has(word) || actions.has(word);

/**
 * Returns the first argument if it looks like a subcommand. Names such as "backup" and "admin" are common, so a noun
 * counts only if more arguments follow and the command would silently accept it: `user add user ann` would add two
 * users.
 */
export function findMisreadArgument(command: ParsedCommand, args: readonly string[]): string | undefined {
  const [first, ...others] = args;
  if (first === undefined) return undefined;
  const [syntax = ''] = Object.keys(command.arguments ?? {});
  const takesSeveral = syntax.includes('...') || command.name === 'kv del';
  if (takesSeveral && others.length > 0 && things.has(first)) return first;
  return actions.has(first) && !command.name.startsWith('kv ') ? first : undefined;
}
