// Warns when a command outdates the installers in DIR. An old installer may lack a user's removal or a revocation.

import { findOutdatedInstallers, type OutdatedInstallers } from '../../members/runtime/written-installers.ts';
import { type ExitCode, WizardError } from '../../util/errors/errors.ts';
import { renderCommand } from '../../util/errors/hints.ts';
import type { Context } from './command.ts';

/** A damaged state file is left to the command, which reports or repairs it. */
const findIfReadable = (dir: string): Promise<OutdatedInstallers | undefined> =>
  findOutdatedInstallers(dir).catch((error: unknown) => {
    if (error instanceof WizardError) return undefined;
    throw error;
  });

export async function watchInstallers({ terminal, dir }: Context, run: () => Promise<ExitCode>): Promise<ExitCode> {
  const before = await findIfReadable(dir);
  const code = await run();
  const after = await findIfReadable(dir);
  if (after !== undefined && after.what !== before?.what)
    terminal.warn(`${after.what}; delete old installers, or write them again: ${renderCommand(after.command)}`);
  return code;
}
