// A connection to one host through the system's ssh, which handles the user's keys, agents, jump hosts and host keys.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import pRetry from 'p-retry';
import { quoteShell, quoteShellIfNeeded } from '#templates';
import { WizardError } from '../../errors.js';
import type { Finding } from '../../finding.js';
import type { Member, Plan } from '../../plan/plan.js';
import { escapeInvisible } from '../../shown.js';

export type SshTarget = Pick<Member, 'name' | 'host' | 'ssh'>;

export interface RunOptions {
  /** Sent to the command's standard input. */
  readonly input?: AsyncIterable<Uint8Array> | readonly Uint8Array[];
  /** Consumes the output of a script, which may then have any size and is not returned. */
  readonly output?: (chunks: AsyncIterable<Buffer>) => Promise<void>;
  readonly timeoutMs?: number;
  readonly signal: AbortSignal;
}

export interface SshOptions {
  /** Prints a line for `--debug`. */
  readonly debug?: ((text: string) => void) | undefined;
  /** Suspends progress output while ssh may prompt. */
  readonly whilePrompting?: <Result>(work: () => Promise<Result>) => Promise<Result>;
  /** The password for sudo, if there is one. @param mayAsk whether it may be asked for at the terminal */
  readonly sudoPassword?: (destination: string, mayAsk: boolean) => Promise<string | undefined>;
}

const connectSeconds = 10;
/** How long an idle connection stays open: longer than a member may take to become healthy. */
const keptSeconds = 200;
/** A command may wait 50 s for the host's lock, and as long for a pod to stop. */
const commandMs = 120_000;
const outputBytesMax = 16 * 1024 * 1024;

/** Precedes the script on standard input, and its output: a login shell may print something first, and sudo may leave its password unread. */
const marker = 'quorate:';

/**
 * Runs the script that is in one line of standard input. The login shell may be any shell, and tcsh executes each line of a quoted script
 * itself, so it sees only this. `read` leaves the rest of the input to the script, and fails if the line is incomplete.
 */
const loader = `while IFS= read -r line; do case $line in ${marker}*) echo ${marker}; eval "$(printf %b "\${line#${marker}}")"; exit;; esac; done; exit 1`;

/** Resolves a path in the plan. Expands `~`, because no shell does. */
const pathFrom = (dir: string, path: string): string => resolve(dir, path.replace(/^~(?=\/)/, homedir()));

const option = (text: string): readonly string[] => ['-o', text];

/** The arguments of ssh that the plan asks for. @param dir what its paths are relative to */
export function sshArguments({ cluster: { ssh = {} } }: Plan, member: SshTarget, dir: string): readonly string[] {
  const { user, port, key, jump, config } = ssh;
  const destination = member.ssh ?? member.host;
  // With -l and -p, ssh would ignore the member's own user and port.
  const [hasUser, hasPort] = [destination.includes('@'), /^ssh:\/\/.*:\d+$/.test(destination)];
  return [
    ...(config === undefined ? [] : ['-F', pathFrom(dir, config)]),
    ...(user === undefined || hasUser ? [] : ['-l', user]),
    ...(port === undefined || hasPort ? [] : ['-p', String(port)]),
    ...(key === undefined ? [] : ['-i', pathFrom(dir, key)]),
    ...(jump === undefined ? [] : ['-J', jump]),
  ];
}

const fixedOptions = [
  'ControlMaster=auto',
  `ControlPersist=${keptSeconds}`,
  `ConnectTimeout=${connectSeconds}`,
  'ServerAliveInterval=5',
  'ServerAliveCountMax=4',
  'RemoteCommand=none',
  'RequestTTY=no',
  'StreamLocalBindUnlink=yes',
].flatMap(option);

export class SshConnection {
  /** The member's name. */
  readonly name: string;
  /** The destination argument of ssh. */
  readonly destination: string;
  readonly #args: readonly string[];
  readonly #controlPath: string;
  readonly #options: SshOptions;
  #login: Promise<string> | undefined;
  #root: Promise<void> | undefined;
  #sudo = '';
  #password: string | undefined;
  #isOpen = false;

  constructor(member: SshTarget, args: readonly string[], controlPath: string, options: SshOptions) {
    this.name = member.name;
    this.destination = member.ssh ?? member.host;
    this.#args = [...args, ...fixedOptions, ...option(`ControlPath=${controlPath}`)];
    this.#controlPath = controlPath;
    this.#options = options;
  }

