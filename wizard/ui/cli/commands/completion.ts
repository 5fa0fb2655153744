import { completionScripts, shells } from '#templates';
import { usageError } from '../../../util/errors/usage.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';

export async function completionCommand({ terminal }: Context, { shell }: Options<'completion'>): Promise<void> {
  const known = shells.find((each) => each === shell);
  if (known === undefined)
    throw usageError(`there is no completion for ${JSON.stringify(shell)}`, `${shells.join(', ')} are known`);
  terminal.bytes(completionScripts[known]);
}
