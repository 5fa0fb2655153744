import { WizardError } from '../../../util/errors/errors.ts';
import { usageError } from '../../../util/errors/usage.ts';
import { formatNames } from '../../../util/format.ts';
import type { Context, GlobalOptions } from '../command.ts';
import { confirmChange } from '../prompts/ask.ts';

/**
 * Asks for confirmation of an irreversible action, unless `--yes` was given.
 * @throws {@link WizardError} `usage` if there is no terminal, or `cancelled` if the user declines.
 */
export async function requireConfirmation(
  { terminal }: Context,
  { yes }: GlobalOptions,
  question: string,
  unchanged = 'nothing was changed',
): Promise<void> {
  if (yes === true) return;
  if (!terminal.interactive)
    throw usageError("this can't be undone, and there is no terminal to ask for confirmation", '--yes confirms it');
  if (!(await confirmChange(question))) throw new WizardError('cancelled', `cancelled: ${unchanged}`);
}

/**
 * Creates a callback that confirms revoking the certificates of users who were deleted from the plan.
 * @param code - the error's code without `--yes` or a terminal
 */
export const revocationPrompt =
  (context: Context, given: GlobalOptions, code: 'usage' | 'unconfirmed' = 'usage') =>
  async (names: readonly string[]): Promise<void> => {
    const question = `The plan no longer has ${formatNames(names)}. Remove them, and revoke their certificates? This can't be undone.`;
    if (given.yes !== true && !context.terminal.interactive)
      throw new WizardError(
        code,
        `the plan no longer has ${formatNames(names)}, and removing a user can't be undone; nothing was changed`,
        { hint: '--yes confirms it' },
      );
    await requireConfirmation(context, given, question);
  };
