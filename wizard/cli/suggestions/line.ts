// Reads a command line without commander, which only understands valid ones.

import { commands } from '../catalogue/catalogue.js';
import { type CliCommand, connectionOptions, globalOptions, jsonOption, yesOption } from '../command.js';
import { formatOptions } from './synonyms.js';

export interface Line {
  /** The command and its first arguments. */
  readonly words: readonly string[];
  /** Options, and the arguments that follow them. */
  readonly rest: readonly string[];
}

/** Whether each flag takes a value. */
type Flags = ReadonlyMap<string, boolean>;

/** Extracts the flags from options in commander's syntax, such as `-y, --yes` or `--out <file>`. */
const flagsIn = (options: readonly string[]): Flags =>
  new Map(
    options.flatMap((syntax) =>
      syntax
        .split(/,? /)
        .filter(isOption)
        .map((flag) => [flag, syntax.includes('<')] as const),
    ),
  );

export const isOption = (arg: string): boolean => arg.startsWith('-') && arg !== '-';

/** `--lines=5` -> `--lines` */
export const flagOf = (arg: string): string => arg.replace(/=.*/s, '');

export const ownFlagsOf = (command: CliCommand): Flags =>
  flagsIn(command.kind === 'passed' ? [] : Object.keys(command.options ?? {}));

const globalFlags = flagsIn(Object.keys(globalOptions));

export const flagsOf = (command: CliCommand): Flags =>
  new Map([...ownFlagsOf(command), ...globalFlags, ...flagsIn([...Object.keys(yesOption), '--help', '--version'])]);

/** The options that may precede the command, as they can with etcdctl. */
const leadingFlags = flagsIn([
  ...Object.keys({ ...globalOptions, ...connectionOptions, ...jsonOption }),
  ...formatOptions.map((flag) => `${flag} <format>`),
]);

/**
 * Splits a command line into its leading words and the rest. Known options before or between the words move to `rest`.
 */
export function splitLine(args: readonly string[]): Line {
  const rest = [...args];
  const words: string[] = [];
  const moved: string[] = [];
  for (let arg = rest[0]; arg !== undefined; arg = rest[0]) {
    const takesValue = (words.length === 0 ? leadingFlags : globalFlags).get(flagOf(arg));
    if (!isOption(arg)) words.push(...rest.splice(0, 1));
    else if (takesValue === undefined) break;
    else moved.push(...rest.splice(0, takesValue && !arg.includes('=') ? 2 : 1));
  }
  return { words, rest: [...moved, ...rest] };
}

export const startsWith = (words: readonly string[], phrase: string): boolean =>
  phrase.split(' ').every((word, at) => (word === '$' ? at === words.length : word === words[at]));

export const firstWords: readonly string[] = [...new Set(commands.map(({ name }) => name.replace(/ .*/, '')))];

export const subcommandsOf = (group: string): readonly string[] =>
  commands.flatMap(({ name }) => (name.startsWith(`${group} `) ? name.slice(group.length + 1) : []));

/** Finds the command that the words name. Undefined if there is none, as for a group without a subcommand. */
export function findCommand(words: readonly string[]): CliCommand | undefined {
  const [first] = words;
  if (first === undefined) return commands.find((command) => command.kind !== 'passed' && command.isDefault);
  const typed = subcommandsOf(first).length > 0 ? words.slice(0, 2).join(' ') : first;
  return commands.find(({ name }) => name === typed && startsWith(words, name));
}

/** Whether the words name a command, or ask for the help of a group. */
export function isKnown(words: readonly string[]): boolean {
  const [first = '', second = 'help'] = words;
  return findCommand(words) !== undefined || (firstWords.includes(first) && second === 'help');
}

/** The last value of an option. */
export function optionValue({ rest }: Line, flag: string): string | undefined {
  const at = rest.findLastIndex((arg) => flagOf(arg) === flag);
  if (at < 0) return undefined;
  const value = rest[at] === flag ? rest[at + 1] : rest[at]?.slice(flag.length + 1);
  return value === undefined || isOption(value) ? undefined : value;
}
