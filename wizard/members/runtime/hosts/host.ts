import { buffer } from 'node:stream/consumers';
import { hostScript } from '#templates';
import type { Session } from '../../../dir/session.ts';
import type { Member } from '../../../plan/plan.ts';
import { type Archive, toArchive } from '../../packaging/release.ts';
import { streamTar } from '../../packaging/tar.ts';
import { hostCommand } from '../planned-release.ts';
import type { RunOptions } from '../ssh/channel.ts';
import type { HostConnection } from '../ssh/connection.ts';
import { connectionTo } from '../ssh/ssh-pool.ts';
import { type HostFacts, parseHostFacts } from './facts.ts';
import type { DeploymentContext, FileContents } from './tree.ts';

/** The context of operations on hosts, which must run within `withSshPool`. */
export interface HostContext
  extends DeploymentContext,
    Pick<Session, 'signal' | 'report' | 'downloads' | 'confirmRisk' | 'now' | 'isUrgent'> {}

/** The actions that `run_action` in templates/host/ssh-actions.sh accepts. */
type ScriptAction =
  | 'inspect'
  | 'identify'
  | 'probe_host'
  | 'probe_peers'
  | 'process'
  | 'log'
  | 'record'
  | 'install_packages'
  | 'upload_release'
  | 'test_release'
  | 'switch_release'
  | 'roll_back'
  | 'has_bad_settings'
  | 'await_started'
  | 'await_portal'
  | 'lost_data'
  | 'v2_keys'
  | 'package_facts'
  | 'installed_etcd'
  | 'confirm'
  | 'upload_files'
  | 'upload_tools'
  | 'remove_tools'
  | 'start_portal'
  | 'remove_portal'
  | 'remove_upkeep'
  | 'lease'
  | 'end_lease'
  | 'copy_header'
  | 'store_copy'
  | 'store_backup'
  | 'start_upkeep'
  | 'set_new_cluster'
  | 'start'
  | 'restart'
  | 'stop'
  | 'foreign_process'
  | 'foreign_unit'
  | 'foreign_file'
  | 'take_over'
  | 'retire_member'
  | 'patch_log'
  | 'set_initial_cluster'
  | 'free_kilobytes'
  | 'list_backups'
  | 'archive_data'
  | 'receive_data'
  | 'use_data'
  | 'starts_empty'
  | 'first_start'
  | 'use_first_data'
  | 'join_at_first_start'
  | 'remove'
  | 'remove_data'
  | 'start_alone';

/** Uploads and the downloads of a package manager may take long on a slow link. */
const uploadTimeoutMs = 30 * 60_000;

/** Runs the actions of the host script on the host of one member. */
export class Host {
  readonly member: Member;
  readonly connection: HostConnection;
  readonly #script: string;
  readonly #args: readonly string[];
  readonly #signal: AbortSignal;

  constructor({ plan, dir, layout, signal }: Omit<HostContext, 'report' | 'downloads' | 'now'>, member: Member) {
    this.member = member;
    this.connection = connectionTo(plan, member, dir);
    this.#script = hostScript(layout.script);
    this.#args = [hostCommand(plan), layout.suffix, layout.dataFolder(member), member.name, String(member.clientPort)];
    this.#signal = signal;
  }

  /**
   * Runs an action as root, and returns its output.
   * @throws {@link WizardError} `host-failed` if the action or the connection fails.
   */
  run(action: ScriptAction, args: readonly string[] = [], input?: RunOptions['input']): Promise<string> {
    const isSlow = action === 'install_packages' || (input !== undefined && action !== 'record');
    const options = { signal: this.#signal, input: input ?? [], ...(isSlow && { timeoutMs: uploadTimeoutMs }) };
    return this.connection.run(this.#script, [...this.#args, action, ...args], options);
  }

  /** Runs an action that prints a file, and streams that to `output`. */
  async download(
    action: 'send_data' | 'send_backup' | 'send_release',
    output: NonNullable<RunOptions['output']>,
    args: readonly string[] = [],
  ): Promise<void> {
    const options = { signal: this.#signal, output, timeoutMs: uploadTimeoutMs };
    await this.connection.run(this.#script, [...this.#args, action, ...args], options);
  }

  /** Uploads an archive to an action. Its SHA-256 is passed as the first argument, so that the host can verify it. */
  async send(action: ScriptAction, { bytes, sha256 }: Archive, args: readonly string[] = []): Promise<void> {
    await this.run(action, [sha256, ...args], [bytes]);
  }

  async inspect(): Promise<HostFacts> {
    return parseHostFacts(await this.run('inspect'));
  }
}

const isSecret = (path: string): boolean => /\.(key|secret|json|yaml)$/.test(path);

/**
 * Packs files into a tar archive for a host. Modes are chosen by file extension and not taken from DIR, which may have
 * been copied with any umask.
 */
export async function packFiles(files: FileContents): Promise<Archive> {
  const entries = [...files].map(([path, content]) => ({
    path: path.slice(1),
    mode: isSecret(path) ? 0o600 : 0o644,
    content,
  }));
  return toArchive(await buffer(streamTar(entries)));
}
