// Reads the password for `--password-stdin`.

import { join } from 'node:path';
import { kitFiles } from '../../dir/layout.ts';
import { readPassword, validatePassword } from '../../dir/passwords.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { usageError } from '../../util/errors/usage.ts';
import type { Context } from './command.ts';
import { readSecretFromStdin } from './given-secrets.ts';
import { askNewSecret } from './prompts/ask.ts';

const flag = '--password-stdin';
const hint = `give the password as one line of UTF-8, for example: ${flag} < password.txt`;

/**
 * Reads and validates a password from stdin. At a terminal it uses a hidden prompt, so that the input is not echoed.
 */
export async function readPasswordFromStdin({ terminal }: Context, user: string): Promise<string> {
  if (terminal.interactive) return askNewSecret(`New password of ${user}`, validatePassword);
  const password = await readSecretFromStdin(flag, 'password', hint);
  const finding = validatePassword(password);
  if (finding !== undefined) throw usageError(`${flag}: ${finding.what}`, hint);
  return password;
}

/** Reads the password for `user add`. Fails if several users are named, or the user's kit has another password. */
export async function readPasswordOfNewUser(context: Context, [name, ...others]: readonly string[]): Promise<string> {
  if (name === undefined || others.length > 0)
    throw usageError(`${flag} takes one user`, 'add them one at a time, or generate their passwords with --password');
  const password = await readPasswordFromStdin(context, name);
  const present = await readPassword(join(context.dir, kitFiles(name).password));
  if (present !== undefined && present !== password)
    throw new WizardError('answer-refused', `the client kit of ${name} has another password`, {
      hint: [{ text: 'to replace it', command: ['user', 'passwd', name, flag] }],
    });
  return password;
}
