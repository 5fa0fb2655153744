import { isDeepStrictEqual } from 'node:util';
import {
  type CliCommand,
  connectionOptions,
  expiryOptions,
  jsonOption,
  newRoleOptions,
  type ParsedCommand,
  releaseOptions,
} from '../../../../../wizard/ui/cli/command.ts';
import { introduction, noteOn, sections } from './reference-notes.ts';

// docs/reference/commands.md from the catalogue: what --help says, and what is worth a note.

/** The page, with a section for each group of commands. */
export function commandReference(commands: readonly CliCommand[]): string {
  const parts = sections.map(({ title, has }) => {
    const members = commands.filter(({ name }) => has(name));
    return [`## ${title}`, ...members.map((command) => entry(command, members))].join('\n\n');
  });
  const withoutJson = commands.filter((command) => !hasJson(command)).map(({ name }) => name);
  return `${[introduction(withoutJson), ...optionGroups.map(groupSection), contents(commands), ...parts].join('\n\n')}\n`;
}

const linkTo = (name: string): string => `[${name}](#quorate-${name.replaceAll(' ', '-')})`;

/** A line for each section, with links to its commands. */
function contents(commands: readonly CliCommand[]): string {
  const lines = sections.map(({ title, has }) => {
    const names = commands.map(({ name }) => name).filter(has);
    return `| ${title} | ${names.map(linkTo).join(', ')} |`;
  });
  return ['## All commands', '', '| for | commands |', '| --- | --- |', ...lines].join('\n');
}

function entry(command: CliCommand, section: readonly CliCommand[]): string {
  const note = noteOn(command.name);
  const parts = [`### quorate ${command.name}`, `${capitalised(command.summary)}.`];
  if (command.kind !== 'passed') parts.push(...describeArguments(command, section));
  parts.push(examples(command));
  if (note !== undefined) parts.push(note);
  return parts.join('\n\n');
}

type Row = readonly [flags: string, description: string];

/** Options that several commands have in common, and that get a section of their own. */
interface OptionGroup {
  readonly title: string;
  readonly text: string;
  readonly rows: readonly Row[];
}

const optionGroups: readonly OptionGroup[] = [
  {
    title: 'connection options',
    text: 'Commands with these options work on any etcd v3 cluster, without a plan.',
    rows: Object.entries(connectionOptions),
  },
  {
    title: 'release options',
    text: 'These [choose what is installed on hosts](hosts.md#choose-the-release).',
    rows: Object.entries(releaseOptions),
  },
  {
    title: 'access options',
    text: 'These give a new user [a role of their own](../how-to/users.md#a-users-own-roles), and an end date.',
    rows: Object.entries({ ...newRoleOptions, ...expiryOptions }),
  },
];

/** The options that the page describes once, and how a command's entry refers to them. */
const sharedOptions = optionGroups.map(({ title, rows }) => ({
  rows,
  name: `the [${title}](#${title.replaceAll(' ', '-')})`,
}));

/** The introduction describes these options for all commands, so entries omit them. */
const generalRows: readonly Row[] = Object.entries({ '-y, --yes': 'do not ask', ...jsonOption });

const hasJson = (command: CliCommand): boolean => command.kind !== 'passed' && '--json' in (command.options ?? {});

const includesRow = (rows: readonly Row[], row: Row): boolean => rows.some((each) => isDeepStrictEqual(each, row));

const groupSection = ({ title, text, rows }: OptionGroup): string =>
  [`### ${capitalised(title)}`, text, table(rows)].join('\n\n');

const rowsOf = ({ arguments: operands, options }: ParsedCommand): readonly Row[] =>
  Object.entries({ ...operands, ...options });

/** Up to this many rows, repeating a table is easier to read than a link to it. */
const maxRepeatedRows = 3;

/** Refers to an earlier command of the section if that has the same long table. */
function describeArguments(command: ParsedCommand, section: readonly CliCommand[]): readonly string[] {
  const rows = rowsOf(command);
  const first = section.find((each) => each.kind !== 'passed' && isDeepStrictEqual(rowsOf(each), rows));
  if (first === undefined || first === command || rows.length <= maxRepeatedRows) return describeRows(rows);
  return [`Takes the same arguments and options as ${linkTo(first.name)}.`];
}

function describeRows(all: readonly Row[]): readonly string[] {
  const shared = sharedOptions.filter(({ rows }) => rows.every((row) => includesRow(all, row)));
  const described = [...generalRows, ...shared.flatMap(({ rows }) => rows)];
  const own = all.filter((row) => !includesRow(described, row));
  const parts = own.length > 0 ? [table(own)] : [];
  if (shared.length > 0) parts.push(`Accepts ${new Intl.ListFormat('en-GB').format(shared.map(({ name }) => name))}.`);
  return parts;
}

function table(rows: readonly Row[]): string {
  const lines = rows.map(([flags, description]) => `| \`${flags}\` | ${cell(description)} |`);
  return ['| argument, option | meaning |', '| --- | --- |', ...lines].join('\n');
}

function examples({ examples }: CliCommand): string {
  const lines = Object.entries(examples).map(([line, does]) => `# ${does}\n${line}`);
  return ['```sh', lines.join('\n\n'), '```'].join('\n');
}

const capitalised = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** `<` would begin a tag there, `|` another cell. */
const cell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('<', '&lt;');
