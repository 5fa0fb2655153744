// Finds all mistakes of a command line that can't run, and corrects those that have only one reading.

import type { Command as Parser } from 'commander';
import type { NextStep } from '../../../util/errors/hints.ts';
import { findSpelling, groupOf, type Spelling } from '../catalogue/aliases.ts';
import { commands } from '../catalogue/catalogue.ts';
import type { ParsedCommand } from '../command.ts';
import {
  addEtcdFlags,
  addGlobalOptions,
  addSyntax,
  findOption,
  flagOf,
  isOption,
  LenientParser,
  leadingWords,
} from '../syntax.ts';
import { adviceTable } from './advice.ts';
import { type Attempt, advise } from './explain.ts';
import { guessCommands, guessField, isTypoOf, listCommands } from './guesses.ts';
import { findStrayValue, hasOption, isValueAt, wordPositions, wordsOf } from './line.ts';

export interface Mistake {
  readonly what: string;
  readonly steps: readonly NextStep[];
  /** Whether it has only one reading. */
  readonly isCorrected?: boolean;
}

export interface Diagnosis {
  readonly mistakes: readonly Mistake[];
  readonly command?: ParsedCommand;
  /** The whole command line, if every mistake has only one reading. */
  readonly corrected?: readonly string[];
}

const didYouMeanOneOf = (names: readonly string[]): NextStep[] =>
  names.length === 0 ? [] : [{ text: `did you mean ${names.join(' or ')}?` }];

async function readCommand(attempt: Attempt): Promise<{ spelling?: Spelling; mistake?: Mistake }> {
  const words = wordsOf(attempt.args);
  const [first, second] = words;
  const init = commands.find((command) => command.kind !== 'passed' && command.isDefault);
  const spelling = first === undefined ? init && { command: init, words } : findSpelling(words);
  if (spelling !== undefined) {
    if (leadingWords(attempt.args).length >= spelling.words.length) return { spelling };
    return { spelling, mistake: { what: 'the command has to come before its options', steps: [], isCorrected: true } };
  }
  const group = groupOf(first);
  const unknown = (count: number): string => `there is no command ${JSON.stringify(words.slice(0, count).join(' '))}`;
  const pair = `${group ?? first} ${second}`;
  const what = unknown((group ?? groupOf(second) ?? adviceTable.get(pair)) === undefined ? 1 : 2);
  // A group as the second word, as in `revoke cert ann`, is a part of the command, and no argument for a single word.
  const isSwapped = groupOf(second) !== undefined;
  const keys = isSwapped ? [pair, `${groupOf(second)} ${first}`] : [pair, `${first}`];
  const advice = await advise(attempt, keys);
  if (advice.length > 0) return { mistake: { what, steps: advice } };
  const guesses = guessCommands(words);
  const [guess] = guesses;
  if (guess === undefined) return { mistake: { what, steps: [listCommands(group ?? groupOf(second))] } };
  const steps = didYouMeanOneOf(guesses.map(({ command }) => `quorate ${command.name}`));
  const mistake = { what: unknown(guess.words.length), steps, isCorrected: guesses.length === 1 };
  return mistake.isCorrected ? { spelling: guess, mistake } : { mistake };
}

async function lenientParser(command: ParsedCommand, args: readonly string[]): Promise<LenientParser> {
  const parser = addSyntax(addGlobalOptions(new LenientParser().helpOption(false)), command);
  parser.option('-h, --help').option('-V, --version [stray]');
  if (command.name === 'init') await addEtcdFlags(parser, args);
  return parser;
}

/** The commands without `--set` for which a field of the plan is a likely wish. */
const runThePlan = ['plan', 'deploy', 'up', 'restart'];

/** An unknown option. */
interface Typed {
  readonly flag: string;
  /** The text from `=` on, if any. */
  readonly attached: string;
  /** The word after it, if that may be its value. */
  readonly next: readonly string[];
}

/** What to do about an unknown option, and the words that replace it if it has only one reading. */
type Remedy = { readonly steps: readonly NextStep[]; readonly meant?: readonly string[] };

function asField(command: ParsedCommand, { flag, attached, next }: Typed): Remedy | undefined {
  const canSet = hasOption(command, '--set');
  const field = canSet || runThePlan.includes(command.name) ? guessField(flag) : undefined;
  if (field === undefined) return undefined;
  const isBare = field.isBoolean && !/^(true|false)$/.test(next[0] ?? '');
  const following = isBare ? ['true', ...next] : next;
  const [value, ...others] = attached === '' ? following : [attached.slice(1)];
  const set = ['--set', `${field.path}=${value ?? 'VALUE'}`];
  const steps = [{ text: `${flag} is a field of the plan`, command: [canSet ? command.name : 'apply', ...set] }];
  return canSet && value !== undefined ? { steps, meant: [...set, ...others] } : { steps };
}

