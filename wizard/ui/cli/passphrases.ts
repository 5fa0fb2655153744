import type { PkiError } from '#pki';
import type { PassphraseSource } from '../../dir/authority.ts';
import { usageError } from '../../util/errors/usage.ts';
import { newPassphraseVariable, passphraseVariable, readSecretFromFdOrEnv } from './given-secrets.ts';
import { askExistingSecret, askNewSecret } from './prompts/ask.ts';
import type { Terminal } from './terminal.ts';

// Provides the passphrase of the CA key. It is read once per run, from a file descriptor, an environment variable or a
// prompt. It is never taken from an argument, which every user of the machine can read.

const maxTries = 3;

interface GivenPassphrases {
  readonly terminal: Terminal;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The unparsed value of `--ca-passphrase-fd`. */
  readonly descriptor: string | undefined;
  /** Whether to prompt for a new key's passphrase. False with --yes: the key then gets none unless one is given. */
  readonly askForNew: boolean;
}

// Recognizes the error by its fields: importing its class would load all of #pki for every --help.
const isAbout = (error: unknown, code: string): error is PkiError =>
  error instanceof Error && 'code' in error && error.code === code;

/** Obtains the CA key's passphrase when it is needed, and remembers it for the rest of the run. */
export class Passphrases implements PassphraseSource {
  #given: GivenPassphrases;
  #read: Promise<string | undefined> | undefined;
  /** The passphrase that opened the key, or the one for a new key. */
  #known: string | undefined;
  #new: Promise<string | undefined> | undefined;

  constructor(given: GivenPassphrases) {
    this.#given = given;
  }

  async open<T>(use: (passphrase?: string) => Promise<T>): Promise<T> {
    try {
      return await use(this.#known);
    } catch (error) {
      // A passphrase that opened one key need not open another one, such as a key on a token.
      const isOfOtherKey = this.#known !== undefined && isAbout(error, 'passphrase-wrong');
      if (!isOfOtherKey && !isAbout(error, 'passphrase-needed')) throw error;
      const given = await this.#readGiven();
      if (given !== undefined && given === this.#known) throw error;
      if (given === undefined && !this.#given.terminal.interactive) throw error;
      return given === undefined
        ? this.#ask(use, `${error.details.secret ?? 'passphrase'} of ${error.details.where}`)
        : this.#remember(use, given);
    }
  }

  /** Disables the prompt for a new key's passphrase. The key then gets none, unless one is given. */
  stopAskingForNew(): void {
    this.#given = { ...this.#given, askForNew: false };
  }

  /** Returns the passphrase for a new key, or undefined for none. A prompt asks twice, because the input is hidden. */
  forNew(): Promise<string | undefined> {
    this.#new ??= this.#readNew().then((passphrase) => {
      this.#known = passphrase;
      return passphrase;
    });
    return this.#new;
  }

  async #readNew(): Promise<string | undefined> {
    const given = await this.#readGiven();
    const { terminal, askForNew } = this.#given;
    if (given !== undefined || !askForNew || !terminal.interactive) return given;
    const passphrase = await askNewPassphrase('Passphrase for the CA key (Enter for none)');
    return passphrase === '' ? undefined : passphrase;
  }

  #readGiven(): Promise<string | undefined> {
    const { descriptor, environment } = this.#given;
    this.#read ??= readSecretFromFdOrEnv('--ca-passphrase-fd', descriptor, environment, passphraseVariable);
    return this.#read;
  }

  async #remember<T>(use: (passphrase?: string) => Promise<T>, passphrase: string): Promise<T> {
    const used = await use(passphrase);
    this.#known = passphrase;
    return used;
  }

  async #ask<T>(use: (passphrase?: string) => Promise<T>, what: string): Promise<T> {
    for (let attempt = 1; ; attempt += 1) {
      const passphrase = await askExistingSecret(`Enter the ${what}`);
      try {
        return await this.#remember(use, passphrase);
      } catch (error) {
        if (!isAbout(error, 'passphrase-wrong') || attempt === maxTries) throw error;
        this.#given.terminal.say(`${error.message}; tries left: ${maxTries - attempt}`);
      }
    }
  }
}

/** Asks for a new passphrase twice. An empty result means no passphrase. */
export async function askNewPassphrase(message: string): Promise<string> {
  const { passphraseProblems } = await import('#pki');
  return askNewSecret(message, (value) => {
    const reasons = passphraseProblems(value);
    return reasons.length === 0 ? undefined : { what: reasons.join('; ') };
  });
}

/** Reads and validates a new passphrase from a file descriptor or QUORATE_CA_NEW_PASSPHRASE. */
export async function readNewPassphrase(
  descriptor: string | undefined,
  environment: Readonly<Record<string, string | undefined>>,
): Promise<string | undefined> {
  const passphrase = await readSecretFromFdOrEnv('--new-passphrase-fd', descriptor, environment, newPassphraseVariable);
  const { passphraseProblems } = await import('#pki');
  const reasons = passphrase === undefined ? [] : passphraseProblems(passphrase);
  if (reasons.length > 0) throw usageError(reasons.join('; '));
  return passphrase;
}