  /** Connects once: a host that is down costs a command one timeout. @returns the user id there @throws WizardError `host-failed` */
  login(signal: AbortSignal): Promise<string> {
    // BatchMode does not apply to a jump host or a ProxyCommand, which can prompt on /dev/tty.
    const attempt = () => this.#whilePrompting(() => this.#runScript('', 'id -u', [], { signal }));
    // A busy sshd, or one under a brute-force attack, drops some new connections (MaxStartups).
    this.#login ??= pRetry(attempt, {
      retries: 4,
      factor: 1,
      signal,
      shouldRetry: ({ error }) => /Connection (closed|reset) by/.test(error.message),
    }).then((id) => {
      this.#isOpen = true;
      return id.trim();
    });
    return this.#login;
  }

  /** Connects, and finds out how to become root. @throws WizardError `host-failed`, with `details.mayAsk` if a prompt could help */
  connect(signal: AbortSignal): Promise<void> {
    this.#root ??= this.#becomeRoot(signal, false);
    return this.#root;
  }

  /** After `connect` has failed: lets ssh ask for a password, a passphrase or a host key, and asks for the password of sudo. */
  async connectAsking(signal: AbortSignal, refused: WizardError): Promise<void> {
    if (!this.#isOpen) {
      const [code] = await this.#whilePrompting(() =>
        once(this.#spawn(['true'], option('BatchMode=no'), 'inherit', signal), 'exit'),
      );
      if (code !== 0) throw refused;
      this.#login = undefined;
    }
    this.#root = this.#becomeRoot(signal, true);
    return this.#root;
  }

  #whilePrompting<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#options.whilePrompting?.(work) ?? work();
  }

  async #becomeRoot(signal: AbortSignal, mayAsk: boolean): Promise<void> {
    if ((await this.login(signal)) === '0') return;
    const attempt = (command: string, input: readonly Uint8Array[] = []): Promise<Error | undefined> =>
      this.#run(command, { signal, input }).then(
        () => undefined,
        (error: Error) => error,
      );
    this.#sudo = 'sudo -n ';
    let failure = await attempt('sudo -n true');
    const needsPassword = /password|authentication/i.test(failure?.message ?? '');
    this.#password = needsPassword ? await this.#options.sudoPassword?.(this.destination, mayAsk) : undefined;
    if (this.#password !== undefined) {
      // -k makes it read the password every time.
      this.#sudo = 'sudo -S -k -p "" ';
      failure = await attempt(`${this.#sudo}true`, [Buffer.from(`${this.#password}\n`)]);
    }
    if (failure === undefined) return;
    const hint = needsPassword
      ? 'run this at a terminal to type the password, set QUORATE_SUDO_PASSWORD, or allow the user sudo without a password'
      : `install sudo on ${this.destination} and allow the user to run it, or log in as root: ssh: { user: root } in the plan's cluster`;
    const what = `${this.name}: can't become root there: ${failure.message.replace(`${this.name}: `, '')}`;
    throw new WizardError('host-failed', what, { hint, mayAsk: needsPassword && this.#password === undefined });
  }

  /** Runs a script as root. `args` are its $1, $2 … @throws WizardError `host-failed` with what it wrote to stderr */
  run(script: string, args: readonly string[], options: RunOptions): Promise<string> {
    return this.#runScript(this.#sudo, script, args, options);
  }

  /** Runs a script as the user who has logged in. */
  runUnprivileged(script: string, args: readonly string[], options: RunOptions): Promise<string> {
    return this.#runScript('', script, args, options);
  }

  /** Forwards a Unix socket of this machine to an address as the host sees it. @returns the socket's path */
  async forward(address: string, port: number, signal: AbortSignal): Promise<string> {
    const socket = `${this.#controlPath}-${port}`;
    // Opens the shared connection again if it has been idle for too long.
    await this.#run('true', { signal });
    const [code] = await once(
      this.#spawn([], ['-O', 'forward', '-L', `${socket}:${address}:${port}`], 'ignore', signal),
      'exit',
    );
    if (code !== 0) throw this.#failed(`port ${port} can't be forwarded`);
    return socket;
  }

  async close(): Promise<void> {
    if (this.#isOpen) await once(this.#spawn([], ['-O', 'exit'], 'ignore'), 'exit').catch(() => undefined);
  }

  async #runScript(sudo: string, script: string, args: readonly string[], options: RunOptions): Promise<string> {
    const password = sudo === '' || this.#password === undefined ? '' : `${this.#password}\n`;
    async function* input(): AsyncGenerator<Uint8Array> {
      yield Buffer.from(`${password}${marker}${script.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`);
      yield* options.input ?? [];
    }
    const words = ['sh', '-c', loader, 'quorate', ...args].map(quoteShell);
    const shown = args.length === 0 ? script : ['SCRIPT', ...args.map(quoteShellIfNeeded)].join(' ');
    const output = await this.#run(`${sudo}${words.join(' ')}`, { ...options, input: input() }, `${sudo}${shown}`);
    const start = output.indexOf(`${marker}\n`);
    return start === -1 ? output : output.slice(start + marker.length + 1);
  }

  /** @param shown the command for `--debug`. Secrets are only ever in its input */
  async #run(
    command: string,
    { input = [], output: consume, signal, timeoutMs = commandMs }: RunOptions,
    shown = command,
  ): Promise<string> {
    const { debug } = this.#options;
    debug?.(`${this.name}: ssh ${this.destination} ${shown}`);
    const began = performance.now();
    const limit = AbortSignal.timeout(timeoutMs);
    const child = this.#spawn([command], option('BatchMode=yes'), 'pipe', AbortSignal.any([signal, limit]));
    const output = consume?.(afterMarker(child.stdout)).then(() => '') ?? collect(child.stdout);
    const errors = collect(child.stderr);
    // It is awaited below, unless the command fails.
    output.catch(() => undefined);
    const ended = new Promise<number | null>((resolve, reject) => {
      child.once('exit', resolve);
      child.once('error', reject);
    });
    // A command that exits early reports the cause on stderr.
    if (child.stdin !== null) void pipeline(input, child.stdin).catch(() => undefined);
    const code = await ended.catch((cause: NodeJS.ErrnoException) => {
      if (limit.aborted) throw this.#failed(`no answer within ${timeoutMs / 1000} s`);
      if (cause.code !== 'ENOENT') throw cause;
      throw new WizardError('host-failed', 'ssh is not installed on this machine', { hint: 'install OpenSSH' });
    });
    debug?.(`${this.name}: exit code ${code} after ${Math.round(performance.now() - began)} ms`);
    if (code === 0) return output;
    // The consumer may have failed first, as on a full disk.
    if ((await errors) === '') await output;
    throw this.#failed(await errors, code);
  }

  #failed(said: string, code?: number | null): WizardError {
    // 255 is ssh's own failure; others are the command's.
    const problem = code === 255 ? sshProblem(said, this.destination) : undefined;
    const what = problem?.what ?? (escapeInvisible(said.trim()) || `exited with ${code}`);
    return new WizardError('host-failed', `${this.name}: ${what}`, {
      code,
      mayAsk: code === 255 && /Permission denied|Host key verification failed/.test(said),
      hint: problem?.hint,
    });
  }

  #spawn(
    command: readonly string[],
    more: readonly string[],
    stdio: 'pipe' | 'ignore' | 'inherit',
    signal?: AbortSignal,
  ): ChildProcess {
    return spawn('ssh', [...this.#args, ...more, '--', this.destination, ...command], {
      stdio,
      ...(signal && { signal }),
    });
  }
}