function asOneOf(flags: readonly string[], { attached, next }: Typed): Remedy {
  const steps = didYouMeanOneOf(flags);
  return flags.length === 1 ? { steps, meant: [flags[0] + attached, ...next] } : { steps };
}

async function readOption(
  attempt: Attempt,
  command: ParsedCommand,
  parser: Parser,
  [arg = '', ...next]: readonly string[],
): Promise<Mistake & Remedy> {
  const { name } = command;
  // Go programs accept -json for --json.
  const flag = flagOf(arg).replace(/^-(?=[a-z][a-z-]{2})/, '--');
  const typed = { flag, attached: arg.slice(flagOf(arg).length), next };
  const what = `unknown option '${flagOf(arg)}'`;
  const advice = await advise(attempt, [`${name} ${flag}`, `${name.split(' ')[0]} ${flag}`], name);
  if (advice.length > 0) return { what, steps: advice };
  const known = findOption(parser, flag);
  if (known?.isBoolean() && typed.attached !== '')
    return { what: `${flag} takes no value`, steps: [], ...(typed.attached === '=true' && { meant: [flag] }) };
  if (known !== undefined) return { what, ...asOneOf([flag], typed) };
  const similar = parser.options
    .flatMap(({ long = '', hidden }) => (hidden && long !== '--yes' ? [] : long))
    // Compare the names without their dashes, which would make all short names look similar.
    .filter((each) => isTypoOf(flag.replace(/^-+/, ''), each.slice(2)));
  return { what, ...(asField(command, typed) ?? asOneOf(similar, typed)) };
}

/** Returns what commander finds wrong with the arguments. */
async function parseErrors(command: ParsedCommand, args: readonly string[]): Promise<LenientParser['errors']> {
  return (await lenientParser(command, args)).parse([...args], { from: 'user' }).errors;
}

async function readArguments(
  attempt: Attempt,
  command: ParsedCommand,
  args: readonly string[],
): Promise<{ mistakes: readonly Mistake[]; corrected: readonly string[] }> {
  const parser = await lenientParser(command, args);
  const { unknown } = parser.parseOptions([...args]);
  const end = args.includes('--') ? args.indexOf('--') : args.length;
  // Commander reads -yes as -y -e -s.
  const lacksDash = (arg: string): boolean => !findOption(parser, arg) && !!findOption(parser, `-${flagOf(arg)}`);
  const isUnknown = (arg: string): boolean => isOption(arg) && (unknown.includes(arg) || lacksDash(arg));
  const mistakes: Mistake[] = [];
  const corrected: string[] = [];
  // The word after an unknown option is either its value or an argument.
  const withArguments: string[] = [];
  for (let at = 0; at < args.length; at += 1) {
    const arg = args[at] ?? '';
    if (at >= end || !isUnknown(arg)) {
      corrected.push(arg);
      withArguments.push(arg);
      continue;
    }
    const next = isValueAt(args, at + 1) ? args.slice(at + 1, at + 2) : [];
    at += next.length;
    const { meant, ...mistake } = await readOption(attempt, command, parser, [arg, ...next]);
    mistakes.push({ ...mistake, isCorrected: meant !== undefined });
    corrected.push(...(meant ?? []));
    withArguments.push(...(meant ?? next));
  }
  const inAnyCase = (await parseErrors(command, withArguments)).map(({ code }) => code);
  for (const { code, what } of await parseErrors(command, corrected)) {
    const isAboutCount = code === 'commander.excessArguments' || code === 'commander.missingArgument';
    const steps = isAboutCount ? await advise(attempt, [`${command.name} …`], command.name) : [];
    // The value of an option may be a secret.
    if (inAnyCase.includes(code)) mistakes.push({ what: what.replace(/=[^>]*'$/s, "'"), steps });
  }
  return { mistakes, corrected };
}

export async function diagnose(attempt: Attempt): Promise<Diagnosis> {
  const { spelling, mistake } = await readCommand(attempt);
  const mistakes = mistake === undefined ? [] : [mistake];
  if (spelling === undefined) return { mistakes };
  const { command } = spelling;
  if (command.kind === 'passed') return { mistakes };
  const positions = wordPositions(attempt.args).slice(0, spelling.words.length);
  // Options that precede the command go last, where one that takes several values can't take the arguments.
  const rest = attempt.args.filter((_, at) => !positions.includes(at));
  const leading = rest.includes('--') ? [] : rest.splice(0, (positions.at(-1) ?? -1) + 1 - positions.length);
  const read = await readArguments(attempt, command, [...rest, ...leading]);
  const corrected = [...command.name.split(' '), ...read.corrected];
  const stray = findStrayValue(corrected);
  mistakes.push(...read.mistakes);
  if (stray !== undefined) mistakes.push({ what: stray.what, steps: [{ text: stray.hint }] });
  const isCorrected = mistakes.length > 0 && mistakes.every((each) => each.isCorrected);
  return { mistakes, command, ...(isCorrected && { corrected }) };
}
