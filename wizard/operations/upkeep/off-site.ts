import { spawn } from 'node:child_process';
import { createReadStream, createWriteStream } from 'node:fs';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { pipeline } from 'node:stream/promises';
import { withTimeout } from '#cluster';
import { privateMode } from '#pki';
import { quoteShellIfNeeded } from '#templates';
import { foreignOwner, type Owner } from '../../dir/ownership.ts';
import { encryptStream } from '../../members/packaging/age.ts';
import { WizardError } from '../../util/errors/errors.ts';

export interface OffSiteCopyOptions {
  /** The shell command to run. `{name}` in it is replaced with the file's name. */
  readonly command: string;
  /** The age keys to encrypt to, if any. */
  readonly recipients: readonly string[];
  /** The command's working directory. */
  readonly dir: string;
  readonly signal: AbortSignal;
  readonly withinMs: number;
}

const maxSaid = 2_000;

/**
 * Runs the plan's backup command with a file as its standard input, as the owner of `dir`. It throws `files-refused` if
 * the command fails. The message has the end of its error output.
 */
export async function copyOffSite(
  path: string,
  name: string,
  { command: template, recipients, dir, signal, withinMs }: OffSiteCopyOptions,
): Promise<void> {
  const owner = await foreignOwner(dir);
  const command = template.replaceAll('{name}', recipients.length === 0 ? name : `${name}.age`);
  // Encrypt to a file first: the command could not distinguish truncated input from complete input.
  const sent = recipients.length === 0 ? path : `${path}.part-${process.pid}`;
  let file: FileHandle | undefined;
  try {
    if (sent !== path)
      await pipeline(
        encryptStream(createReadStream(path), recipients),
        createWriteStream(sent, { mode: privateMode }),
        {
          signal,
        },
      );
    file = await open(sent, 'r');
    const input = file.fd;
    const failure = await withTimeout(withinMs, signal, (late) => run(command, { input, dir, owner }, late));
    signal.throwIfAborted();
    if (failure === undefined) return;
    const hint = `to try it: cd ${quoteShellIfNeeded(dir)} && sh -c ${quoteShellIfNeeded(command)} < ${quoteShellIfNeeded(path)}`;
    throw new WizardError('files-refused', `upkeep.backups.command ${failure}`, { command, hint });
  } finally {
    await file?.close();
    if (sent !== path) await rm(sent, { force: true });
  }
}

function killGroup(leader: number): void {
  try {
    process.kill(-leader, 'SIGKILL');
  } catch {
    // The group has ended, but a process that left it still holds the command's stderr.
  }
}

/** Runs a shell command. Returns a description of its failure, or undefined if it succeeded. */
function run(
  command: string,
  { input, dir, owner }: { readonly input: number; readonly dir: string; readonly owner: Owner | undefined },
  late: AbortSignal,
): Promise<string | undefined> {
  return new Promise((resolve) => {
    const user = owner === undefined ? {} : { uid: owner.uid, gid: owner.gid };
    // A copy has all keys, so it is private also if upkeep is run by hand, without the umask of its unit.
    // Use a separate process group, so that a whole pipeline can be killed.
    const child = spawn('/bin/sh', ['-c', `umask 077; ${command}`], {
      ...user,
      cwd: dir,
      detached: true,
      stdio: [input, 'ignore', 'pipe'],
    });
    let said = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      said = `${said}${text}`.slice(-maxSaid);
    });
    const end = (): void => {
      if (child.pid !== undefined) killGroup(child.pid);
      child.stderr?.destroy();
    };
    late.addEventListener('abort', end, { once: true });
    child.once('error', (error) => resolve(`can't be run: ${error.message}`));
    child.once('close', (code, killedBy) => {
      late.removeEventListener('abort', end);
      const how = killedBy === null ? `exited with code ${code}` : `was killed by ${killedBy}`;
      const why = late.aborted ? 'timed out' : how;
      resolve(code === 0 ? undefined : [why, said.trim()].filter((part) => part !== '').join(': '));
    });
  });
}
