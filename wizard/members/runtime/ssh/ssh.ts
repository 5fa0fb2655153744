// Reaches a host through the system's ssh, which handles the user's keys, agents, jump hosts and host keys.

import { type ChildProcessWithoutNullStreams, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import type { Member, Plan } from '../../../plan/plan.ts';
import type { Channel } from './channel.ts';
import { explainSshFailure, isRefusedLogin } from './failures.ts';
import type { SshPrompts } from './prompts.ts';

export type SshTarget = Pick<Member, 'name' | 'host' | 'ssh' | 'local' | 'listen'>;

/** The part of a plan that says how to log in. */
export interface SshPlan {
  readonly cluster: Pick<Plan['cluster'], 'ssh'>;
}

const connectSeconds = 10;
/** The connect timeout for a login with prompts. It is longer, because it includes answering a jump host's prompts. */
const promptedConnectSeconds = 120;
/** How long an idle connection stays open: longer than a member may take to become healthy. */
const keptSeconds = 200;
/**
 * How long an idle connection stays open after a login with prompts. If it closed, the user would be prompted again.
 */
const promptedKeptSeconds = 900;
const controlTimeoutMs = 10_000;

/** Resolves a path in the plan. Expands `~`, because no shell does. */
const pathFrom = (dir: string, path: string): string => resolve(dir, path.replace(/^~(?=\/)/, homedir()));

const option = (text: string): readonly string[] => ['-o', text];

/**
 * Converts the plan's `cluster.ssh` to arguments for ssh.
 * @param dir - The folder that the plan's paths are relative to.
 */
export function sshArguments({ cluster: { ssh = {} } }: SshPlan, member: SshTarget, dir: string): readonly string[] {
  const { user, port, key, jump, config } = ssh;
  const destination = member.ssh ?? member.host;
  // Omit -l and -p if the destination has its own user or port, because they would override it.
  const hasUser = destination.includes('@');
  const hasPort = /^ssh:\/\/.*:\d+$/.test(destination);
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
  'ServerAliveInterval=5',
  'ServerAliveCountMax=4',
  'RemoteCommand=none',
  'RequestTTY=no',
  'StreamLocalBindUnlink=yes',
].flatMap(option);

const batchOptions = [
  'BatchMode=yes',
  `ConnectTimeout=${connectSeconds}`,
  `ControlPersist=${keptSeconds}`,
  // A lower level in the user's configuration would hide why a login fails.
  'LogLevel=INFO',
].flatMap(option);

const promptedOptions = [
  'BatchMode=no',
  `ConnectTimeout=${promptedConnectSeconds}`,
  `ControlPersist=${promptedKeptSeconds}`,
].flatMap(option);

/** A channel over SSH. All of its commands share one connection (ControlMaster). */
export class SshChannel implements Channel {
  readonly destination: string;
  readonly label: string;
  readonly #args: readonly string[];
  readonly #controlPath: string;
  readonly #prompts: SshPrompts | undefined;
  #spawnedAt = 0;

  constructor(destination: string, args: readonly string[], controlPath: string, prompts?: SshPrompts) {
    this.destination = destination;
    this.label = `ssh ${destination}`;
    this.#args = [...args, ...fixedOptions, ...option(`ControlPath=${controlPath}`)];
    this.#controlPath = controlPath;
    this.#prompts = prompts;
  }

  spawn(command: string, signal: AbortSignal, isSeparate = false): ChildProcessWithoutNullStreams {
    this.#spawnedAt = performance.now();
    const options = isSeparate ? [...batchOptions, '-S', 'none'] : batchOptions;
    return spawn('ssh', this.#words(options, command), { signal, env: this.#environment() });
  }

  explain(stderr: string, code: number | null): ReturnType<Channel['explain']> {
    // 255 is ssh's own failure; others are the command's.
    if (code !== 255) return undefined;
    const hasWaitedForUser = this.#prompts?.hasWaitedSince(this.#spawnedAt) === true;
    const timedOutAtPrompt = hasWaitedForUser && stderr.includes('timed out during banner exchange');
    return { ...explainSshFailure(stderr, this.destination), mayAsk: isRefusedLogin(stderr) || timedOutAtPrompt };
  }

  async loginAtTerminal(signal: AbortSignal): Promise<void> {
    const env = this.#environment();
    // Don't pass our stdin: ssh prompts on /dev/tty, and would consume input that is meant for the next prompt.
    await once(spawn('ssh', this.#words(promptedOptions, 'true'), { stdio: ['ignore', 2, 2], signal, env }), 'exit');
  }

  /** The host name or address that ssh connects to, according to its configuration. */
  async configuredHost(signal: AbortSignal): Promise<string | undefined> {
    return /^hostname (\S+)$/m.exec(await this.#control(['-G'], signal))?.[1];
  }

  /**
   * Forwards a Unix socket of this machine to an address as the host sees it.
   * @returns The socket's path.
   */
  async forward(address: string, port: number, signal: AbortSignal): Promise<string> {
    const socket = `${this.#controlPath}-${port}`;
    await this.#control(['-O', 'forward', '-L', `${socket}:${address}:${port}`], signal);
    return socket;
  }

  /**
   * Whether sshd refuses to forward to a port that is known to be listening. `forward` can't detect that, because sshd
   * refuses only the individual connections.
   */
  refusesForwarding(address: string, port: number, signal: AbortSignal): Promise<boolean> {
    return this.#control([...batchOptions, '-W', `${address}:${port}`], signal).then(
      () => false,
      ({ message }: Error) => /stdio forwarding (request )?failed/i.test(message),
    );
  }

  async close(): Promise<void> {
    if (existsSync(this.#controlPath)) await this.#control(['-O', 'exit']).catch(() => undefined);
  }

  /** Runs ssh without a remote command. */
  async #control(options: readonly string[], signal?: AbortSignal): Promise<string> {
    const running = promisify(execFile)('ssh', this.#words(options), { timeout: controlTimeoutMs, signal });
    running.child.stdin?.end();
    return (await running).stdout;
  }

  #environment(): NodeJS.ProcessEnv {
    return { ...process.env, ...this.#prompts?.environment };
  }

  #words(options: readonly string[], ...command: readonly string[]): string[] {
    return [...this.#args, ...options, '--', this.destination, ...command];
  }
}
