import { Command } from 'commander';
import { globalOptions } from '../../../../wizard/cli/command.js';
import { findCommand } from '../../../../wizard/cli/suggestions/line.js';

/**
 * Parses a command line with the catalogue's syntax, without running it.
 * @throws if it is not valid
 */
export function parseOnly(args: readonly string[]): void {
  const entry = findCommand(args.filter((arg) => !arg.startsWith('-')));
  if (entry === undefined || entry.kind === 'passed') throw new Error(`no command: ${args.join(' ')}`);
  const parser = new Command().exitOverride().configureOutput({ writeErr: () => {} });
  for (const name of Object.keys(entry.arguments ?? {})) parser.argument(name);
  for (const flags of Object.keys({ ...globalOptions, '-y, --yes': '', ...entry.options })) parser.option(flags);
  parser.parse(args.slice(entry.name.split(' ').length), { from: 'user' });
}
