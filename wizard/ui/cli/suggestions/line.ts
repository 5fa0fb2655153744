// Approximate readings of a command line that commander rejects.

import { findSpelling } from '../catalogue/aliases.ts';
import { commands } from '../catalogue/catalogue.ts';
import { type CliCommand, globalOptions } from '../command.ts';
import { flagOf, isOption } from '../syntax.ts';

const optionsOf = (command: CliCommand): string[] =>
  Object.keys((command.kind === 'passed' ? {} : command.options) ?? {});

/** The options that take no value in some command. Any other option is assumed to take one. */
const switches: ReadonlySet<string> = new Set(
  [...commands.flatMap(optionsOf), ...Object.keys(globalOptions), '-h, --help']
    .filter((syntax) => !syntax.includes('<'))
    .flatMap((syntax) => syntax.split(/,? /)),
);

/** Whether the argument at this position is probably the value of the option before it. */
export function isValueAt(args: readonly string[], at: number): boolean {
  const before = args[at - 1] ?? '';
  return !isOption(args[at] ?? '--') && isOption(before) && !/=|^--$|^-[ow]json$/.test(before) && !switches.has(before);
}

/** The positions of the command's words and arguments. */
export const wordPositions = (args: readonly string[]): readonly number[] =>
  args.flatMap((arg, at) => (isOption(arg) || isValueAt(args, at) ? [] : at));

export const wordsOf = (args: readonly string[]): readonly string[] => wordPositions(args).map((at) => args[at] ?? '');

/** The last value of an option. */
export function optionValue(args: readonly string[], flag: string): string | undefined {
  const at = args.findLastIndex((arg) => flagOf(arg) === flag);
  if (at < 0) return undefined;
  const value = args[at] === flag ? args[at + 1] : args[at]?.slice(flag.length + 1);
  return value === undefined || isOption(value) ? undefined : value;
}

export const hasOption = (command: CliCommand, flag: string): boolean =>
  optionsOf(command).some((syntax) => syntax.split(/,? /).includes(flag));

/**
 * Finds a value that commander would accept with another meaning: `user add ann --password secret` adds a second user,
 * named after the password, and `deploy --version 3.6.1` only prints Quorate's version.
 */
export function findStrayValue(all: readonly string[]): { readonly what: string; readonly hint: string } | undefined {
  const args = all.includes('--') ? all.slice(0, all.indexOf('--')) : all;
  const before = wordsOf(args.slice(0, Math.max(args.indexOf('--password'), 0)));
  if (before.length > 2 && findSpelling(before)?.command.name === 'user add' && optionValue(args, '--password'))
    return {
      what: '--password takes no value',
      hint: 'omit the value: the password is generated into the client kit; to choose one, use --password-stdin',
    };
  if (!/^v?\d/.test(optionValue(args, '--version') ?? '')) return undefined;
  return {
    what: '--version takes no value',
    hint: 'init, apply and deploy choose the version of etcd with --etcd VERSION',
  };
}
