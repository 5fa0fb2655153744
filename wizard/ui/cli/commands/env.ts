import { join } from 'node:path';
import { readText } from '#pki';
import { quoteShell } from '#templates';
import { removeRelocation } from '../../../artifacts/kit-relocation.ts';
import { kitFiles } from '../../../dir/layout.ts';
import { requireIssuedKit } from '../../../operations/users/issued-kit.ts';
import { withPathsIn } from '../../../operations/users/kit-folder.ts';
import { invalidAnswerError } from '../../../operations/users/refusals.ts';
import { rootUserAndRole } from '../../../plan/plan.ts';
import { command } from '../../../util/errors/hints.ts';
import type { Options } from '../catalogue/options.ts';
import type { Context } from '../command.ts';
import type { CommandResult } from '../result.ts';
import { readWorkspace } from './plan-file.ts';

/** Puts backslashes outside the quotes, because fish, unlike a POSIX shell, reads them as escapes inside too. */
const quoteForAnyShell = (path: string): string => path.split('\\').map(quoteShell).join('\\\\');

/** Runs `quorate env`. It prints no secret: the shell reads a password from the kit's file. */
export async function envCommand(context: Context, { user: typed }: Options<'env'>): Promise<CommandResult> {
  const { terminal, dir } = context;
  const name = typed ?? rootUserAndRole;
  const { user, folder } = await requireIssuedKit(await readWorkspace(context), name);
  if (user.key === 'elsewhere')
    throw invalidAnswerError(
      `only ${name} has the key of this kit`,
      `to see what they may do: ${command('user show', name)}`,
    );
  const settings = removeRelocation(await readText(join(dir, kitFiles(name).environment)), name);
  // Without comments, and with semicolons, the lines also work if `eval` gets them as one.
  // The paths are inserted last, because they may have line breaks.
  const lines = withPathsIn('.', name, settings)
    .split('\n')
    .filter((line) => !/^(#|$)/.test(line))
    .map((line) => withPathsIn(folder, name, line, quoteForAnyShell));
  if (terminal.stdoutIsTerminal)
    terminal.next('to set them in this shell', `eval "$(${command('env', ...(typed === undefined ? [] : [typed]))})"`);
  return { text: () => terminal.result(lines.map((line) => `${line};`).join('\n')) };
}
