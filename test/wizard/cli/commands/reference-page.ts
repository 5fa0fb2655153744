import { isDeepStrictEqual } from 'node:util';
import { type CliCommand, connectionOptions, jsonOption, type ParsedCommand } from '../../../../wizard/cli/command.js';
import { introduction, noteOn, sections } from './reference-notes.js';

// docs/reference/commands.md from the catalogue: what --help says, and what is worth a note.

/** The page, with a section for each group of commands. */
export function commandReference(commands: readonly CliCommand[]): string {
  const parts = sections.map(({ title, has }) => {
    const members = commands.filter(({ name }) => has(name));
    return [`## ${title}`, ...members.map(entry)].join('\n\n');
  });
  return `${[introduction, connectionSection(), contents(commands), ...parts].join('\n\n')}\n`;
}

/** A line for each section, with links to its commands. */
function contents(commands: readonly CliCommand[]): string {
  const lines = sections.map(({ title, has }) => {
    const names = commands.map(({ name }) => name).filter(has);
    return `| ${title} | ${names.map((name) => `[${name}](#quorate-${name.replaceAll(' ', '-')})`).join(', ')} |`;
  });
  return ['## All commands', '', '| for | commands |', '| --- | --- |', ...lines].join('\n');
}

function entry(command: CliCommand): string {
  const note = noteOn(command.name);
  const parts = [`### quorate ${command.name}`, `${capitalised(command.summary)}.`];
  if (command.kind !== 'passed') parts.push(...describeOptions(command));
  parts.push(examples(command));
  if (note !== undefined) parts.push(note);
  return parts.join('\n\n');
}

type Row = readonly [flags: string, description: string];

/** Options that many commands have, and that the page describes once. */
const sharedOptions = [
  { rows: Object.entries(connectionOptions), name: 'the [connection options](#connection-options)' },
  { rows: Object.entries(jsonOption), name: '`--json`' },
];

const includesRow = (rows: readonly Row[], row: Row): boolean => rows.some((each) => isDeepStrictEqual(each, row));

function connectionSection(): string {
  const text = 'Commands with these options work on any etcd v3 cluster, without a plan.';
  return ['### Connection options', text, table(Object.entries(connectionOptions))].join('\n\n');
}

function describeOptions({ arguments: operands, options }: ParsedCommand): readonly string[] {
  const all: readonly Row[] = Object.entries({ ...operands, ...options });
  const shared = sharedOptions.filter(({ rows }) => rows.every((row) => includesRow(all, row)));
  const own = all.filter((row) => !shared.some(({ rows }) => includesRow(rows, row)));
  const parts = own.length > 0 ? [table(own)] : [];
  if (shared.length > 0) parts.push(`Accepts ${shared.map(({ name }) => name).join(' and ')}.`);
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
