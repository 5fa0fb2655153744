import { completionScripts, shells } from '#templates';
import { usageError } from '../../../util/errors/usage.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import type { CommandResult } from '../result.ts';

export async function completionCommand(
  { terminal }: Context,
  { shell }: Options<'completion'>,
): Promise<CommandResult> {
  const known = shells.find((each) => each === shell);
  if (known === undefined)
    throw usageError(`there is no completion for ${JSON.stringify(shell)}`, `${shells.join(', ')} are known`);
  return { text: () => terminal.bytes(completionScripts[known]) };
}
