// Runs a command line on a host, through ssh or on this machine.

import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { pipeline } from 'node:stream/promises';
import { WizardError } from '../../../util/errors/errors.ts';
import type { Finding } from '../../../util/errors/finding.ts';
import { escapeInvisible } from '../../../util/format.ts';

/** How commands reach a host. */
export interface Channel {
  /** For messages: the destination argument of ssh, or `this machine`. */
  readonly destination: string;
  /** Precedes each command in the output of `--debug`. */
  readonly label: string;
  /** Starts a shell command, which can't prompt. */
  spawn(command: string, signal: AbortSignal, isSeparate?: boolean): ChildProcessWithoutNullStreams;
  /**
   * Explains a failure of the channel itself. Returns undefined if it was the command that failed. `mayAsk` is set if
   * `loginAtTerminal` could help.
   */
  explain(
    stderr: string,
    code: number | null,
  ): (Finding & { readonly mayAsk: boolean; readonly hasChangedKey?: true }) | undefined;
  /** Logs in with prompts for host keys, passphrases and passwords. Later commands reuse that login. */
  loginAtTerminal(signal: AbortSignal): Promise<void>;
}

export interface RunOptions {
  /** Sent to the command's standard input. */
  readonly input?: AsyncIterable<Uint8Array> | readonly Uint8Array[];
  /** Consumes the output, which may then have any size and is not returned. */
  readonly output?: (chunks: AsyncIterable<Buffer>) => Promise<void>;
  /** Whether to open a new SSH connection instead of using the shared one. */
  readonly isSeparate?: boolean;
  readonly timeoutMs?: number;
  readonly signal: AbortSignal;
}

/**
 * The default is this long because a command may wait 50 s for the host's lock, and as long again for a pod to stop.
 */
const defaultTimeoutMs = 120_000;
const maxOutputBytes = 16 * 1024 * 1024;

/** Reads a stream up to a size limit, and discards the rest. */
export async function collectText(stream: AsyncIterable<Buffer>): Promise<string> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of stream) {
    size += part.length;
    if (size <= maxOutputBytes) parts.push(part);
  }
  return Buffer.concat(parts).toString();
}

/**
 * Runs a shell command on a channel.
 * @param name - The prefix of each error message.
 * @throws {@link WizardError} `host-failed` if it fails or times out, with what it wrote to stderr.
 */
export async function runOnChannel(
  channel: Channel,
  name: string,
  command: string,
  options: RunOptions,
): Promise<void> {
  const { input = [], output = collectText, signal, timeoutMs = defaultTimeoutMs } = options;
  const timeout = AbortSignal.timeout(timeoutMs);
  const child = channel.spawn(command, AbortSignal.any([signal, timeout]), options.isSeparate);
  const consumed = output(child.stdout);
  const errors = collectText(child.stderr);
  // Avoid an unhandled rejection: this promise is awaited below, but not if the command fails.
  consumed.catch(() => undefined);
  // Ignore write errors: a command that exits early reports the cause on stderr.
  void pipeline(input, child.stdin).catch(() => undefined);
  const [code] = await once(child, 'exit').catch((cause: NodeJS.ErrnoException) => {
    signal.throwIfAborted();
    if (timeout.aborted) throw new WizardError('host-failed', `${name}: no answer within ${timeoutMs / 1000} s`);
    if (cause.code !== 'ENOENT') throw cause;
    throw new WizardError('host-failed', 'ssh is not installed on this machine', { hint: 'install OpenSSH' });
  });
  // If the command failed silently, the cause may be that the output's consumer failed first, as on a full disk.
  if (code === 0 || (await errors) === '') await consumed;
  if (code === 0) return;
  const stderr = await errors;
  const { what = escapeInvisible(stderr.replaceAll('\r\n', '\n').trim()), ...details } =
    channel.explain(stderr, code) ?? {};
  const message =
    what.startsWith(`${name} `) && name === channel.destination ? what : `${name}: ${what || `exited with ${code}`}`;
  throw new WizardError('host-failed', message, { code, destination: channel.destination, ...details });
}
