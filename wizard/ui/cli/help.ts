import { type Command, Help, type HelpConfiguration } from 'commander';
import { everydayCommands, helpSections } from './catalogue/sections.ts';
import { type CliCommand, defaultDir, type HelpTexts } from './command.ts';
import { wrapCommand, wrapText } from './wrap.ts';

// Formats --help: lines fit the terminal and wrap between words.

const descriptionColumnsMin = 40;

/** Formats a term and its description. The description goes on separate lines if the terms leave too little room. */
function formatItem(
  term: string,
  termWidth: number,
  description: string,
  { helpWidth = 80 }: Pick<Help, 'helpWidth'>,
): string {
  if (description === '') return `  ${term}`;
  const column = termWidth + 4;
  const isBeside = helpWidth - column >= descriptionColumnsMin;
  const margin = ' '.repeat(isBeside ? column : 6);
  const text = wrapText(margin + description, helpWidth);
  return isBeside ? `  ${term.padEnd(termWidth + 2)}${text.slice(column)}` : `  ${term}\n${text}`;
}

/** The help shows only a command's own name. */
const withoutAlias = (usage: string): string => usage.replace(/\|[\w-]+/, '');

export const helpFormat: HelpConfiguration = {
  formatItem,
  commandUsage: (command) => withoutAlias(new Help().commandUsage(command)),
  subcommandTerm: (command) => withoutAlias(new Help().subcommandTerm(command)),
};

export const globalOptionsText = (columns: number): string =>
  wrapText('\nFor --dir and the other options of every command, see quorate help --all.', columns);

const overviewExamples: HelpTexts = {
  quorate: 'set up a cluster, with questions',
  'quorate user add ann --role app-writer': 'give a user access',
  'quorate init db1 db2 db3 --files-only': 'write systemd units for three hosts',
};

function twoColumns(rows: HelpTexts, columns: number): readonly string[] {
  const width = Math.max(...Object.keys(rows).map((term) => term.length));
  const fits = Object.values(rows).every((text) => width + 4 + text.length <= columns);
  return Object.entries(rows).map(([term, text]) =>
    fits ? `  ${term.padEnd(width + 2)}${text}` : formatItem(term, width, text, { helpWidth: columns }),
  );
}

/** Returns the text of `quorate --help`, which fits on one screen. */
export function overviewText(columns: number): string {
  const others = Object.values(helpSections)
    .flat()
    .filter((name) => !(name in everydayCommands) && name !== 'help');
  return [
    'Usage: quorate [command] [options]',
    '',
    'Everyday commands:',
    ...twoColumns(everydayCommands, columns),
    '',
    'Examples:',
    ...twoColumns(overviewExamples, columns),
    '',
    wrapText(`Other commands: ${others.toSorted().join(', ')}`, columns, '  '),
    '',
    wrapText(`The cluster's folder (DIR) is ${defaultDir}; --dir selects another one.`, columns),
    wrapText('quorate COMMAND --help explains a command; quorate help --all lists them all.', columns),
  ].join('\n');
}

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
    // Order the headings by the sorted commands. By default, commander uses the order in which commands were added.
    groupItems: (_all, visible, groupOf) => new Help().groupItems(visible, visible, groupOf),
  });
}

export function examplesText({ examples }: CliCommand, columns: number): string {
  const lines = Object.entries(examples).map(
    ([line, does]) => `  ${wrapCommand(line, columns - 2, '    ')}\n${wrapText(`      ${does}`, columns)}`,
  );
  return `\nExamples:\n${lines.join('\n')}`;
}
