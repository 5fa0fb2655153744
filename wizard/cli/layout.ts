// How messages look at a terminal. Pure.

import type { styleText } from 'node:util';
import { wrapText } from './wrap.js';

export type Style = Parameters<typeof styleText>[0];

export interface Page {
  readonly columns: number;
  readonly paint: (style: Style, text: string) => string;
}

export interface NextStep {
  readonly why: string;
  /** Complete, so that it can be copied. */
  readonly command?: string | undefined;
}

/** A label with its lines. */
export type Fact = readonly [label: string, ...lines: string[]];

const indent = '  ';
const maxNextSteps = 3;

/** Shortens ISO 8601 times to the minute, except in paths and as values of options. */
export const shortenTimes = (text: string): string =>
  text.replace(/(?<![^\s(])(?<!--\S+ )(\d{4}-\d\d-\d\d)T(\d\d:\d\d):\d\d(?:\.\d+)?Z(?![\w/-]|\.\w)/g, '$1 $2 UTC');

/** What follows a colon up to the end of the line, if it begins like a command. */
const afterColon =
  /(?<=:\S* )(?:quorate|npx quorate|npm start --|\S*\.bin\/quorate|mv|rm|sudo|chmod|loginctl) (?:(?![,:] ).)+$/;
/** Prose may follow a command, so it has to end with an option, a path or a quote, or consist of its name. */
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

/** Commands are never wrapped, so that they can be copied. */
const commandLine = (command: string, { paint }: Page): string => indent + paint('cyan', command);

/** Wraps a message, and gives a command at its end a line of its own, unless only a label precedes it. */
export const layOutMessage = (text: string, page: Page): string =>
  text
    .split('\n')
    .map((line) => {
      const command = commandAtEnd(line);
      const prose = wrapText(shortenTimes(line.slice(0, line.length - command.length)).trimEnd(), page.columns);
      if (command === '') return prose;
      return /\S\s/.test(prose) ? `${prose}\n${commandLine(command, page)}` : `${prose} ${page.paint('cyan', command)}`;
    })
    .join('\n');

/** Two columns, of which the second is wrapped. */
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

export const layOutHeading = (title: string, { paint, columns }: Page): string =>
  `\n${paint('bold', wrapText(title, columns))}`;

/** Commands or settings to copy. */
export const layOutSnippet = (lines: readonly string[], page: Page): string =>
  lines.map((line) => commandLine(line, page)).join('\n');

/** @param items an indented one is a command for the item before it */
export const layOutChecklist = (title: string, items: readonly string[], page: Page): string =>
  [
    layOutHeading(title, page),
    ...items.map((item) =>
      item.startsWith(indent)
        ? indent.repeat(2) + commandLine(item.trim(), page)
        : wrapText(`${indent}- ${shortenTimes(item)}`, page.columns, indent),
    ),
  ].join('\n');

/** @param steps the most important first */
export function layOutNextSteps(steps: readonly NextStep[], page: Page, showsAll: boolean): string {
  const shown = steps.slice(0, showsAll ? undefined : maxNextSteps);
  return layOutChecklist(
    'Next',
    shown.flatMap(({ why, command }) => (command === undefined ? [why] : [`${why}:`, indent + command])),
    page,
  );
}
