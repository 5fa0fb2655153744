// outcomes.txt has a line for each command, and a column for each stage. A cell has the exit code, and what changes.

import { readFileSync, writeFileSync } from 'node:fs';
import { changesBetween } from '../support/refusals.ts';

/** What a command can change. */
export interface Snapshot {
  readonly files: ReadonlyMap<string, unknown>;
  /** The users and roles of a store that runs all the time. */
  readonly access?: string;
  /** The local members that have a process. */
  readonly members: string;
}

/** By command line. */
export type Column = ReadonlyMap<string, string>;

/** With a host down, other lines are run, and each builds on those before it. */
const pathOf = (stage: string): URL =>
  new URL(stage === 'host down' ? 'outcomes-host-down.txt' : 'outcomes.txt', import.meta.url);

const letterOfFile: Readonly<Record<string, string>> = { 'quorate.yaml': 'P', 'applied.yaml': 'R' };

/** Formats a cell, such as `0 PRF`. README.md explains the letters. */
export function describeOutcome(code: number | null, before: Snapshot, after: Snapshot): string {
  const changed = new Set(changesBetween(before.files, after.files).map((file) => letterOfFile[file] ?? 'F'));
  // `changesBetween` ignores the first record.
  if (!before.files.has('applied.yaml') && after.files.has('applied.yaml')) changed.add('R');
  if (before.access !== after.access) changed.add('S');
  if (before.members !== after.members) changed.add('M');
  return `${code} ${[...'PRFSM'].filter((letter) => changed.has(letter)).join('') || '-'}`;
}

function readColumns(path: URL): Map<string, Column> {
  const lines = readFileSync(path, 'utf8').trimEnd().split('\n');
  const [stages = [], ...rows] = lines.map((line) => line.split(/ {2,}/));
  const columnAt = (at: number): Column => new Map(rows.map((cells) => [cells.at(-1) ?? '', cells[at] ?? '']));
  return new Map(stages.slice(0, -1).map((stage, at) => [stage, columnAt(at)]));
}

export const readColumn = (stage: string): Column | undefined => readColumns(pathOf(stage)).get(stage);

/** Replaces or appends a column. The table gets its lines. */
export function writeColumn(stage: string, column: Column): void {
  const path = pathOf(stage);
  const columns = [...readColumns(path).set(stage, column)];
  const format = (line: string, cellOf: (name: string, cells: Column) => string): string =>
    `${columns.map(([name, cells]) => cellOf(name, cells).padEnd(Math.max(name.length, 7) + 2)).join('')}${line}\n`;
  const rows = [...column.keys()].map((line) => format(line, (_, cells) => cells.get(line) ?? '?'));
  writeFileSync(path, [format('command', (name) => name), ...rows].join(''));
}
