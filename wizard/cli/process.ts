import { setMaxListeners } from 'node:events';
import { asCancelled, exitCodes } from '../errors.js';
import { commands } from './commands/catalogue.js';
import { secretVariables } from './given-secrets.js';
import { runCli } from './program.js';
import { reportError } from './report.js';
import { plainModeVariable, Terminal } from './terminal.js';
import { createCommandRewriter } from './typed.js';

// What main.ts loads: this process's streams and signals around a command line.

const args = process.argv.slice(2);
const colorless = args.includes('--no-color') || (process.env.NO_COLOR ?? '') !== '';
// The prompts' colours are decided by Node, which reads the variable.
if (colorless) process.env.NO_COLOR = '1';
// Prompts are asked from everywhere: what they go by is where they find it.
if (args.includes('--plain') || process.env.TERM === 'dumb') process.env[plainModeVariable] = '1';
const plain = (process.env[plainModeVariable] ?? '') !== '';

const { stdout, stderr, stdin } = process;
const typed = createCommandRewriter(commands.map(({ name }) => name));
const terminal = new Terminal({ stdout, stderr, stdin, colors: !colorless, plain, typed });

// `quorate plan | head` is no failure.
stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit(exitCodes.done);
});

// What is started from here does not get to know them.
const environment = { ...process.env };
for (const secret of secretVariables) delete process.env[secret];

/** A connection to a server that accepts it and says nothing would keep this process for ever. */
const leftOpenMs = 500;

const controller = new AbortController();
// Each call that is under way listens: hundreds at once are no leak.
setMaxListeners(0, controller.signal);
process.on('SIGINT', () => {
  // The first Ctrl-C ends what is under way in good order, the second at once.
  if (controller.signal.aborted) process.exit(exitCodes.cancelled);
  controller.abort();
});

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
}
setTimeout(() => process.exit(), leftOpenMs).unref();
