// Other names of commands and options. Each means exactly the same, so its command is run. A guess that is only similar
// gets an error from suggestions/.

import type { CliCommand } from '../command.ts';
import { commands } from './catalogue.ts';

/** The aliases of a subcommand in every group that has it. */
export const subcommandAliases: ReadonlyMap<string, readonly string[]> = new Map([
  ['add', ['create']],
  ['remove', ['delete', 'rm']],
  ['list', ['ls']],
  ['show', ['get', 'describe', 'inspect']],
]);

const aliasesByName: ReadonlyMap<string, readonly string[]> = new Map([
  ['user', ['users']],
  ['role', ['roles']],
  ['member', ['members']],
  ['cert', ['certs', 'certificate']],
  ['status', ['health']],
  ['plan', ['diff']],
  ['compact', ['compaction']],
  ['user grant', ['grant-role']],
  ['user revoke', ['revoke-role']],
]);

/** Returns the aliases of the last word of a command or group. */
export const aliasesOf = (words: readonly string[]): readonly string[] =>
  aliasesByName.get(words.join(' ')) ?? subcommandAliases.get(words[1] ?? '') ?? [];

/** Further places in the tree of commands, which --help does not list. */
const shortcuts: Readonly<Record<string, readonly string[]>> = {
  'kv put': ['put'],
  restart: ['member restart'],
  status: ['endpoint health', 'endpoint status'],
  'user show': ['describe user'],
};

/** One way to type a command. */
export interface Spelling {
  readonly command: CliCommand;
  readonly words: readonly string[];
}

/** The tree of commands. The shortcuts come last, when the groups exist. */
export const places: readonly (Spelling & { readonly isShortcut: boolean })[] = [
  ...commands.map((command) => ({ command, words: command.name.split(' '), isShortcut: false })),
  ...commands.flatMap((command) =>
    (shortcuts[command.name] ?? []).map((path) => ({ command, words: path.split(' '), isShortcut: true })),
  ),
];

function withAliases(path: readonly string[]): (readonly string[])[] {
  const last = path.at(-1);
  if (last === undefined) return [[]];
  return withAliases(path.slice(0, -1)).flatMap((start) => [last, ...aliasesOf(path)].map((word) => [...start, word]));
}

export const spellings: readonly Spelling[] = places.flatMap(({ command, words: path }) =>
  withAliases(path).map((words) => ({ command, words })),
);

/** Returns the name of the group that a word stands for, such as `user` for `users`. */
export const groupOf = (word: string | undefined): string | undefined =>
  commands
    .flatMap(({ name }) => name.split(' ').slice(0, -1))
    .find((group) => [group, ...aliasesOf([group])].includes(word ?? ''));

/** Finds the command that the words begin with. Undefined if there is none, as for a group without a subcommand. */
export function findSpelling(typed: readonly string[]): Spelling | undefined {
  const name = typed.slice(0, groupOf(typed[0]) === undefined ? 1 : 2).join(' ');
  return spellings.find(({ words }) => [name, typed.slice(0, 2).join(' ')].includes(words.join(' ')));
}

/** Other names of an option, which --help does not list. */
interface OptionAlias {
  /** The names in commander's syntax, without the value. */
  readonly flags: string;
  readonly option: string;
  /** The only command or group in which the alias is unambiguous. */
  readonly within?: string;
}

const optionAliases: readonly OptionAlias[] = [
  { flags: '--client-port', option: '--port', within: 'init' },
  { flags: '--nodes', option: '--members', within: 'init' },
  { flags: '--rw', option: '--readwrite' },
  // After `invite`, it may as well mean the link.
  { flags: '--expires', option: '--until', within: 'user' },
  { flags: '-n, --tail', option: '--lines', within: 'logs' },
];

/** Returns the aliases that apply to a command, if it has their options. */
export const optionAliasesOf = ({ name }: CliCommand): readonly OptionAlias[] =>
  optionAliases.filter(({ within }) => within === undefined || within === name.split(' ')[0]);

/** The options of `init` that are short for `--set`, with the fields that they set. */
export const fieldsByOption: ReadonlyMap<string, string> = new Map([
  ['--days', 'pki.certDays'],
  ['--ca-days', 'pki.caDays'],
  ['--peer-port', 'members[*].peerPort'],
  ['--image', 'cluster.image'],
  ['--memory-max', 'cluster.systemd.Service.MemoryMax'],
  ['--cpu-quota', 'cluster.systemd.Service.CPUQuota'],
  ['--limit-nofile', 'cluster.systemd.Service.LimitNOFILE'],
  // Flags of etcd that have a field of their own.
  ['--initial-cluster-token', 'cluster.name'],
  ['--cipher-suites', 'cluster.cipherSuites'],
]);
