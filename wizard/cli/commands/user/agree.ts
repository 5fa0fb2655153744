import { WizardError } from '../../../errors.js';
import { checkFingerprint } from '../../../operations/users/approve.js';
import { confirm } from '../../questions/ask.js';
import type { Context } from '../command.js';
import type { Options } from '../options.js';

/** Compares the key with `--fingerprint`, or asks. @throws WizardError `answer-refused`, `cancelled` */
export async function confirmKeyFingerprint(
  { terminal }: Context,
  { fingerprint, yes }: Options,
  key: Parameters<typeof checkFingerprint>[0],
  roles: readonly string[],
): Promise<void> {
  if (typeof fingerprint === 'string') return checkFingerprint(key, fingerprint);
  if (yes === true || !terminal.interactive) return;
  if (await confirm(`Is the fingerprint the same, and should the user get the roles ${roles.join(', ')}?`)) return;
  throw new WizardError('cancelled', 'cancelled: nothing was changed');
}
