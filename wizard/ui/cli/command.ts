import type { Session } from '../../dir/session.ts';
import type { Call, Effects } from '../../operations/steps/context.ts';
import type { ExitCode } from '../../util/errors/errors.ts';
import { passphraseVariable, passwordVariable } from './given-secrets.ts';
import type { OptionValues } from './option-types.ts';
import type { Passphrases } from './passphrases.ts';
import { plainModeVariable, type Terminal } from './terminal.ts';

/** The context in which a command runs. */
export interface Context extends Session {
  readonly terminal: Terminal;
  readonly passphrases: Passphrases;
  /** Whether `--dir` was given. */
  readonly hasDirOption: boolean;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Runs another command on the same DIR. The wizard uses it to execute its answers. */
  readonly run: (words: readonly string[]) => Promise<ExitCode>;
}

/** A command's positional arguments, in order. */
export type Operands = readonly (string | undefined)[];

/** Maps options, arguments or examples to their descriptions, in the order in which --help lists them. */
export type HelpTexts<Syntax extends string = string> = Readonly<Record<Syntax, string>>;

interface Described {
  readonly summary: string;
  /** Example command lines, each with an explanation. */
  readonly examples: HelpTexts;
}

/** A command whose options commander parses. */
export interface CommandEntry<Option extends string, Argument extends string> extends Described {
  readonly kind?: never;
  /** The positional arguments, in commander's syntax: `<name>`, `[file]`. */
  readonly arguments?: HelpTexts<Argument>;
  /** The options, in commander's syntax: `--json`, `--answers <file>`. */
  readonly options?: HelpTexts<Option>;
  /** Whether this command runs when no command is given. */
  readonly isDefault?: true;
  /** Selects the steps around the command. It is a function if the options decide what the command changes. */
  readonly effects?: Effects | ((given: OptionValues<Option>) => Effects);
  /** Whether it also takes endpoints from elsewhere: from DIR or a member's files, and from etcdctl's variables. */
  readonly findsEndpoints?: true;
  /** Whether the command copies the running Node.js binary to other machines. */
  readonly copiesNode?: true;
}

/**
 * Returns the entry unchanged. It keeps the option and argument strings as literal types, so that `Options` can be
 * inferred from them.
 */
export const defineCommand = <Option extends string = never, Argument extends string = never>(
  entry: CommandEntry<Option, Argument>,
): CommandEntry<Option, Argument> => entry;

export interface ParsedCommand extends CommandEntry<string, string> {
  /** The full command name: `init`, `cert list`. */
  readonly name: string;
}

/** The options that the steps honour, in any command that has them. */
type StepOptions = Pick<Call, 'dryRun' | 'restart' | 'replaceCa'>;

/** Describes a call of the command with these options, for the steps around it. */
export function callOf<Option extends string>(
  { name, effects }: Pick<CommandEntry<Option, string>, 'effects'> & { readonly name: string },
  given: OptionValues<Option> & StepOptions,
): Call {
  const { dryRun, restart, replaceCa } = given;
  return { name, ...(typeof effects === 'function' ? effects(given) : effects), dryRun, restart, replaceCa };
}

/** A command that parses its own arguments. */
interface PassedCommand extends Described {
  readonly kind: 'passed';
  readonly name: string;
}

export type CliCommand = ParsedCommand | PassedCommand;

export const jsonOption = { '--json': 'print the result as JSON' };
export const yesOption = { '-y, --yes': 'accept the defaults without asking' };

/** The options of a command that ends access. */
export const restartOptions = {
  '-y, --yes': 'do not ask, even before restarting the members of etcd to close open connections',
  '--no-restart': 'on etcd: leave connections and watches open that have lost their access',
};

export const expiryOptions = {
  '--until <date>':
    'when the roles end: the last day in UTC (2030-01-31), a time with its zone, a duration (8h, 30d), or never',
};

export const newRoleOptions = {
  '--read <prefixes...>':
    'create a role for the user that reads the keys with these prefixes. For a single key, give a role a permission with key: in the plan',
  '--write <prefixes...>': 'the same, for write access',
  '--readwrite <prefixes...>': 'the same, for read and write access',
};

export const defaultDir = './quorate';

/** The options that every command accepts, besides --help. */
export const globalOptions = {
  '--dir <dir>': `folder of the cluster (default: QUORATE_DIR, else ${defaultDir})`,
  '--ca-passphrase-fd <n>': `read the passphrase of the CA key, or the PIN of its token, from this file descriptor; ${passphraseVariable} does the same`,
  '--verbose': 'also print internal steps, serial numbers and other details',
  '--debug': 'print every remote command and request, without secrets',
  '--no-color': 'no colours; NO_COLOR does the same',
  '--plain': `redraw nothing, for screen readers; ${plainModeVariable} does the same`,
};

/** The parsed global options. They include --yes, which is accepted even by commands that ask for no confirmation. */
export type GlobalOptions = OptionValues<keyof typeof globalOptions | keyof typeof yesOption>;

/** Endpoint and credential options, for commands that work on any etcd cluster. */
export const connectionOptions = {
  '--endpoints <urls...>': 'use this cluster instead of the one in DIR: https://HOST:PORT, one or more',
  '--cacert <file>': 'CA certificate to verify its servers with',
  '--cert <file>': 'client certificate',
  '--key <file>': 'key of the client certificate',
  '--user <name>': `user to sign in as; the password is read from ${passwordVariable}`,
};

export type ConnectionOptions = OptionValues<keyof typeof connectionOptions>;

/** Options that select the release to install on hosts. */
export const restoreOptions = {
  '--identity <file>': 'your age key, for an encrypted backup',
  '--other-cluster': "accept another cluster's snapshot",
  '--keep-users': "also keep the snapshot's users whom this cluster does not know",
  '--skip-hash-check': 'accept a db file copied from a data folder, which has no checksum',
  '--bump-revision <n>': 'raise the revision by n; by default it is 1000000000 above the highest known',
  '--mark-compacted': 'with --bump-revision: compact up to the raised revision, so that clients restart their watches',
  '--keep-revision': 'do not raise the revision; clients that watch or cache keys then miss changes',
};

export const releaseOptions = {
  '--etcd <file>': 'with engine: etcd, install this etcd: a version to download, an official archive, or the binary',
  '--program <file>': 'install this release of Quorate, created by quorate program, instead of building one',
  '--node <file>':
    'change the Node.js of the included store, and of the portal and upkeep on hosts: an official archive, or a version to download',
};
