// Logs in to one host, and runs scripts there as root.

import { quoteShell, quoteShellIfNeeded } from '#templates';
import { WizardError } from '../../../util/errors/errors.ts';
import { retry } from '../../../util/poll.ts';
import { type Channel, collectText, type RunOptions, runOnChannel } from './channel.ts';
import { explainMissingShell, isDroppedConnection, isProxyFailure, withOutput } from './failures.ts';

export interface ConnectionOptions {
  /** Prints a line for `--debug`. */
  readonly debug?: ((text: string) => void) | undefined;
  /** Suspends progress output while ssh may prompt. */
  readonly whilePrompting?: <Result>(work: () => Promise<Result>) => Promise<Result>;
  /** Runs work that prompts, one at a time, so that prompts don't overlap. Absent without a terminal. */
  readonly withTerminal?: <Result>(work: () => Promise<Result>) => Promise<Result>;
  readonly sudoPassword?: {
    /** Returns the sudo password that was given or last typed, if any. */
    known(): string | undefined;
    ask(destination: string, wasRejected: boolean): Promise<string>;
  };
}

const maxPasswordPrompts = 3;

/**
 * Marks the start of the script on stdin, and of its output on stdout. Other text may come first: sudo may leave its
 * password unread, and a login shell may print something.
 */
const marker = 'quorate:';

/** Follows the script, so that an incomplete one is not run. */
const trailer = `#${marker}`;

/**
 * The shell code that reads a script from stdin and runs it. The script is not passed as an argument, because the login
 * shell may be any shell, and tcsh executes each line of a quoted script itself. The marker is followed by the script's
 * size, so that dd leaves the rest of the input to the script. `read` would too, but with a system call for each byte.
 */
const loader = [
  `echo ${marker}`,
  `while IFS= read -r line; do case $line in ${marker}*) break;; esac; done`,
  `script=$(dd bs="\${line#${marker}}" count=1 iflag=fullblock status=none) || exit`,
  `case $script in *"${trailer}") eval "$script";; *) exit 1;; esac`,
].join('; ');

/** How a command becomes root. */
interface Sudo {
  readonly prefix: string;
  readonly password?: string;
}

const withoutSudo: Sudo = { prefix: '' };

/** Runs sudo with a password on stdin. -k makes sudo read the password every time. */
const sudoWith = (password: string): Sudo => ({ prefix: 'sudo -S -k -p "" ', password });

/** Whether a prompt at the terminal could get past this error. */
export const needsPrompt = (error: unknown): boolean => error instanceof WizardError && error.details.mayAsk === true;

/**
 * Whether the command itself exited with an error. Channel failures differ in having a hint, and timeouts in having no
 * exit code.
 */
const isCommandFailure = (error: unknown): error is WizardError =>
  error instanceof WizardError && typeof error.details.code === 'number' && error.hint === undefined;

/**
 * The connection to one host. The result of each way to log in is cached, so that a host that is down costs a command
 * only one timeout.
 */
export class HostConnection {
  /** The member's name. */
  readonly name: string;
  readonly channel: Channel;
  readonly destination: string;
  readonly #options: ConnectionOptions;
  #login: Promise<string> | undefined;
  #promptedLogin: Promise<string> | undefined;
  #root: Promise<void> | undefined;
  #promptedRoot: Promise<void> | undefined;
  #sudo = withoutSudo;

  constructor(name: string, channel: Channel, options: ConnectionOptions) {
    this.name = name;
    this.channel = channel;
    this.destination = channel.destination;
    this.#options = options;
  }

