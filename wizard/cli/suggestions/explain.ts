// Finds the hints for a command line that can't run.

import type { NextStep } from '../../errors/hints.js';
import { findClosestMatch } from '../../util/nearest.js';
import { commands } from '../catalogue/catalogue.js';
import { type CliCommand, connectionOptions } from '../command.js';
import { adviceTable } from './advice.js';
import {
  findCommand,
  firstWords,
  flagOf,
  flagsOf,
  isOption,
  type Line,
  optionValue,
  ownFlagsOf,
  startsWith,
  subcommandsOf,
} from './line.js';
import { readCluster, step, withFlag } from './situation.js';
import { nouns } from './synonyms.js';
import { isAmbiguous, translateWords, withTwoDashes } from './translate.js';

/** A command line whose synonyms have been translated, with the DIR and the kind of session in which it was typed. */
export interface Attempt {
  readonly line: Line;
  readonly dir: string;
  readonly interactive: boolean;
}

const destructiveWords =
  /^(?:remove|revoke|replace|restore|recover|reject|rotate-ca|del|down|compact|drop|data|prune|force|uninstall|withdraw|backup|new-cluster|finish)\b/;

/**
 * Returns the valid word that `typed` probably misspells. It never suggests a destructive word, or one with the
 * opposite meaning, such as `deploy` for `undeploy`.
 */
function findMistyped(typed: string, valid: readonly string[]): string | undefined {
  const meant = findClosestMatch(typed, valid);
  if (meant === undefined || destructiveWords.test(meant)) return undefined;
  const negation = /^(?:un|no-?|dis|de)/;
  return negation.test(typed) === negation.test(meant) ? meant : undefined;
}

/** The options that take no value. Any other option is assumed to take one. */
const switches = ['--force', '--yes', '-y', '--json', '--dry-run'];

const argumentsOf = ({ words, rest }: Line): readonly string[] => [
  ...words,
  ...rest.filter((arg, at) => {
    const before = rest[at - 1] ?? '';
    return !isOption(arg) && (!isOption(before) || before.includes('=') || switches.includes(before));
  }),
];

/**
 * Copies the connection options into a suggested command, so that it acts on the cluster that `--endpoints` names. If
 * the command can't take them, its text says so.
 */
function withConnection(suggested: NextStep, line: Line): NextStep {
  const { command } = suggested;
  const entry = command && findCommand(command);
  if (command === undefined || entry === undefined || optionValue(line, '--endpoints') === undefined) return suggested;
  if (!flagsOf(entry).has('--endpoints') || command.includes('--as'))
    return { command, text: `${suggested.text} (for the cluster of the plan, not that of --endpoints)` };
  const flags = Object.keys(connectionOptions).map((syntax) => syntax.replace(/ .*/, ''));
  const given = flags.flatMap((flag) => {
    // Drop the password, which etcdctl allows in --user as NAME:PASSWORD.
    const value = flag === '--user' ? optionValue(line, flag)?.replace(/:.*/s, '') : optionValue(line, flag);
    return value === undefined || command.includes(flag) ? [] : [flag, value];
  });
  return { ...suggested, command: [...command, ...given] };
}

/**
 * Looks up advice for a command line, and returns its steps.
 * @param keys - The keys to try in `adviceTable`; the first that exists is used.
 * @param name - The command words that precede the arguments.
 */
async function advise({ line, dir, interactive }: Attempt, keys: readonly string[], name: string): Promise<NextStep[]> {
  const [advice] = keys.flatMap((key) => adviceTable.get(key) ?? []);
  if (advice === undefined) return [];
  const steps = advice({
    cluster: await readCluster(dir),
    dir,
    operands: argumentsOf(line).slice(name.split(' ').length),
    apply: interactive ? 'apply' : 'apply --live --yes',
    value: (...flags) => flags.flatMap((flag) => optionValue(line, flag) ?? [])[0],
  });
  return steps.map((each) => withConnection(each, line));
}

async function explainAmbiguous(attempt: Attempt): Promise<readonly NextStep[]> {
  const { line } = attempt;
  const [verb = '', what = '', ...names] = line.words;
  const user = withFlag('--as', optionValue(line, '--as'));
  const typedCommand = ['kv', verb];
  const onKey = (text: string, ...args: readonly string[]): NextStep =>
    withConnection({ text, command: [...typedCommand, ...args, ...user] }, line);
  const forKey = onKey(`for the key "${what}"`, what);
  if (what === 'keys' && verb === 'get') return [...(await advise(attempt, ['kv list'], 'get keys')), forKey];
  const keys = names.length > 0 ? names : ['KEY'];
  if (['key', 'keys', 'kv'].includes(what))
    return [...keys.map((key) => onKey(names.length > 0 ? `for the key "${key}"` : 'for any key', key)), forKey];
  if (['prefix', 'prefixes'].includes(what))
    return [...keys.map((key) => onKey(`for all keys that begin with ${key}`, '--prefix', key)), forKey];
  const words = nouns.has(what) ? translateWords([what, verb === 'del' ? verb : 'get', ...names]) : [what];
  if (!nouns.has(what) && !adviceTable.has(what))
    return [withConnection(step('for the cluster', what === 'logs' ? what : 'status'), line), forKey];
  if (findCommand(words) !== undefined)
    return [withConnection({ text: `for the ${what}`, command: words }, line), forKey];
  return [...(await explainCommand({ ...attempt, line: { ...line, words } })), forKey];
}

