import { setMaxListeners } from 'node:events';
import { errorCodeLine } from '../../members/runtime/log-patterns.ts';
import { asCancelled, exitCodes } from '../../util/errors/errors.ts';
import { isStoreError } from '../../util/errors/store-hints.ts';
import { commands } from '../cli/catalogue/catalogue.ts';
import { secretVariables } from '../cli/given-secrets.ts';
import { createCommandRewriter } from '../cli/invocation.ts';
import { reportError } from '../cli/report.ts';
import { plainModeVariable, Terminal } from '../cli/terminal.ts';
import { runCli } from './program.ts';

// Loaded by start.ts: sets up the process's streams and signal handlers, and runs the command line.

const args = process.argv.slice(2);
const colorless = args.includes('--no-color') || (process.env.NO_COLOR ?? '') !== '';
// The prompts' colours are decided by Node, which reads the variable.
if (colorless) process.env.NO_COLOR = '1';
// Prompts are created in many places, so they read this mode from the environment.
if (args.includes('--plain') || process.env.TERM === 'dumb') process.env[plainModeVariable] = '1';
const plain = (process.env[plainModeVariable] ?? '') !== '';

const { stdout, stderr, stdin } = process;
const typed = createCommandRewriter(commands.map(({ name }) => name));
const terminal = new Terminal({ stdout, stderr, stdin, colors: !colorless, plain, typed });

// `quorate plan | head` is not an error.
stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(exitCodes.done);
});

// Child processes must not inherit the secrets.
const environment = { ...process.env };
for (const secret of secretVariables) delete process.env[secret];

/** The delay before a forced exit: a connection to an unresponsive server would keep the process alive forever. */
const leftOpenMs = 500;

const controller = new AbortController();
// Every pending call adds a listener, so hundreds of them do not indicate a leak.
setMaxListeners(0, controller.signal);
process.on('SIGINT', () => {
  // The first Ctrl-C cancels gracefully; the second exits immediately.
  terminal.releaseMessages();
  if (controller.signal.aborted) process.exit(exitCodes.cancelled);
  controller.abort();
});

/** How long a command may take to cancel after SIGTERM, whose sender may not send another signal. */
const terminationMs = 30_000;

/** A repeated SIGTERM does not exit immediately, because `timeout` and `npx` deliver a single one twice. */
function terminate(): void {
  terminal.releaseMessages();
  controller.abort();
  setTimeout(() => process.exit(exitCodes.cancelled), terminationMs).unref();
}

// A member has its own handler, and takes as long as its shutdown needs.
if (args[0] !== 'serve') process.on('SIGTERM', terminate);

export async function runProcess(): Promise<void> {
  try {
    process.exitCode = await runCli({
      args,
      environment,
      terminal,
      signal: controller.signal,
      now: () => new Date(),
    });
  } catch (error) {
    process.exitCode = reportError(terminal, controller.signal.aborted ? asCancelled(error) : error);
    if (args[0] === 'serve' && process.exitCode === exitCodes.usage) process.exitCode = exitCodes.invalidFlag;
    else if (args[0] === 'serve' && isStoreError(error)) terminal.say(errorCodeLine(error));
  }
  setTimeout(() => process.exit(), leftOpenMs).unref();
}
