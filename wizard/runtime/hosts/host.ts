import assert from 'node:assert';
import { buffer } from 'node:stream/consumers';
import { hostScript } from '#templates';
import { mapConcurrent } from '../../concurrent.js';
import { engineFor } from '../../engine/engines.js';
import { WizardError } from '../../errors.js';
import { type Archive, toArchive } from '../../packaging/release.js';
import { streamTar } from '../../packaging/tar.js';
import type { Member } from '../../plan/plan.js';
import type { Session } from '../../session.js';
import { type HostFacts, parseHostFacts } from './facts.js';
import type { RunOptions, SshConnection } from './ssh.js';
import { currentSshPool } from './ssh-pool.js';
import type { DeploymentContext, FileContents } from './tree.js';

/** The context of operations on hosts, which must run within `withSshPool`. */
export interface HostContext extends DeploymentContext, Pick<Session, 'signal' | 'say' | 'progress'> {}

/** What `run_action` in templates/host/common.sh accepts. */
type ScriptAction =
  | 'inspect'
  | 'identify'
  | 'probe_host'
  | 'probe_peers'
  | 'process'
  | 'log'
  | 'record'
  | 'upload_release'
  | 'test_release'
  | 'switch_release'
  | 'roll_back'
  | 'confirm'
  | 'upload_files'
  | 'upload_tools'
  | 'remove_tools'
  | 'remove_portal'
  | 'remove_upkeep'
  | 'lease'
  | 'end_lease'
  | 'copy_header'
  | 'store_copy'
  | 'set_new_cluster'
  | 'start'
  | 'restart'
  | 'stop'
  | 'take_over'
  | 'retire_data'
  | 'archive_data'
  | 'receive_data'
  | 'use_data'
  | 'remove'
  | 'remove_data'
  | 'start_alone';

/** Uploads may take long on a slow link. */
const uploadTimeoutMs = 30 * 60_000;

/** Runs the actions of the host script on the host of one member. */
export class Host {
  readonly member: Member;
  readonly connection: SshConnection;
  readonly #script: string;
  readonly #args: readonly string[];
  readonly #signal: AbortSignal;

  constructor({ plan, dir, layout, signal }: Omit<HostContext, 'say' | 'progress'>, member: Member) {
    const pool = currentSshPool();
    assert(pool, 'hosts are reached within withSshPool');
    this.member = member;
    this.connection = pool.connectionTo(plan, member, dir);
    this.#script = hostScript(layout.script);
    this.#args = [
      engineFor(plan).command[0],
      layout.suffix,
      layout.dataFolder(member),
      member.name,
      String(member.clientPort),
    ];
    this.#signal = signal;
  }

  /** @throws WizardError `host-failed` */
  run(action: ScriptAction, args: readonly string[] = [], input?: RunOptions['input']): Promise<string> {
    const isUpload = input !== undefined && action !== 'record';
    const options = { signal: this.#signal, input: input ?? [], ...(isUpload && { timeoutMs: uploadTimeoutMs }) };
    return this.connection.run(this.#script, [...this.#args, action, ...args], options);
  }

  /** Runs an action whose output is a file. */
  async download(action: 'send_data', output: NonNullable<RunOptions['output']>): Promise<void> {
    const options = { signal: this.#signal, output, timeoutMs: uploadTimeoutMs };
    await this.connection.run(this.#script, [...this.#args, action], options);
  }

  /** Runs an action that verifies its input by the SHA-256 in its first argument. */
  async send(action: ScriptAction, { bytes, sha256 }: Archive, args: readonly string[] = []): Promise<void> {
    await this.run(action, [sha256, ...args], [bytes]);
  }

  async inspect(): Promise<HostFacts> {
    return parseHostFacts(await this.run('inspect'));
  }
}

const isSecret = (path: string): boolean => /\.(key|secret|json|yaml)$/.test(path);

/** The modes do not come from DIR, which may have been copied with any umask. */
export async function packFiles(files: FileContents): Promise<Archive> {
  const entries = [...files].map(([path, content]) => ({
    path: path.slice(1),
    mode: isSecret(path) ? 0o600 : 0o644,
    content,
  }));
  return toArchive(await buffer(streamTar(entries)));
}

/** A `catch` handler that returns host errors as values, and rethrows all others. */
export function asHostError(error: unknown): WizardError {
  if (error instanceof WizardError && error.code === 'host-failed') return error;
  throw error;
}

/**
 * Connects to all hosts at once.
 * @param mayAsk whether ssh and sudo may then prompt at the terminal, if there is one
 * @returns why some can't be used
 */
export async function connectAll(
  hosts: readonly Host[],
  signal: AbortSignal,
  mayAsk = true,
): Promise<Map<Host, WizardError>> {
  const results = await mapConcurrent(hosts, (host) => host.connection.connect(signal).catch(asHostError));
  const failures = new Map<Host, WizardError>();
  for (const [at, host] of hosts.entries()) {
    let failure = results[at];
    // One at a time, since they share the terminal.
    if (failure?.details.mayAsk === true && mayAsk && currentSshPool()?.options.isInteractive === true)
      failure = await host.connection.connectAsking(signal, failure).catch(asHostError);
    if (failure !== undefined) failures.set(host, failure);
  }
  return failures;
}

/** One error for several hosts, with the hint for the first. */
export function unusableHostsError(errors: readonly WizardError[]): WizardError {
  const [first] = errors;
  if (first !== undefined && errors.length === 1) return first;
  const lines = errors.map(({ message }) => `  ${message}`);
  const what = `${errors.length} hosts can't be used; nothing was changed:\n${lines.join('\n')}`;
  return new WizardError('host-failed', what, { hint: first?.hint });
}

/** @throws WizardError `host-failed` naming all that can't be reached */
export async function connectAllOrThrow(hosts: readonly Host[], signal: AbortSignal): Promise<void> {
  const failures = await connectAll(hosts, signal);
  if (failures.size > 0) throw unusableHostsError([...failures.values()]);
}
