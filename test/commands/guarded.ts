import type { Ended } from '../support/quorate.ts';
import { commandOf } from './columns.ts';
import { accessRows, clusterRows, hostRows } from './rows.ts';

const rows = [...accessRows, ...clusterRows, ...hostRows, { line: 'member replace m1' }];

/**
 * A line for every command that an outdated copy of DIR has to refuse. The lines come from the table and not from the
 * catalogue, so that a command that loses its guard there stays in this list.
 * @param folder - Stands for FILES. The refusal comes before any of its files is read.
 */
export const guardedCommands = (folder: string): readonly string[] =>
  rows
    .filter((row) => !('runsInAnyCopy' in row))
    .filter((row, at, all) => all.findIndex((other) => commandOf(other) === commandOf(row)) === at)
    .map(({ line }) => line.replaceAll('bob', 'root').replace('SECOND', '127.0.0.1:1,2').replace('FILES', folder))
    .map((line) => `${line} --yes`);

/** Runs each line, and returns those that are not refused for this reason, with their messages. */
export async function findUnguarded(
  lines: readonly string[],
  run: (line: string) => Promise<Ended>,
  reason: RegExp,
): Promise<readonly string[]> {
  const unguarded: string[] = [];
  for (const line of lines) {
    const { code, stderr } = await run(line);
    if (code !== 1 || !reason.test(stderr)) unguarded.push(`${line}: ${stderr}`);
  }
  return unguarded;
}