/** Leaves out what the login shell has printed. */
async function* afterMarker(stream: Readable | null): AsyncGenerator<Buffer> {
  let head: Buffer | undefined = Buffer.alloc(0);
  for await (const part of stream ?? []) {
    if (head === undefined) {
      yield part;
      continue;
    }
    const text: Buffer = Buffer.concat([head, part]);
    const start = text.indexOf(`${marker}\n`);
    head = start === -1 ? text.subarray(-marker.length) : undefined;
    if (start !== -1) yield text.subarray(start + marker.length + 1);
  }
}

/** Reads a stream up to a size limit, and discards the rest. */
async function collect(stream: Readable | null): Promise<string> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of stream ?? []) {
    size += part.length;
    if (size <= outputBytesMax) parts.push(part);
  }
  return Buffer.concat(parts).toString();
}

/** Translates ssh's error messages into a finding with a hint. */
function sshProblem(said: string, destination: string): Finding {
  const typed = quoteShellIfNeeded(destination);
  if (said.includes('IDENTIFICATION HAS CHANGED'))
    return {
      what: `the host key of ${destination} has changed`,
      hint: `if the host was reinstalled: ssh-keygen -R ${typed}; otherwise the connection may be intercepted`,
    };
  if (said.includes('Host key verification failed'))
    return {
      what: `the host key of ${destination} is unknown`,
      hint: `ssh ${typed} shows it, and remembers it if you accept it`,
    };
  if (said.includes('Permission denied'))
    return {
      what: `${destination} refuses the login`,
      hint: `ssh ${typed} must work without a password: ssh-copy-id ${typed}; user and key can be set in the plan's cluster.ssh`,
    };
  const last =
    said
      .trim()
      .split(/\r?\n/)
      .findLast((line) => line.trim() !== '') ?? 'the connection was lost';
  return {
    what: escapeInvisible(last.replace(/^ssh: /, '')),
    hint: `check that the host is up and that ssh ${typed} works`,
  };
}
