// Hosts are reached by the system's own ssh, which knows people's keys, agents, jump hosts and host keys.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { shellArgument, shellWord } from '#templates';
import { WizardError } from '../../errors.js';
import type { Finding } from '../../finding.js';
import type { Member, Plan } from '../../plan/plan.js';
import { visible } from '../../shown.js';

export interface RunOptions {
  /** Sent to the command's standard input. */
  readonly input?: AsyncIterable<Uint8Array> | readonly Uint8Array[];
  readonly timeoutMs?: number;
  readonly signal: AbortSignal;
}

const connectSeconds = 10;
/** Longer than a member may take to get healthy. */
const keptSeconds = 200;
const attemptsMax = 5;
const againMs = 1000;
/** A command may wait 50 s for the host's lock, and as long for a pod to stop. */
const commandMs = 120_000;
const outputBytesMax = 16 * 1024 * 1024;

/**
 * Runs the script in the first line of standard input. The login shell may be any shell, and tcsh executes each line of a quoted script
 * itself, so it sees only this. `read` leaves the rest of the input to the script, and fails if the line is incomplete.
 */
const loader = 'read -r script && script=$(echo "$script" | base64 -d) && eval "$script"';

/** The connections of one run of a command: one for each host, which its commands share. */
export class Connections {
  readonly #folder: string;
  readonly #hosts: Host[] = [];

  private constructor(folder: string) {
    this.#folder = folder;
  }

  static async open(): Promise<Connections> {
    return new Connections(await mkdtemp(join(tmpdir(), 'quorate-')));
  }

  /** @param dir what paths in the plan are relative to */
  to({ cluster: { ssh = {} } }: Plan, member: Member, dir: string): Host {
    const { user, port, key, jump, config } = ssh;
    const options = [
      ...(config === undefined ? [] : ['-F', pathFrom(dir, config)]),
      ...(user === undefined ? [] : ['-l', user]),
      ...(port === undefined ? [] : ['-p', String(port)]),
      ...(key === undefined ? [] : ['-i', pathFrom(dir, key)]),
      ...(jump === undefined ? [] : ['-J', jump]),
      ...[
        'ControlMaster=auto',
        `ControlPersist=${keptSeconds}`,
        `ControlPath=${join(this.#folder, String(this.#hosts.length))}`,
      ].flatMap(option),
      ...[`ConnectTimeout=${connectSeconds}`, 'ServerAliveInterval=5', 'ServerAliveCountMax=4'].flatMap(option),
    ];
    const host = new Host(member.name, member.ssh ?? member.host, options);
    this.#hosts.push(host);
    return host;
  }

  async close(): Promise<void> {
    await Promise.all(this.#hosts.map((host) => host.close()));
    await rm(this.#folder, { recursive: true, force: true });
  }
}

/** `~` is the shell's, which reads no plans. */
const pathFrom = (dir: string, path: string): string => resolve(dir, path.replace(/^~(?=\/)/, homedir()));

const option = (text: string): readonly string[] => ['-o', text];

export class Host {
  /** The member's name. */
  readonly name: string;
  /** As ssh is given it. */
  readonly destination: string;
  readonly #options: readonly string[];
  /** Before each command, where the login is not root's. */
  #sudo = '';
  #connected = false;

  constructor(name: string, destination: string, options: readonly string[]) {
    this.name = name;
    this.destination = destination;
    this.#options = options;
  }

  /** Connects, and finds out how to become root. @throws WizardError `host-failed` */
  async connect(signal: AbortSignal): Promise<void> {
    const id = (await this.#firstAnswer(signal)).trim();
    this.#connected = true;
    if (id === '0') return;
    this.#sudo = 'sudo -n ';
    await this.#run('sudo -n true', { signal }).catch((cause: Error) => {
      const hint = `allow the user sudo without a password on ${this.destination}, or log in as root: ssh: { user: root } in the plan's cluster`;
      throw new WizardError(
        'host-failed',
        `${this.name}: can't become root there: ${cause.message.replace(`${this.name}: `, '')}`,
        { hint },
      );
    });
  }

  /** A busy sshd, or one that others try to sign in to, closes some new connections (MaxStartups). */
  async #firstAnswer(signal: AbortSignal): Promise<string> {
    for (let left = attemptsMax - 1; ; left -= 1) {
      try {
        return await this.#run('id -u', { signal });
      } catch (error) {
        const isClosed = error instanceof WizardError && /Connection (closed|reset) by/.test(error.message);
        if (left === 0 || !isClosed) throw error;
        await delay(againMs, undefined, { signal });
      }
    }
  }

