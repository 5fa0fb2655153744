import type { PlanView, Session } from '../dir/session.js';
import type { ExitCode } from '../errors/errors.js';
import type { GuardOptions } from '../runtime/runtime.js';
import { passphraseVariable, passwordVariable } from './given-secrets.js';
import type { OptionValues } from './option-types.js';
import type { Passphrases } from './passphrases.js';
import { plainModeVariable, type Terminal } from './terminal.js';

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

/** Arguments in their order. */
export type Operands = readonly (string | undefined)[];

/** Options, arguments or examples, each with what it means; in the order of --help. */
export type HelpTexts<Syntax extends string = string> = Readonly<Record<Syntax, string>>;

interface Described {
  readonly summary: string;
  /** Command lines. */
  readonly examples: HelpTexts;
}

/** A command whose options commander parses. */
export interface CommandEntry<Option extends string, Argument extends string> extends Described {
  readonly kind?: never;
  /** In commander's syntax: `<name>`, `[file]`. */
  readonly arguments?: HelpTexts<Argument>;
  /** In commander's syntax: `--json`, `--answers <file>`. */
  readonly options?: HelpTexts<Option>;
  /** Runs if no command is given. */
  readonly isDefault?: true;
  /** Whether it changes DIR. It then holds DIR's lock from reading the plan to writing the last file. */
  readonly changesDir?: true | ((given: OptionValues<Option>) => boolean);
  /** Whether it can change the cluster without `changesDir`. An outdated copy of DIR is refused for both. */
  readonly changesCluster?: true | ((given: OptionValues<Option>) => boolean);
  /**
   * Whether it only appends to the ledger, which needs no lock. That counts as a change only if the plan has `admins`.
   */
  readonly changesLedger?: true;
  /**
   * How the command uses hosts. By default they are checked for a newer copy of DIR first, and receive changed
   * certificates afterwards. `deploy`: the command changes them itself. `none`: it needs no hosts, or must work
   * although DIR is outdated or has no CA.
   */
  readonly hosts?: (given: OptionValues<Option>) => GuardOptions['hosts'];
  /** By default, edits of the members that are not applied yet do not affect it. */
  readonly planView?: PlanView;
  /** Whether it copies the Node.js that runs it to other machines. */
  readonly copiesNode?: true;
}

/** Keeps the syntax of an entry's options and arguments in its type, from which `Options` is inferred. */
export const defineCommand = <Option extends string = never, Argument extends string = never>(
  entry: CommandEntry<Option, Argument>,
): CommandEntry<Option, Argument> => entry;

export interface ParsedCommand extends CommandEntry<string, string> {
  /** The full command name: `init`, `cert list`. */
  readonly name: string;
}

/** A command that parses its own arguments. */
interface PassedCommand extends Described {
  readonly kind: 'passed';
  readonly name: string;
}

export type CliCommand = ParsedCommand | PassedCommand;

export const jsonOption = { '--json': 'print the result as JSON' };
export const yesOption = { '-y, --yes': 'accept the defaults without asking' };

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

/** What every command takes, besides --help. */
export const globalOptions = {
  '--dir <dir>': `folder of the cluster (default: QUORATE_DIR, else ${defaultDir})`,
  '--ca-passphrase-fd <n>': `read the passphrase of the CA key, or the PIN of its token, from this file descriptor; ${passphraseVariable} does the same`,
  '--verbose': 'also print internal steps, serial numbers and other details',
  '--debug': 'print every remote command and request, without secrets',
  '--no-color': 'no colours; NO_COLOR does the same',
  '--plain': `redraw nothing, for screen readers; ${plainModeVariable} does the same`,
};

/** Commands without a confirmation also accept --yes. */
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
export const releaseOptions = {
  '--etcd <file>': 'with engine: etcd, install this etcd: a version to download, an official archive, or the binary',
  '--program <file>':
    'with engine: included, install this release, created by quorate program, instead of building one',
  '--node <file>': 'with engine: included, the Node.js for the release: an official archive, or a version to download',
};
