// Runs scripts as root on hosts that Quorate has not set up: over SSH, or directly if the host is this machine.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { hostScript } from '#templates';
import type { Session } from '../../../dir/session.ts';
import type { Plan } from '../../../plan/plan.ts';
import { WizardError } from '../../../util/errors/errors.ts';
import { escapeInvisible } from '../../../util/format.ts';
import type { RunOptions } from './channel.ts';
import type { HostConnection } from './connection.ts';
import type { SshTarget } from './ssh.ts';
import { connectionTo } from './ssh-pool.ts';
import { ownAddresses } from './this-machine.ts';

export type RootShell = Pick<HostConnection, 'destination' | 'run'>;

const defaultTimeoutMs = 120_000;

function localShell(name: string): RootShell {
  async function run(script: string, args: readonly string[], options: RunOptions): Promise<string> {
    const { input = [], signal, timeoutMs: timeout = defaultTimeoutMs } = options;
    const child = spawn('sh', ['-c', script, 'quorate', ...args], { signal, timeout });
    // Ignore write errors: a script that exits early reports the cause on stderr.
    void pipeline(input, child.stdin).catch(() => undefined);
    const [output, errors, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    if (code === 0) return output;
    throw new WizardError('host-failed', `${name}: ${escapeInvisible(errors.trim()) || `exited with ${code}`}`);
  }
  return { destination: 'this machine', run };
}

const isThisMachine = ({ host, ssh }: SshTarget): boolean => ssh === undefined && ownAddresses().includes(host);

/**
 * Opens a shell that runs scripts on a host: directly if it is this machine, or else as root over SSH. Call it within
 * `withSshPool`.
 * @throws {@link WizardError} `host-failed` if the login or sudo fails.
 */
export async function openRootShell(
  plan: Plan,
  target: SshTarget,
  { dir, signal }: Pick<Session, 'dir' | 'signal'>,
  mayAsk = true,
): Promise<RootShell> {
  if (isThisMachine(target) && plan.cluster.ssh === undefined) return localShell(target.name);
  const connection = connectionTo(plan, target, dir);
  await connection.connect(signal, mayAsk);
  return connection;
}

/** Reads files from a folder on a host, by name. Missing files are omitted. */
export async function readHostFiles(
  shell: RootShell,
  folder: string,
  names: readonly string[],
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Buffer>> {
  const lines = (await shell.run(hostScript('files'), ['read', folder, ...names], { signal })).split('\n');
  return new Map(
    lines
      .map((line) => line.split(' '))
      .flatMap(([name = '', content = '']) => (names.includes(name) ? [[name, Buffer.from(content, 'base64')]] : [])),
  );
}

export interface HostFile {
  readonly name: string;
  /** The mode to use if the file does not exist yet. */
  readonly mode: number;
  readonly content: string;
}

export async function writeHostFiles(
  shell: RootShell,
  folder: string,
  files: readonly HostFile[],
  signal: AbortSignal,
): Promise<void> {
  const lines = files.map(
    ({ name, mode, content }) => `${name} ${mode.toString(8)} ${Buffer.from(content).toString('base64')}\n`,
  );
  await shell.run(hostScript('files'), ['write', folder], { signal, input: [Buffer.from(`${lines.join('')}.\n`)] });
}
