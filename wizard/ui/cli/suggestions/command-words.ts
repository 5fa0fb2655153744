// Recognises arguments that read as a part of the command, such as "list" in `invite list`.

import { subcommandAliases } from '../catalogue/aliases.ts';
import { commands } from '../catalogue/catalogue.ts';
import type { ParsedCommand } from '../command.ts';

/** The nouns that commands act on. */
const things = /^(?:user|role|member|node|cert|certificate|device|snapshot|backup|kv|key|prefix|host|cluster)(?:e?s)?$/;

const lastWords = commands.map(({ name }) => name.replace(/.* /, ''));

/** Subcommands that several groups have, such as `list`, and that users therefore expect after any command. */
const actions: ReadonlySet<string> = new Set([
  ...lastWords.filter((word, at) => lastWords.indexOf(word) !== at),
  ...[...subcommandAliases.values()].flat(),
  'help',
]);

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
  if (takesSeveral && others.length > 0 && things.test(first)) return first;
  return actions.has(first) && !command.name.startsWith('kv ') ? first : undefined;
}
