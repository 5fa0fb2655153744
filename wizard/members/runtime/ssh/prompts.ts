// Answers the prompts of all ssh processes of one command, so that a key's passphrase is typed only once. ssh runs the
// program in SSH_ASKPASS for each prompt, and so does the ssh for a jump host. Our program passes the prompt to this
// process through a Unix socket in a private folder. Passphrases stay in memory, and the user's agent is not changed.

import { execFile, spawnSync } from 'node:child_process';
import { accessSync, constants, writeFileSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import pLimit from 'p-limit';
import { quoteShell } from '#templates';
import { escapeInvisible } from '../../../util/format.ts';
import { collectText } from './channel.ts';

interface Prompt {
  readonly text: string;
  /** The ssh process that asks. */
  readonly pid: number;
  /** From SSH_ASKPASS_PROMPT: `confirm`, or `none` for a notice such as "touch your security key". */
  readonly kind?: string;
}

const askpassClient = `
const [path, text] = process.argv.slice(1);
const prompt = { text, pid: process.ppid, kind: process.env.SSH_ASKPASS_PROMPT };
process.exitCode = 1;
require('node:net').connect(path).on('error', () => {}).on('data', (answer) => {
  process.stdout.write(answer);
  process.exitCode = 0;
}).end(JSON.stringify(prompt));`;

/**
 * A shell script that reads one line from the terminal, as ssh does. Node.js would also consume input that is meant for
 * later prompts.
 */
const terminalScript = `
exec </dev/tty 2>/dev/tty
if [ "$2" = notice ]; then printf '%s\\n' "$1" >&2; exit; fi
if [ "$2" = secret ]; then
  trap 'stty echo; echo >&2' EXIT
  trap 'exit 1' INT TERM
  stty -echo
fi
printf %s "$1" >&2
IFS= read -r line && printf %s "$line"`;

const isPassphrase = ({ text }: Prompt): boolean => text.startsWith("Enter passphrase for key '");
const isHostKey = ({ text }: Prompt): boolean => text.startsWith("The authenticity of host '");

function styleOf({ text, kind }: Prompt): 'notice' | 'visible' | 'secret' {
  if (kind === 'none') return 'notice';
  return kind === 'confirm' || /\(yes\/no|^Please type 'yes'/.test(text) ? 'visible' : 'secret';
}

/**
 * Whether ssh is OpenSSH 8.5 or later, which prefixes a server's own prompts with `(user@host)`. With older versions, a
 * server could imitate the passphrase prompt.
 */
function marksServerPrompts(): boolean {
  const { stderr } = spawnSync('ssh', ['-V'], { encoding: 'utf8' });
  const version = /^OpenSSH_(\d+\.\d+)/.exec(stderr ?? '')?.[1];
  return Number(version) >= 8.5;
}

/** Whether a file can be executed. It can't on a file system that is mounted with noexec. */
function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}

export class SshPrompts {
  /** The environment variables that route ssh's prompts here. Empty if ssh has to prompt on its own. */
  readonly environment: NodeJS.ProcessEnv = {};
  #answeredAt = 0;
  /**
   * The reusable answers, each with the processes that have received it. They are keyed by the prompt, which names the
   * key.
   */
  readonly #answers = new Map<string, { readonly answer: string; readonly pids: Set<number> }>();
  readonly #inTurn = pLimit(1);
  readonly #closed = new AbortController();
  readonly #signal: AbortSignal;
  readonly #server: Server | undefined;

  /**
   * Sets up the askpass program and its socket, if ssh can use them safely.
   * @param folder - A folder that only the current user can enter.
   */
  constructor(folder: string, signal: AbortSignal) {
    this.#signal = AbortSignal.any([signal, this.#closed.signal]);
    if (process.env.SSH_ASKPASS_REQUIRE || !marksServerPrompts()) return;
    const program = join(folder, 'askpass');
    const socket = join(folder, 'prompts');
    const client = [process.execPath, '-e', askpassClient, '--', socket].map(quoteShell).join(' ');
    writeFileSync(program, `#!/bin/sh\nexec ${client} "$1"\n`, { mode: 0o700 });
    if (!isExecutable(program)) return;
    this.#server = createServer({ allowHalfOpen: true }, (connection) => void this.#serve(connection));
    this.#server.on('error', () => {}).listen(socket);
    if (this.#server.listening) this.environment = { SSH_ASKPASS: program, SSH_ASKPASS_REQUIRE: 'force' };
  }

  /**
   * Whether a prompt is open, or was answered after `time`.
   * @param time - A value of `performance.now()`.
   */
  hasWaitedSince(time: number): boolean {
    return this.#inTurn.activeCount > 0 || this.#answeredAt > time;
  }

  close(): void {
    this.#closed.abort();
    this.#server?.close();
    this.#answers.clear();
  }

  async #serve(connection: Socket): Promise<void> {
    // ssh may exit while the user types.
    connection.on('error', () => {});
    try {
      const prompt: Prompt = JSON.parse(await collectText(connection.iterator({ destroyOnReturn: false })));
      connection.end(`${await this.#inTurn(() => this.#answer(prompt))}\n`);
    } catch {
      // ssh treats the prompt as declined.
      connection.destroy();
    }
  }

  /**
   * Returns a remembered answer, or asks the user. A process that repeats a prompt has rejected the answer, so the user
   * is asked again. Passwords and one-time codes are never reused.
   */
  async #answer(prompt: Prompt): Promise<string> {
    const { text, pid } = prompt;
    const known = this.#answers.get(text);
    if (known !== undefined && !known.pids.has(pid)) {
      known.pids.add(pid);
      return known.answer;
    }
    this.#answers.delete(text);
    const answer = await this.#ask(prompt);
    this.#answeredAt = performance.now();
    // A host key's confirmation is reused too, because several logins may ask about their common jump host.
    const isReusable = isPassphrase(prompt) ? answer !== '' : isHostKey(prompt) && answer === 'yes';
    if (isReusable) this.#answers.set(text, { answer, pids: new Set([pid]) });
    return answer;
  }

  async #ask(prompt: Prompt): Promise<string> {
    this.#signal.throwIfAborted();
    const args = ['-c', terminalScript, 'sh', escapeInvisible(prompt.text.replaceAll('\r', '')), styleOf(prompt)];
    return (await promisify(execFile)('sh', args, { signal: this.#signal })).stdout;
  }
}
