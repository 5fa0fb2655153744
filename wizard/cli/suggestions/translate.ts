// Rewrites a command line with the tables of synonyms.ts. A valid command line keeps its meaning.

import type { CliCommand } from '../command.js';
import { isCommandWord } from './command-words.js';
import { findCommand, firstWords, flagOf, flagsOf, isKnown, isOption, type Line, startsWith } from './line.js';
import { formatOptions, nouns, options, phrases, textFormats, verbs } from './synonyms.js';

const wordsOf = (phrase: string): string[] => phrase.split(' ').filter((word) => word !== '' && word !== '$');

/**
 * Whether the words mean different things in etcdctl and kubectl: `get users` reads a key in one, and lists users in
 * the other. Such a line is not run. The wrong guess would succeed with no output, and `del role shop` would delete
 * every key from "role" to "shop".
 */
export const isAmbiguous = ([verb = '', what = '']: readonly string[]): boolean =>
  ['get', 'del', 'watch'].includes(verb) && isCommandWord(what);

/** Replaces the longest phrase that the words begin with. */
function replacePhrase(words: readonly string[]): readonly string[] | undefined {
  const [found] = [...phrases].filter(([typed]) => startsWith(words, typed)).sort(([a], [b]) => b.length - a.length);
  if (found === undefined) return undefined;
  const [typed, meant] = found;
  return [...wordsOf(meant), ...words.slice(wordsOf(typed).length)];
}

/** Applies one rewrite towards Quorate's own words. Returns undefined if none applies. */
function rewrite(words: readonly string[]): readonly string[] | undefined {
  const [first = '', second = '', ...more] = words;
  const noun = nouns.get(first);
  if (noun === undefined) {
    const isVerbFirst = nouns.has(second) && !['put', 'set', ...firstWords].includes(first);
    return isVerbFirst ? [second, first, ...more] : replacePhrase(words);
  }
  // Only a path counts as a file, so that `backup schedule` saves no snapshot of that name.
  if (first === 'backup' && /[./]/.test(second)) return ['snapshot', 'save', second, ...more];
  if (words.length === 1) return replacePhrase(words) ?? (noun === first ? undefined : [noun]);
  const verb = verbs.get(second) ?? second;
  if (noun === first && verb === second) return replacePhrase(words);
  const own = [noun, verb, ...more];
  return replacePhrase(own) ?? own;
}

export function translateWords(words: readonly string[]): readonly string[] {
  const next = isKnown(words) || isAmbiguous(words) ? undefined : rewrite(words);
  return next === undefined ? words : translateWords(next);
}

/** Go programs accept `-json` for `--json`. */
export const withTwoDashes = (flag: string): string => flag.replace(/^-(?=[a-z][a-z-]{2})/, '--');

function translateFormat(command: CliCommand, format: string): readonly string[] | undefined {
  if (!flagsOf(command).has('--json')) return undefined;
  if (format === 'json') return ['--json'];
  return textFormats.includes(format) ? [] : undefined;
}

/**
 * Translates the option at the start of the arguments.
 * @returns All arguments with that option replaced, or undefined if it has no synonym.
 */
function translateOption(command: CliCommand, [typed = '', ...after]: readonly string[]): string[] | undefined {
  const flags = flagsOf(command);
  const arg = typed.replace(/^(-[ow])(json|table|wide)$/, '$1=$2');
  const flag = withTwoDashes(flagOf(arg));
  const attached = arg.includes('=') ? [arg.slice(arg.indexOf('=') + 1)] : [];
  if (formatOptions.includes(flag) && !flags.has(flag)) {
    const [format = '', ...others] = [...attached, ...after];
    const meant = translateFormat(command, format);
    if (meant !== undefined) return [...meant, ...others];
    // Treat it as --out only if the value looks like a path: `-o yaml` must not write to ./yaml.
    if (!/^[^=]*[./]/.test(format)) return undefined;
  }
  const meant = flags.has(flag) ? flag : (options.get(`${command.name} ${flag}`) ?? options.get(flag));
  if (meant === undefined || !wordsOf(meant).every((each) => flags.has(each))) return undefined;
  if (flags.get(meant) === true) return [[meant, ...attached].join('='), ...after];
  return attached.every((value) => value === 'true') ? [...wordsOf(meant), ...after] : undefined;
}

function translateOptions(command: CliCommand, args: readonly string[]): readonly string[] {
  const flags = flagsOf(command);
  const done: string[] = [];
  let rest = [...args];
  for (let arg = rest[0]; arg !== undefined && arg !== '--'; arg = rest[0]) {
    const isValid = !isOption(arg) || flags.has(arg) || flags.get(flagOf(arg)) === true;
    const translated = isValid ? undefined : translateOption(command, rest);
    if (translated === undefined) done.push(...rest.splice(0, flags.get(arg) === true ? 2 : 1));
    else rest = translated;
  }
  return [...done, ...rest];
}

/**
 * Moves the arguments of a `kv` command from `rest` to `words`. This relies on no `kv` option taking several values.
 */
function separateArguments(command: CliCommand, { words, rest }: Line): Line {
  const flags = flagsOf(command);
  const isArgument = (arg: string, at: number): boolean => !isOption(arg) && flags.get(rest[at - 1] ?? '') !== true;
  return { words: [...words, ...rest.filter(isArgument)], rest: rest.filter((arg, at) => !isArgument(arg, at)) };
}

/**
 * Rewrites other spellings of an ambiguous line, such as `kv rm key a` and `del --as root key a`, to the form that
 * `isAmbiguous` recognizes. Two keys form a range only after etcdctl's `del`; `delete keys a b` names two keys.
 */
function findAmbiguousForm(typed: Line, command: CliCommand, line: Line): Line | undefined {
  const isExplicit = isKnown(typed.words) || ['--', '--prefix', '--from-key'].some((flag) => line.rest.includes(flag));
  if (isExplicit || !command.name.startsWith('kv ')) return undefined;
  const { words, rest } = separateArguments(command, line);
  const [, verb = '', ...keys] = words;
  if (isAmbiguous([verb, ...keys])) return { words: [verb, ...keys], rest };
  const listsKeys = verb === 'del' && typed.words[0] !== 'del' && keys.length > 1;
  return listsKeys ? { words: [verb, 'keys', ...keys], rest } : undefined;
}

export function translate(line: Line): Line {
  const translated = translateWords(line.words);
  const words = translated.filter((word) => !isOption(word));
  const rest = [...translated.filter(isOption), ...line.rest];
  const command = findCommand(words);
  if (command === undefined) return { words, rest };
  const result = { words, rest: translateOptions(command, rest) };
  return findAmbiguousForm(line, command, result) ?? result;
}