  /** Connects with ssh's own questions at the terminal: a password, a passphrase, whether a host key is right. */
  async connectAsking(signal: AbortSignal, refused: WizardError): Promise<void> {
    const child = this.#spawn('true', ['-o', 'BatchMode=no'], 'inherit', signal);
    const [code] = await once(child, 'exit');
    if (code === 0) await this.connect(signal);
    else throw refused;
  }

  /** Runs a script as root. `args` are its $1, $2 … @throws WizardError `host-failed` with what it wrote to stderr */
  async run(script: string, args: readonly string[], options: RunOptions): Promise<string> {
    const words = ['sh', '-c', loader, 'quorate', ...args].map(shellWord);
    async function* input(): AsyncGenerator<Uint8Array> {
      yield Buffer.from(`${Buffer.from(script).toString('base64')}\n`);
      yield* options.input ?? [];
    }
    return this.#run(`${this.#sudo}${words.join(' ')}`, { ...options, input: input() });
  }

  async close(): Promise<void> {
    if (!this.#connected) return;
    const child = this.#spawn(undefined, ['-O', 'exit'], 'ignore');
    await once(child, 'exit').catch(() => undefined);
  }

  async #run(command: string, { input = [], signal, timeoutMs = commandMs }: RunOptions): Promise<string> {
    const limit = AbortSignal.timeout(timeoutMs);
    const child = this.#spawn(command, ['-o', 'BatchMode=yes'], 'pipe', AbortSignal.any([signal, limit]));
    const output = collect(child.stdout);
    const errors = collect(child.stderr);
    const ended = new Promise<number | null>((resolve, reject) => {
      child.once('exit', resolve);
      child.once('error', reject);
    });
    // A command that ends early says why on stderr.
    if (child.stdin !== null) void pipeline(input, child.stdin).catch(() => undefined);
    const code = await ended.catch((cause: NodeJS.ErrnoException) => {
      if (limit.aborted) throw this.#failed(`no answer within ${timeoutMs / 1000} s`);
      if (cause.code !== 'ENOENT') throw cause;
      throw new WizardError('host-failed', 'ssh is not installed on this machine', { hint: 'install OpenSSH' });
    });
    if (code === 0) return output;
    throw this.#failed(await errors, code);
  }

  #failed(said: string, code?: number | null): WizardError {
    // 255 is ssh's own failure; others are the command's.
    const problem = code === 255 ? sshProblem(said, this.destination) : undefined;
    const what = problem?.what ?? (visible(said.trim()) || `ended with ${code}`);
    return new WizardError('host-failed', `${this.name}: ${what}`, {
      code,
      mayAsk: code === 255 && /Permission denied|Host key verification failed/.test(said),
      hint: problem?.hint,
    });
  }

  #spawn(
    command: string | undefined,
    more: readonly string[],
    stdio: 'pipe' | 'ignore' | 'inherit',
    signal?: AbortSignal,
  ): ChildProcess {
    const args = [...this.#options, ...more, '--', this.destination, ...(command === undefined ? [] : [command])];
    return spawn('ssh', args, { stdio, ...(signal === undefined ? {} : { signal }) });
  }
}

/** Up to a limit, beyond which nothing is kept. */
async function collect(stream: Readable | null): Promise<string> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of stream ?? []) {
    size += part.length;
    if (size <= outputBytesMax) parts.push(part);
  }
  return Buffer.concat(parts).toString();
}

/** What ssh's own words mean, and what helps. */
function sshProblem(said: string, destination: string): Finding {
  const typed = shellArgument(destination);
  const lines = said.trim().split(/\r?\n/);
  if (said.includes('IDENTIFICATION HAS CHANGED'))
    return {
      what: `the host key of ${destination} has changed`,
      hint: `if the host was installed again: ssh-keygen -R ${typed}; otherwise somebody may be between you and it`,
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
  const last = lines.findLast((line) => line.trim() !== '') ?? 'the connection was lost';
  return { what: visible(last.replace(/^ssh: /, '')), hint: `does ssh ${typed} work?` };
}
