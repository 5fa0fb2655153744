import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { shells } from '#templates';
import { kitsFolder, membersFolder } from '../../../dir/layout.ts';
import { keyTypes } from '../../../plan/values.ts';
import { commands } from '../catalogue/catalogue.ts';
import { commandGroups } from '../catalogue/sections.ts';
import { defaultDir, globalOptions, type HelpTexts, type ParsedCommand } from '../command.ts';

/** A completion for the current word. The shell completes files and folders itself. */
export interface CompletionCandidate {
  readonly value: string;
  readonly description: string;
}

export type Completion = readonly CompletionCandidate[] | 'files' | 'folders';

type NameSource = 'users' | 'members' | 'roles';
type NameLister = (source: NameSource) => readonly string[] | Promise<readonly string[]>;

/** The position of the next word in a command line. */
interface Cursor {
  /** The command words so far, such as `cert` or `cert list`. Empty before the first word. */
  readonly path: string;
  readonly command: ParsedCommand | undefined;
  /** How many arguments of the command came before. */
  readonly operands: number;
  /** The option whose value may come next. */
  readonly option: string | undefined;
}

const start: Cursor = { path: '', command: undefined, operands: 0, option: undefined };

const optionsAt = ({ command }: Cursor): HelpTexts => ({ ...command?.options, ...globalOptions });

