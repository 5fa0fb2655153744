import { checkFingerprint } from '../../../operations/users/approve.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { command } from '../../../util/errors/hints.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import { confirm } from '../prompts/ask.ts';

/** Checks the key against `--fingerprint`. Without that option or `--yes`, asks for confirmation at a terminal. */
export async function confirmKeyFingerprint(
  { terminal }: Context,
  { fingerprint, yes }: Options<'user approve'>,
  key: Parameters<typeof checkFingerprint>[0],
  roles: readonly string[],
): Promise<void> {
  if (typeof fingerprint === 'string') return checkFingerprint(key, fingerprint);
  if (yes === true || !terminal.interactive) return;
  if (await confirm(`Is the fingerprint the same, and should the user get the roles ${roles.join(', ')}?`)) return;
  throw new WizardError('cancelled', 'cancelled: nothing was changed');
}

/** Asks at a terminal whether to approve a role request. Rejects `--fingerprint`, because such a request has no key. */
export async function confirmRoleRequest(
  { terminal }: Context,
  { fingerprint, yes }: Options<'user approve'>,
  question: string,
): Promise<void> {
  if (fingerprint !== undefined)
    throw new WizardError('answer-refused', 'no key waits for approval, but a request for another role', {
      hint: `${command('access requests')} shows it; approve it without --fingerprint`,
    });
  if (yes === true || !terminal.interactive || (await confirm(question))) return;
  throw new WizardError('cancelled', 'cancelled: nothing was changed');
}
