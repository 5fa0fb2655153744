import test from 'ava';
import { commands } from '../../wizard/ui/cli/catalogue/catalogue.ts';
import type { ParsedCommand } from '../../wizard/ui/cli/command.ts';
import { mayChange } from '../support/catalogue.ts';
import { commandOf } from './columns.ts';
import { accessRows, clusterRows, hostRows, withoutRow } from './rows.ts';

/** A switch selects a mode, apart from those that all commands share. */
function modesOf({ name, options = {} }: ParsedCommand): string[] {
  const switches = Object.keys(options).flatMap((syntax) => /--[\w-]+$/.exec(syntax) ?? []);
  const own = switches.filter((option) => !['--yes', '--json', '--dry-run'].includes(option));
  return [name, ...own.map((option) => `${name} ${option}`)];
}

test('every mode of a changing command has a row, or a reason to have none', (t) => {
  const excused = Object.values(withoutRow).flat();
  const covered = [...accessRows, ...clusterRows, ...hostRows].flatMap((row) => {
    const name = commandOf(row)?.name;
    return [name, ...row.line.split(' ').map((word) => `${name} ${word}`)];
  });
  const modes = commands.flatMap((entry) => (entry.kind !== 'passed' && mayChange(entry) ? modesOf(entry) : []));
  const isExcused = (mode: string): boolean => excused.some((each) => `${mode} `.startsWith(`${each} `));
  t.deepEqual(
    modes.filter((mode) => !covered.includes(mode) && !isExcused(mode)),
    [],
  );
  t.deepEqual(
    excused.filter((mode) => !modes.includes(mode) || covered.includes(mode)),
    [],
  );
});
