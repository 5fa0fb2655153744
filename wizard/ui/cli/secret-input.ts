import { generatePassword } from '../../dir/passwords.ts';
import { WizardError } from '../../util/errors/errors.ts';
import type { Finding } from '../../util/errors/finding.ts';
import { usageError } from '../../util/errors/usage.ts';
import { readSecretFromEnv, readSecretFromFd } from './given-secrets.ts';
import { askExistingSecret, askNewSecret } from './prompts/ask.ts';
import type { Terminal } from './terminal.ts';

// Reads a password from a prompt, a file descriptor or an environment variable. Never from an argument, which every
// user of the machine can read.

/** Where the password comes from; it is asked for if no source is given. */
export interface SecretInput {
  /** For prompts and messages: `password of app.p12`. */
  readonly what: string;
  /** Number of an open file descriptor, whose first line is read. */
  readonly descriptor: string | undefined;
  /** Name of an environment variable. */
  readonly variable: string | undefined;
  /** Whether to generate the password, and show it once. */
  readonly generate: boolean;
  /** Whether the password already exists. It is then asked for only once, and never generated. */
  readonly known?: boolean;
  /**
   * The prefix of the related options: `--password` for `--password-fd`, `--password-env` and `--generate-password`.
   */
  readonly flag: string;
  check(secret: string): Finding | undefined;
}

/**
 * Reads the password from its source, or prompts for it. A new password is asked for twice. An empty answer generates
 * one, which is shown once on stderr.
 */
export async function readSecret(input: SecretInput, terminal: Terminal): Promise<string> {
  const given = await givenSecret(input, terminal);
  if (given !== '' || input.known === true) return checked(given, input);
  const made = generatePassword();
  terminal.say(`${input.what}: ${made}\nit is shown only once and not stored: write it down now`);
  return made;
}

/** Reads or prompts for the password. Returns '' if one has to be generated. */
async function givenSecret(input: SecretInput, terminal: Terminal): Promise<string> {
  const { what, descriptor, variable, generate, flag, check } = input;
  const ways = [descriptor !== undefined, variable !== undefined, generate].filter(Boolean).length;
  if (ways > 1) throw usageError(`the ${what} is given by ${ways} options`, 'use only one of them');
  if (generate) return '';
  const read = await readSecretFromFd(`${flag}-fd`, descriptor, 'password');
  if (read !== undefined) return read;
  if (variable !== undefined) return present(readSecretFromEnv(process.env, variable) ?? '', variable, what);
  if (terminal.interactive && input.known === true) return askExistingSecret(`Enter the ${what}`);
  if (terminal.interactive) return askNewSecret(`Enter the ${what} (leave empty to generate one)`, check);
  const generated = input.known === true ? '' : `, or --generate${flag.slice(1)}`;
  throw usageError(`no ${what} given, and no terminal to ask on`, `use ${flag}-env NAME or ${flag}-fd N${generated}`);
}

/** Rejects an empty or unset variable, rather than treating it as a request to generate a password. */
function present(secret: string, variable: string, what: string): string {
  if (secret !== '') return secret;
  const hint = `set it to the ${what}, then run the command again`;
  throw new WizardError('answer-refused', `${variable} is empty`, { hint });
}

function checked(secret: string, { check }: SecretInput): string {
  const found = check(secret);
  if (found === undefined) return secret;
  throw new WizardError('answer-refused', found.what, { hint: found.hint });
}
