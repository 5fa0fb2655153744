import { resolve } from 'node:path';
import type { ExitCode } from '../../errors.js';
import type { PassphraseSource } from '../../workspace/authority.js';
import { passphraseVariable, passwordVariable } from '../given-secrets.js';
import { plainVariable, type Terminal } from '../terminal.js';

/** The environment of a command. */
export interface Context {
  readonly terminal: Terminal;
  /** DIR, absolute. */
  readonly dir: string;
  /** ` --dir DIR` as it was typed, for commands in messages; empty where DIR is the default. */
  readonly flag: string;
  /** Aborted by Ctrl-C. */
  readonly signal: AbortSignal;
  readonly now: () => Date;
  /** Supplies the passphrase of the CA key. */
  readonly passphrases: PassphraseSource;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Runs another command on the same DIR. */
  readonly run: (words: readonly string[]) => Promise<ExitCode>;
}

/** Options by their long names in camel case, and arguments by their names where no option has the same one. */
export type Given = Readonly<Record<string, string | boolean | readonly string[] | undefined>>;

/** The value of an option that takes one. */
export const textOf = (value: Given[string]): string | undefined => (typeof value === 'string' ? value : undefined);

/** The absolute path of a file or folder. */
export const pathOf = (value: Given[string]): string | undefined =>
  typeof value === 'string' ? resolve(value) : undefined;

/** The values of an option or argument that takes several. */
export const listOf = (value: Given[string]): readonly string[] => (Array.isArray(value) ? value.map(String) : []);

/** Arguments in their order. */
export type Operands = readonly (string | undefined)[];

/** Options, arguments or examples, each with what it means; in the order of --help. */
export type Texts = Readonly<Record<string, string>>;

interface Described {
  /** Words: `init`, `cert list`. */
  readonly name: string;
  readonly summary: string;
  /** Command lines. */
  readonly examples: Texts;
}

/** A command whose options commander parses. */
export interface ParsedCommand extends Described {
  readonly kind?: never;
  /** In commander's syntax: `<name>`, `[file]`. */
  readonly arguments?: Texts;
  /** In commander's syntax: `--answers <file>`. */
  readonly options?: Texts;
  /** Runs if no command is given. */
  readonly isDefault?: true;
  /** Whether it changes DIR. It then holds DIR's lock from reading the plan to writing the last file. */
  readonly changesDir?: true | ((given: Given) => boolean);
  /** Whether it copies the Node.js that runs it to other machines. */
  readonly copiesNode?: true;
  /** Imports the command's code when it runs. */
  load(): Promise<Run>;
}

/** Without an exit code it is done. */
type Run = (context: Context, given: Given, operands: Operands) => Promise<ExitCode> | Promise<void>;

/** A command that parses its own arguments. */
interface PassedCommand extends Described {
  readonly kind: 'passed';
  load(): Promise<(args: readonly string[]) => Promise<ExitCode>>;
}

export type CliCommand = ParsedCommand | PassedCommand;

/** Commands by their names. */
export type Catalogue = Readonly<Record<string, Omit<ParsedCommand, 'name'> | Omit<PassedCommand, 'name'>>>;

export const jsonOption: Texts = { '--json': 'print the result as JSON' };
export const yesOption: Texts = { '-y, --yes': 'accept the defaults without asking' };

export const defaultDir = './quorate';

/** What every command takes, besides --help. */
export const globalOptions: Texts = {
  '--dir <dir>': `folder of the cluster (default: QUORATE_DIR, else ${defaultDir})`,
  '--ca-passphrase-fd <n>': `read the passphrase of the CA key, or the PIN of its token, from this file descriptor; ${passphraseVariable} does the same`,
  '--no-color': 'no colours; NO_COLOR does the same',
  '--plain': `redraw nothing, for screen readers; ${plainVariable} does the same`,
};

/** Which store, and as whom, for commands on one that need not be a plan's. */
export const connectionOptions: Texts = {
  '--endpoints <urls...>': 'use this cluster instead of the one in DIR: https://HOST:PORT, one or more',
  '--cacert <file>': 'CA certificate to verify its servers with',
  '--cert <file>': 'client certificate',
  '--key <file>': 'key of the client certificate',
  '--user <name>': `user to sign in as; the password is read from ${passwordVariable}`,
};