function after(cursor: Cursor, word: string): Cursor {
  const { path, option, operands } = cursor;
  if (word.startsWith('-')) {
    const named = Object.keys(optionsAt(cursor)).find((flags) => flags.split(/[ ,]+/).includes(word));
    return { ...cursor, option: /[<[]/.test(named ?? '') ? named : undefined };
  }
  if (option !== undefined) return { ...cursor, option: option.includes('...') ? option : undefined };
  const longer = path === '' ? word : `${path} ${word}`;
  const command = commands.find(({ name }) => name === longer);
  if (command !== undefined && command.kind !== 'passed') return { ...start, path: longer, command };
  return longer in commandGroups ? { ...start, path: longer } : { ...cursor, operands: operands + 1 };
}

/**
 * Returns the completions for the last word.
 * @param words - The words after the program's name; the last one may be empty.
 * @param namesOf - Lists the names of the cluster's users, members or roles.
 */
export async function completeCommandLine(words: readonly string[], namesOf: NameLister): Promise<Completion> {
  const typed = words.at(-1) ?? '';
  // bash splits `--dir=x` into three words, so drop the `=`.
  const cursor = words
    .slice(0, -1)
    .filter((word) => word !== '=')
    .reduce(after, start);
  const { command, option, operands } = cursor;
  const matching = (candidates: readonly CompletionCandidate[]) =>
    candidates.filter(({ value }) => value.startsWith(typed));
  if (typed.startsWith('-')) return matching(Object.entries(optionsAt(cursor)).map(candidateOf));
  const source = option === undefined ? sourceOfArgument(command, operands) : sourceOfOption(option);
  if (option === undefined && command === undefined) return matching(nextWords(cursor));
  if (source === 'files' || source === 'folders') return source;
  return matching((await valuesOf(source, namesOf)).map((value) => ({ value, description: '' })));
}

const candidateOf = ([flags, description]: readonly [string, string]): CompletionCandidate => ({
  value: /--[\w-]+/.exec(flags)?.[0] ?? flags,
  description,
});

async function valuesOf(source: CompletionSource, namesOf: NameLister): Promise<readonly string[]> {
  if (typeof source !== 'string') return source;
  if (source === 'bearers') return [...(await namesOf('members')), ...(await namesOf('users'))];
  return source === 'files' || source === 'folders' ? [] : namesOf(source);
}

/** Lists the command words that can follow: all commands and groups at the start, or a group's subcommands. */
function nextWords({ path }: Cursor): readonly CompletionCandidate[] {
  const begin = path === '' ? '' : `${path} `;
  const below = commands.filter(({ name }) => name.startsWith(begin));
  const words = new Map(
    below.map(({ name, summary }) => {
      const [word = '', ...more] = name.slice(begin.length).split(' ');
      return [word, more.length === 0 ? summary : (commandGroups[word] ?? '')];
    }),
  );
  return [...words].map(([value, description]) => ({ value, description }));
}

/**
 * What to complete a value with: paths, names from the cluster, or a fixed list. `bearers` means both users and
 * members, since both hold certificates.
 */
export type CompletionSource = 'files' | 'folders' | NameSource | 'bearers' | readonly string[];

const nothing: CompletionSource = [];

/** The completion source for each placeholder, as in `--out <folder>` and `[paths...]`. */
const byPlaceholder: Readonly<Record<string, CompletionSource>> = {
  file: 'files',
  files: 'files',
  path: 'files',
  paths: 'files',
  kit: 'files',
  members: 'members',
  folder: 'folders',
  dir: 'folders',
  roles: 'roles',
  user: 'users',
  who: 'users',
  shell: shells,
};

const byOption: Readonly<Record<string, CompletionSource>> = {
  '--user': 'users',
  '--member': 'members',
  '--key-type': keyTypes,
};

const byCommand: Readonly<Record<string, CompletionSource>> = {
  'cert ca-import': 'files',
  'cert ca-install': 'files',
  'cert export': 'bearers',
  'cert renew': 'bearers',
  'cert revoke': 'bearers',
  'cert show': 'bearers',
  'member remove': 'members',
  'member replace': 'members',
  'role grant': 'roles',
  'role remove': 'roles',
  'role revoke': 'roles',
  'user export': 'users',
  'user grant': 'users',
  'user remove': 'users',
  'user renew': 'users',
  'user reset': 'users',
  'user revoke': 'users',
  'user show': 'users',
};

const placeholderIn = (text: string): string => /[<[]([\w-]+)/.exec(text)?.[1] ?? '';

const sourceOfOption = (flags: string): CompletionSource =>
  byOption[flags.split(' ')[0] ?? ''] ?? byPlaceholder[placeholderIn(flags)] ?? nothing;

/**
 * Returns the completion source of a positional argument. A variadic last argument covers all later positions.
 * @param index - The argument's position, starting at 0.
 */
function sourceOfArgument(command: ParsedCommand | undefined, index: number): CompletionSource {
  const known = Object.keys(command?.arguments ?? {});
  const last = known.at(-1);
  const argument = known[index] ?? (last?.includes('...') ? last : undefined);
  if (command === undefined || argument === undefined) return nothing;
  if (placeholderIn(argument) === 'roles') return 'roles';
  return byCommand[command.name] ?? byPlaceholder[placeholderIn(argument)] ?? nothing;
}

/** Lists users or members by their folders in DIR, because parsing the plan is too slow for tab completion. */
function namesIn(dir: string, source: 'users' | 'members'): readonly string[] {
  try {
    const entries = readdirSync(join(dir, source === 'users' ? kitsFolder : membersFolder), { withFileTypes: true });
    return entries.filter((entry) => !entry.isFile()).map(({ name }) => name);
  } catch {
    return [];
  }
}

/** The response to a shell's completion request. The last word is the one being completed. */
export async function renderCompletions(
  words: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): Promise<string> {
  const at = words.indexOf('--dir');
  const given = at === -1 ? undefined : words.slice(at + 1, -1).find((word) => word !== '=');
  const dir = given || environment.QUORATE_DIR || defaultDir;
  const completion = await completeCommandLine(words, async (source) =>
    source === 'roles' ? (await import('./roles.ts')).rolesIn(dir) : namesIn(dir, source),
  );
  if (typeof completion === 'string') return `\t${completion}\n`;
  return completion.map(({ value, description }) => `${value}\t${description}\n`).join('');
}
