import { findSpelling } from '../../../../../wizard/ui/cli/catalogue/aliases.ts';
import { addGlobalOptions, addSyntax, LenientParser } from '../../../../../wizard/ui/cli/syntax.ts';

/**
 * Parses a command line with the catalogue's syntax, without running it.
 * @returns the values of its options
 * @throws if it is not valid
 */
export function parseOnly(args: readonly string[]): Readonly<Record<string, unknown>> {
  const { command, words = [] } = findSpelling(args.filter((arg) => !arg.startsWith('-'))) ?? {};
  if (command === undefined || command.kind === 'passed') throw new Error(`no command: ${args.join(' ')}`);
  const parser = addSyntax(addGlobalOptions(new LenientParser()), command);
  const [error] = parser.parse(args.slice(words.length), { from: 'user' }).errors;
  if (error !== undefined) throw new Error(error.what);
  return parser.opts();
}
