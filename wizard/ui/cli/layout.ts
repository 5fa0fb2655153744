// Pure functions that lay out messages.

import { stripVTControlCharacters, type styleText } from 'node:util';
import { wrapText } from './wrap.ts';

export type Style = Parameters<typeof styleText>[0];

export interface Page {
  readonly columns: number;
  readonly paint: (style: Style, text: string) => string;
}

export interface NextStep {
  readonly why: string;
  /** Complete command lines, which the user can copy. */
  readonly commands: readonly string[];
}

/** A label with its lines. */
export type Fact = readonly [label: string, ...lines: string[]];

/** What a command prints when it has done its work. */
export interface Outcome {
  readonly headline: string;
  /** False if nothing has changed, or the work is incomplete. The headline then has no check mark. */
  readonly isDone?: boolean;
  readonly facts?: readonly Fact[];
  /** What else the user needs to know. Notes that are warnings, errors or hints are printed last. */
  readonly notes?: readonly string[];
}

/** The page width for a pipe or a file, where lines are never wrapped. */
export const unlimitedColumns = Number.POSITIVE_INFINITY;

const indent = '  ';
const maxNextSteps = 3;

/** Shortens ISO 8601 times to the minute, except in paths and as values of options. */
export const shortenTimes = (text: string): string =>
  text.replace(/(?<![^\s(])(?<!--\S+ )(\d{4}-\d\d-\d\d)T(\d\d:\d\d):\d\d(?:\.\d+)?Z(?![\w/-]|\.\w)/g, '$1 $2 UTC');

/** Matches the text from a colon to the end of the line, if it begins like a shell command. */
const afterColon =
  /(?<=:\S* )(?:quorate|npx quorate|npm start --|\S*\.bin\/quorate|mv|rm|sudo|chmod|loginctl) (?:(?![,:] ).)+$/;
/**
 * Patterns for the end of a complete command: an option, a path, a quote, or just the command's name. They tell a
 * command that ends the line from one that is followed by prose.
 */
const commandEndings = [
  / --?[a-z][a-z-]*(?: [A-Z\d]\S*)?$/,
  / --dir \S+$/,
  /^loginctl /,
  /(?:\/\S*|')$/,
  /(?:^|&& )quorate (?:(?:cert|user|role|access|member|snapshot) )?[a-z-]+$/,
];

function commandAtEnd(line: string): string {
  const [text = ''] = afterColon.exec(line) ?? [];
  return commandEndings.some((ending) => ending.test(text)) ? text : '';
}

/** Indents and colours a command. Commands are never wrapped, so that they can be copied. */
const commandLine = (command: string, { paint }: Page): string => indent + paint('cyan', command);

/** Wraps a message. A command at the end of a line moves to its own line, unless only a one-word label precedes it. */
export const layOutMessage = (text: string, page: Page): string =>
  text
    .split('\n')
    .map((line) => {
      const command = page.columns === unlimitedColumns ? '' : commandAtEnd(line);
      const prose = wrapText(shortenTimes(line.slice(0, line.length - command.length)).trimEnd(), page.columns);
      if (command === '') return prose;
      if (!/\S\s/.test(prose)) return `${prose} ${page.paint('cyan', command)}`;
      // Below the text of a numbered step, and not below its number.
      const margin = ' '.repeat(/^ +\d+\. /.exec(line)?.[0].length ?? 0);
      return `${prose}\n${margin}${commandLine(command, page)}`;
    })
    .join('\n');

/** Lays out facts in two columns: the labels, and their wrapped text. */
export function layOutFacts(facts: readonly Fact[], { columns, paint }: Page): string {
  const width = Math.max(...facts.map(([label]) => label.length)) + indent.length;
  return facts
    .flatMap(([label, ...lines]) =>
      wrapText(shortenTimes(lines.join('\n')), columns - width - indent.length)
        .split('\n')
        .map((line, at) => indent + (at === 0 ? paint('bold', label.padEnd(width)) : ' '.repeat(width)) + line),
    )
    .join('\n');
}

const isWarning = (text: string): boolean => /^(warning|error|hint):/.test(stripVTControlCharacters(text));

/** Joins each indented message to the message before it, which it continues. */
function joinContinuations(messages: readonly string[]): readonly string[] {
  const joined: string[] = [];
  for (const text of messages)
    joined.push(text.startsWith(indent) && joined.length > 0 ? `${joined.pop()}\n${text}` : text);
  return joined;
}

/** The headline, then the facts and notes below it, then the warnings. */
export function layOutOutcome({ headline, facts = [], notes = [] }: Outcome, page: Page): string {
  const messages = joinContinuations(notes);
  const narrower = { ...page, columns: page.columns - indent.length };
  const layOutNote = (text: string): string => layOutMessage(text, narrower).replace(/^/gm, indent);
  return [
    layOutMessage(headline, page),
    ...(facts.length === 0 ? [] : [layOutFacts(facts, page)]),
    ...messages.filter((text) => !isWarning(text)).map(layOutNote),
    ...messages.filter(isWarning).map((text) => layOutMessage(text, page)),
  ].join('\n');
}

export const layOutHeading = (title: string, { paint, columns }: Page): string =>
  `\n${paint('bold', wrapText(title, columns))}`;

/** Lays out commands or settings for the user to copy, without wrapping them. */
export const layOutSnippet = (lines: readonly string[], page: Page): string =>
  lines.map((line) => commandLine(line, page)).join('\n');

/**
 * Lays out a heading and a bulleted list.
 * @param items - The list items; an indented item is a command that belongs to the item before it.
 */
export const layOutChecklist = (title: string, items: readonly string[], page: Page): string =>
  [
    layOutHeading(title, page),
    ...items.map((item) =>
      item.startsWith(indent)
        ? indent.repeat(2) + commandLine(item.trim(), page)
        : wrapText(`${indent}- ${shortenTimes(item)}`, page.columns, indent),
    ),
  ].join('\n');

/**
 * Lays out the "Next" section. Unless `showsAll` is set, it has only the first few steps.
 * @param steps - The suggested steps, the most important first.
 */
export function layOutNextSteps(steps: readonly NextStep[], page: Page, showsAll: boolean): string {
  const shown = steps.slice(0, showsAll ? undefined : maxNextSteps);
  const itemsOf = ({ why, commands }: NextStep): readonly string[] => {
    const isOneLine = commands.length <= (page.columns === unlimitedColumns ? 1 : 0);
    return isOneLine ? [[why, ...commands].join(': ')] : [`${why}:`, ...commands.map((command) => indent + command)];
  };
  return layOutChecklist('Next', shown.flatMap(itemsOf), page);
}