  /** How scripts become root on this host. Valid only after `connect`. */
  get privilege(): 'root' | 'sudo' | 'sudo with a password' {
    if (this.#sudo === withoutSudo) return 'root';
    return this.#sudo.password === undefined ? 'sudo' : 'sudo with a password';
  }

  /**
   * Logs in, and returns the numeric user id on the host.
   * @param mayAsk - Whether ssh may prompt, if there is a terminal.
   * @throws {@link WizardError} `host-failed` if the login fails.
   */
  login(signal: AbortSignal, mayAsk = false): Promise<string> {
    this.#login ??= this.#readUserId(signal);
    return this.#login.catch((error: unknown) => {
      if (mayAsk && needsPrompt(error))
        this.#promptedLogin ??= this.#options.withTerminal?.(async () => {
          await this.#whilePrompting(() => this.channel.loginAtTerminal(signal));
          // Retry even if that login failed: the first error is outdated if the host key has been accepted since.
          return this.#readUserId(signal);
        });
      return this.#promptedLogin ?? Promise.reject(error);
    });
  }

  /**
   * Logs in, and finds out how to become root.
   * @param mayAsk - Whether ssh and sudo may prompt.
   * @throws {@link WizardError} `host-failed` if the login or sudo fails.
   */
  async connect(signal: AbortSignal, mayAsk = false): Promise<void> {
    if ((await this.login(signal, mayAsk)) === '0') return;
    this.#root ??= this.#useSudo({ prefix: 'sudo -n ' }, signal).catch((error: unknown) => {
      const known = this.#options.sudoPassword?.known();
      return needsPrompt(error) && known !== undefined ? this.#useSudo(sudoWith(known), signal) : Promise.reject(error);
    });
    return this.#root.catch((error: unknown) => {
      if (mayAsk && needsPrompt(error))
        this.#promptedRoot ??= this.#options.withTerminal?.(() => this.#askForSudo(signal, error));
      return this.#promptedRoot ?? Promise.reject(error);
    });
  }

  /**
   * Runs a script as root, with `args` as its $1, $2 and so on, and returns its output.
   * @throws {@link WizardError} `host-failed` if it fails, with what it wrote to stderr.
   */
  run(script: string, args: readonly string[], options: RunOptions): Promise<string> {
    return this.#runScript(this.#sudo, script, args, options);
  }

  /** Runs a script as the user who has logged in. */
  runUnprivileged(script: string, args: readonly string[], options: RunOptions): Promise<string> {
    return this.#runScript(withoutSudo, script, args, options);
  }

  #whilePrompting<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#options.whilePrompting?.(work) ?? work();
  }

  async #readUserId(signal: AbortSignal): Promise<string> {
    // BatchMode does not apply to a jump host or a ProxyCommand, which can prompt on /dev/tty.
    const attempt = () =>
      this.#whilePrompting(() => this.#runId(signal).catch((error) => this.#rethrowWithProxyError(error, signal)));
    // A busy sshd, or one under a brute-force attack, drops some new connections (MaxStartups).
    const shouldRetry = (error: unknown): boolean => error instanceof Error && isDroppedConnection(error.message);
    return retry({ maxAttempts: 5, intervalMs: 1_000, signal, shouldRetry }, attempt);
  }

  /**
   * Rethrows a login error, with better details if a jump host or ProxyCommand failed. ssh discards their messages on a
   * shared connection, so this repeats the login on a separate one.
   */
  async #rethrowWithProxyError(error: Error, signal: AbortSignal): Promise<never> {
    if (isProxyFailure(error.message)) await this.#run('true', { signal, isSeparate: true });
    throw error;
  }

  /**
   * Runs `id -u`, the first command of a login. A server that does not run commands often says why on stdout, and may
   * even exit with 0.
   */
  async #runId(signal: AbortSignal): Promise<string> {
    let stdout = Promise.resolve('');
    let stderr = '';
    const output = async (chunks: AsyncIterable<Buffer>): Promise<void> => {
      stdout = collectText(chunks);
      await stdout;
    };
    await this.#run(`sh -c 'echo ${marker}; id -u'`, { signal, output }, 'id -u').catch((error: unknown) => {
      if (!isCommandFailure(error)) throw error;
      stderr = error.message.replace(`${this.name}: `, '');
    });
    const id = new RegExp(`${marker}\\n(\\d+)\\n`).exec(await stdout)?.[1];
    if (id !== undefined) return id;
    const { what, hint } = explainMissingShell(`${await stdout}\n${stderr}`, this.destination);
    throw new WizardError('host-failed', `${this.name}: ${what}`, { hint, destination: this.destination });
  }

  async #askForSudo(signal: AbortSignal, refusal: unknown): Promise<void> {
    const passwords = this.#options.sudoPassword;
    if (passwords === undefined) throw refusal;
    // The password may have been typed for another host in the meantime.
    const known = passwords.known();
    const attempt = async (number: number): Promise<void> => {
      const password = (number === 1 ? known : undefined) ?? (await passwords.ask(this.destination, number > 1));
      await this.#useSudo(sudoWith(password), signal);
    };
    const maxAttempts = maxPasswordPrompts + (known === undefined ? 0 : 1);
    await retry({ maxAttempts, intervalMs: 0, signal, shouldRetry: needsPrompt }, attempt);
  }

  async #useSudo(sudo: Sudo, signal: AbortSignal): Promise<void> {
    const input = sudo.password === undefined ? [] : [Buffer.from(`${sudo.password}\n`)];
    await this.#run(`${sudo.prefix}true`, { signal, input }).catch((error: unknown) => {
      throw error instanceof WizardError ? this.#sudoError(error, sudo) : error;
    });
    this.#sudo = sudo;
  }

  #sudoError({ message }: WizardError, { password }: Sudo): WizardError {
    const what = withOutput("can't become root there", message.replace(`${this.name}: `, ''));
    const mayAsk = /password|authentication/i.test(message);
    const forPassword =
      password === undefined
        ? 'run this at a terminal to type the password, set QUORATE_SUDO_PASSWORD, or allow the user sudo without a password'
        : `check the user's password on ${this.destination}`;
    const hint = mayAsk
      ? forPassword
      : `install sudo on ${this.destination} and allow the user to run it, or log in as root`;
    return new WizardError('host-failed', `${this.name}: ${what}`, { hint, mayAsk, destination: this.destination });
  }

  async #runScript(
    { prefix, password }: Sudo,
    script: string,
    args: readonly string[],
    options: RunOptions,
  ): Promise<string> {
    const { promise: loaded, resolve: onLoaded } = Promise.withResolvers<void>();
    async function* input(): AsyncGenerator<Uint8Array> {
      if (password !== undefined) {
        yield Buffer.from(`${password}\n`);
        // Wait for the loader before sending the script, because sudo-rs 0.2.5 reads past the password and would
        // swallow it.
        await loaded;
      }
      const framed = `${script}\n${trailer}`;
      yield Buffer.from(`${marker}${Buffer.byteLength(framed)}\n${framed}`);
      yield* options.input ?? [];
    }
    let text = '';
    const output = async (chunks: AsyncIterable<Buffer>): Promise<void> => {
      if (options.output === undefined) text = await collectText(afterMarker(chunks, onLoaded));
      else await options.output(afterMarker(chunks, onLoaded));
    };
    const command = ['sh', '-c', loader, 'quorate', ...args].map(quoteShell).join(' ');
    const shown = args.length === 0 ? script : ['SCRIPT', ...args.map(quoteShellIfNeeded)].join(' ');
    await this.#run(prefix + command, { ...options, input: input(), output }, prefix + shown);
    return text;
  }

  /**
   * Runs a command on the channel, and logs it for `--debug`. Secrets are passed only on stdin, so none is logged.
   * @param shown - The form of the command to log.
   */
  async #run(command: string, options: RunOptions, shown = command): Promise<void> {
    const { debug } = this.#options;
    debug?.(`${this.name}: ${this.channel.label} ${shown}`);
    const began = performance.now();
    const report = (code: unknown) =>
      debug?.(`${this.name}: exit code ${code} after ${Math.round(performance.now() - began)} ms`);
    await runOnChannel(this.channel, this.name, command, options).catch((error: unknown) => {
      if (error instanceof WizardError) report(error.details.code ?? 'unknown');
      throw error;
    });
    report(0);
  }
}

/** Yields the output that follows the marker, and so drops what the login shell printed before it. */
async function* afterMarker(stream: AsyncIterable<Buffer>, onMarker: () => void): AsyncGenerator<Buffer> {
  let head: Buffer | undefined = Buffer.alloc(0);
  for await (const part of stream) {
    if (head === undefined) {
      yield part;
      continue;
    }
    const text: Buffer = Buffer.concat([head, part]);
    const start = text.indexOf(`${marker}\n`);
    head = start === -1 ? text.subarray(-marker.length) : undefined;
    if (start === -1) continue;
    onMarker();
    yield text.subarray(start + marker.length + 1);
  }
}
