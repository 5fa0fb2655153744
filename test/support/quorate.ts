import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once, setMaxListeners } from 'node:events';
import { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { quoteShell } from '#templates';
import { runCli } from '../../wizard/ui/bin/program.ts';
import { reportError } from '../../wizard/ui/cli/report.ts';
import { Terminal } from '../../wizard/ui/cli/terminal.ts';
import { isRefusal } from '../../wizard/util/errors/work.ts';
import { type Failure, watchDir } from './refusals.ts';

/** The bin. */
export const main = fileURLToPath(new URL('../../dist/bundle/main.js', import.meta.url));

export interface Ended {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface Running {
  readonly ended: Promise<Ended>;
  kill(signal: NodeJS.Signals): void;
}

const withoutTerminal = (environment: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv => ({
  ...process.env,
  QUORATE_DIR: '',
  NO_COLOR: '',
  ...environment,
});

async function endOf(child: ChildProcessWithoutNullStreams): Promise<Ended> {
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return { code, stdout, stderr };
}

/** What the command adds to an error under NODE_DEBUG=quorate. */
const errorCodeLine = /^QUORATE \S+: (refusal|error code) (\S+)\n/m;

export function start(
  args: readonly string[],
  input: string | Buffer = '',
  environment: NodeJS.ProcessEnv = {},
  program = main,
): Running {
  const checkRefusal = watchDir(args, environment);
  const env = withoutTerminal({ NODE_DEBUG: 'quorate', ...environment });
  const child = spawn(process.execPath, [program, ...args], { env });
  child.stdin.end(input);
  const ended = endOf(child).then(({ code, stdout, stderr }) => {
    const failure = errorCodeLine.exec(stderr) ?? undefined;
    checkRefusal(failure && { code: failure[2], isRefusal: failure[1] === 'refusal' }, stderr);
    return { code, stdout, stderr: stderr.replace(errorCodeLine, '') };
  });
  return { ended, kill: (signal) => child.kill(signal) };
}

/** Runs quorate without a terminal, as a process of its own. */
export const quorate = (...given: Parameters<typeof start>): Promise<Ended> => start(...given).ended;

/** Runs a suggested command in a shell, exactly as it was printed: nothing else tells it where DIR is. */
export function runHint(line: string, cwd?: string): Promise<Ended> {
  const script = `quorate() { ${quoteShell(process.execPath)} ${quoteShell(main)} "$@"; }\n${line}`;
  const child = spawn('sh', ['-c', script], { cwd, env: withoutTerminal() });
  child.stdin.end();
  return endOf(child);
}

/** Gathers what is written; it is no terminal. */
function gathered(): { readonly stream: NodeJS.WriteStream; readonly text: () => string } {
  const chunks: Buffer[] = [];
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      chunks.push(chunk);
      done();
    },
  });
  return { stream: stream as unknown as NodeJS.WriteStream, text: () => Buffer.concat(chunks).toString() };
}

/**
 * Runs a command in this process, which takes a fraction of the time of a new one.
 * Tests of signals, standard input, locks between processes and the bundle need `quorate` instead.
 * @param daysAhead - moves the command's clock; members and TLS keep the real one
 * @param environment - QUORATE_ variables; it does not change `process.env`
 * @param onViolation - see `watchDir`
 */
export async function runHere(
  args: readonly string[],
  daysAhead = 0,
  environment: NodeJS.ProcessEnv = {},
  onViolation?: (message: string) => void,
): Promise<Ended> {
  const [stdout, stderr] = [gathered(), gathered()];
  const terminal = new Terminal({
    stdout: stdout.stream,
    stderr: stderr.stream,
    stdin: process.stdin,
    colors: false,
    plain: false,
  });
  const { signal } = new AbortController();
  // As main.ts does: calls that are under way listen.
  setMaxListeners(0, signal);
  const checkRefusal = watchDir(args, environment, onViolation);
  let failure: Failure | undefined;
  const code = await runCli({
    args,
    environment: withoutTerminal(environment),
    terminal,
    signal,
    now: () => new Date(Date.now() + daysAhead * 86_400_000),
  }).catch((error: NodeJS.ErrnoException) => {
    failure = { code: error.code, isRefusal: isRefusal(error) };
    return reportError(terminal, error);
  });
  checkRefusal(failure, stderr.text());
  return { code, stdout: stdout.text(), stderr: stderr.text() };
}
