// Looks up the advice for a command line that can't run.

import type { NextStep } from '../../../util/errors/hints.ts';
import { findSpelling } from '../catalogue/aliases.ts';
import { connectionOptions } from '../command.ts';
import { adviceTable } from './advice.ts';
import { hasOption, optionValue, wordsOf } from './line.ts';
import { readCluster } from './situation.ts';

/** A command line, with the DIR and the kind of session in which it was typed. */
export interface Attempt {
  readonly args: readonly string[];
  readonly dir: string;
  readonly interactive: boolean;
}

/**
 * Copies the connection options into a suggested command, so that it acts on the cluster that `--endpoints` names. If
 * the command can't take them, its text says so.
 */
function withConnection(suggested: NextStep, args: readonly string[]): NextStep {
  const { command } = suggested;
  const entry = command && findSpelling(command)?.command;
  if (command === undefined || entry === undefined || optionValue(args, '--endpoints') === undefined) return suggested;
  if (!hasOption(entry, '--endpoints') || command.includes('--as'))
    return { command, text: `${suggested.text} (for the cluster of the plan, not that of --endpoints)` };
  const flags = Object.keys(connectionOptions).map((syntax) => syntax.replace(/ .*/, ''));
  const given = flags.flatMap((flag) => {
    // Drop the password, which etcdctl allows in --user as NAME:PASSWORD.
    const value = flag === '--user' ? optionValue(args, flag)?.replace(/:.*/s, '') : optionValue(args, flag);
    return value === undefined || command.includes(flag) ? [] : [flag, value];
  });
  return { ...suggested, command: [...command, ...given] };
}

/**
 * Returns the steps of the advice, or none.
 * @param keys - The keys to try in `adviceTable`; the first that exists is used.
 * @param name - The command words that precede the arguments; by default that key.
 */
export async function advise(
  { args, dir, interactive }: Attempt,
  keys: readonly string[],
  name?: string,
): Promise<NextStep[]> {
  const key = keys.find((each) => adviceTable.has(each)) ?? '';
  const advice = adviceTable.get(key);
  if (advice === undefined) return [];
  const steps = advice({
    cluster: await readCluster(dir),
    dir,
    operands: wordsOf(args).slice((name ?? key).split(' ').length),
    apply: interactive ? 'apply' : 'apply --live --yes',
    value: (...flags) => flags.flatMap((flag) => optionValue(args, flag) ?? [])[0],
  });
  return steps.map((each) => withConnection(each, args));
}

/** Returns advice for a command that exists, but does not apply to the way these members are run. */
export const adviseInstead = (
  wish: 'start' | 'stop' | 'destroy',
  members: readonly string[],
  dir: string,
): Promise<readonly NextStep[]> => advise({ args: [wish, ...members], dir, interactive: true }, [wish]);