const maxMentions = 3;

/** Suggests the help of commands whose name or summary contains this word, unless there are too many. */
function findMentioning(word: string): NextStep[] {
  const mentions = ({ name, summary }: CliCommand): boolean =>
    `${name} ${summary}`.toLowerCase().split(/\W+/).includes(word);
  const found = commands.filter(mentions);
  const harmless = found.filter(({ name }) =>
    name.split(' ').every((part) => part === word || !destructiveWords.test(part)),
  );
  return harmless.length > maxMentions
    ? []
    : harmless.map(({ name, summary }) => step(`to ${summary}`, name, '--help'));
}

export async function explainCommand(attempt: Attempt): Promise<readonly NextStep[]> {
  const { words } = attempt.line;
  if (isAmbiguous(words)) return explainAmbiguous(attempt);
  const [first = '', second = ''] = words;
  const key = [`${first} ${second}`, first].find((each) => adviceTable.has(each) && startsWith(words, each));
  if (key !== undefined) return advise(attempt, [key], key);
  const isGroup = firstWords.includes(first);
  const valid = isGroup ? subcommandsOf(first) : [...firstWords, 'help'];
  const meant = findMistyped(isGroup ? second : first, valid);
  const program = isGroup ? `quorate ${first}` : 'quorate';
  if (meant !== undefined) return [{ text: `did you mean ${program} ${meant}?` }];
  const all = { text: `the commands${isGroup ? ` of ${first}` : ''} are ${valid.join(', ')}` };
  return [all, ...findMentioning(isGroup ? second : first)];
}

/**
 * Suggests `--set` for an option that `init` accepts as an alias, such as `apply --set pki.certDays=90` for
 * `apply --days 90`. Undefined for any other option.
 */
async function asAssignments(apply: CliCommand, { rest }: Line, flag: string): Promise<NextStep | undefined> {
  const args = (await import('./init-aliases.js')).expandAliases(apply, rest);
  if (args.some((arg) => flagOf(arg) === flag)) return undefined;
  // Drop --dir, because it is added again when the hint is printed.
  const others = args.filter((arg, at) => flagOf(arg) !== '--dir' && args[at - 1] !== '--dir');
  const words = others.flatMap((arg) => (arg.startsWith('--set=') ? ['--set', arg.slice('--set='.length)] : arg));
  return { text: 'apply takes it as a field of the plan', command: ['apply', ...words] };
}

export async function explainOption(
  attempt: Attempt,
  command: CliCommand,
  typed: string,
): Promise<readonly NextStep[]> {
  const { name } = command;
  const flag = withTwoDashes(typed);
  const advice = await advise(attempt, [`${name} ${flag}`, `${name.split(' ')[0]} ${flag}`], name);
  if (advice.length > 0) return advice;
  const flags = flagsOf(command);
  if (flags.has(flag)) return [{ text: `${flag} takes no value` }];
  const assignments = name === 'apply' ? await asAssignments(command, attempt.line, typed) : undefined;
  if (assignments !== undefined) return [assignments];
  // Compare the names without their dashes, which would make all short names look similar.
  const names = [...flags.keys()].filter((each) => each.startsWith('--')).map((each) => each.slice(2));
  const meant = findMistyped(flag.replace(/^-+/, ''), names);
  if (meant !== undefined) return [{ text: `did you mean --${meant}?` }];
  const own = [...ownFlagsOf(command).keys()].filter((each) => each.startsWith('--'));
  return [{ text: `the options of ${name} are ${[...own, '--dir', '--help'].join(', ')}` }];
}

export const explainArguments = (attempt: Attempt, { name }: CliCommand): Promise<readonly NextStep[]> =>
  advise(attempt, [`${name} …`], name);

/** Returns advice for a command that exists, but does not apply to the way these members are run. */
export const adviseInstead = (
  wish: 'start' | 'stop' | 'destroy',
  members: readonly string[],
  dir: string,
): Promise<readonly NextStep[]> =>
  advise({ line: { words: [wish, ...members], rest: [] }, dir, interactive: true }, [wish, `member ${wish}`], wish);
