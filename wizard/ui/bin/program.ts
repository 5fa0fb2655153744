import { completionSubcommand } from '#templates/shell';
import { type ExitCode, exitCodes } from '../../util/errors/errors.ts';
import type { Invocation } from './command-line.ts';

/** A member needs LMDB, like the ledger, whose loader explains a system that is too old for it. */
async function explainLoadError(error: unknown): Promise<never> {
  await (await import('#pki')).loadLedgerEngine();
  throw error;
}

/**
 * Runs one command line. `serve` and shell completion bypass the parser, because their startup time matters.
 * @throws what the command throws
 */
export async function runCli(invocation: Invocation): Promise<ExitCode> {
  const { args, terminal, environment } = invocation;
  const [name, ...rest] = args;
  if (name === completionSubcommand) {
    const { renderCompletions } = await import('../cli/completion/complete.ts');
    terminal.bytes(await renderCompletions(rest, environment));
    return exitCodes.done;
  }
  if (name === 'serve') return (await import('../cli/commands/serve.ts').catch(explainLoadError)).serveCommand(rest);
  const { parseAndRun } = await import('./command-line.ts');
  return parseAndRun(invocation);
}
