import { type Command, Help, type HelpConfiguration } from 'commander';
import { helpSections } from './commands/catalogue.js';
import type { CliCommand } from './commands/command.js';
import { wrapCommand, wrapText } from './wrap.js';

// Formats --help: lines fit the terminal and wrap between words.

const descriptionColumnsMin = 40;

/** Formats a term and its description. The description goes on separate lines if the terms leave too little room. */
function formatItem(term: string, termWidth: number, description: string, { helpWidth = 80 }: Help): string {
  if (description === '') return `  ${term}`;
  const column = termWidth + 4;
  const isBeside = helpWidth - column >= descriptionColumnsMin;
  const margin = ' '.repeat(isBeside ? column : 6);
  const text = wrapText(margin + description, helpWidth);
  return isBeside ? `  ${term.padEnd(termWidth + 2)}${text.slice(column)}` : `  ${term}\n${text}`;
}

export const helpFormat: HelpConfiguration = { showGlobalOptions: true, formatItem };

/** Lists the program's commands under the headings of `helpSections`, and in their order. */
export function groupByTask(program: Command): void {
  const order = Object.values(helpSections).flat();
  const position = (command: Command): number => order.indexOf(command.name());
  const headingOf = (command: Command): string =>
    `${Object.entries(helpSections).find(([, names]) => names.includes(command.name()))?.[0]}:`;
  program.configureHelp({
    ...helpFormat,
    subcommandTerm: (command) => command.name(),
    visibleCommands: (parent) =>
      new Help()
        .visibleCommands(parent)
        .sort((a, b) => position(a) - position(b))
        .map((command) => command.helpGroup(headingOf(command))),
    // By default, groups are in the order in which their commands were added.
    groupItems: (_all, visible, groupOf) => new Help().groupItems(visible, visible, groupOf),
  });
}

export function examplesText({ examples }: CliCommand, columns: number): string {
  const lines = Object.entries(examples).map(
    ([line, does]) => `  ${wrapCommand(line, columns - 2, '    ')}\n${wrapText(`      ${does}`, columns)}`,
  );
  return `\nExamples:\n${lines.join('\n')}`;
}
