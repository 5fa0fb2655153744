import { createPrivateKey, randomUUID } from 'node:crypto';
import { readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { parse, stringify } from 'yaml';
import { main, runHere } from '../support/quorate.ts';
import { hintOf, pendingCommand } from './instructions.ts';
import { digest, digests, execute, type Output, readTree } from './processes.ts';
import type { Site } from './site.ts';
import { Violation } from './violation.ts';

/** The parts of the plan that steps edit. */
export interface EditablePlan {
  cluster: { name: string; engine: string; etcdVersion?: string; dataDir?: string; settings?: Record<string, number> };
  members: { name: string; addresses?: string[]; removed?: boolean; replaces?: string }[];
  admins?: readonly object[];
  upkeep?: object;
  portal?: {
    readonly member?: string | undefined;
    readonly host?: string;
    readonly requests?: object;
    readonly signIn?: object;
  };
  access: {
    roles: { name: string; permissions: object[] }[];
    users: { name: string; roles: string[]; until?: Record<string, string> }[];
  };
}

export interface OperatorListener {
  /** Called with everything that a command in DIR has printed. */
  printed(output: string): void;
  /**
   * Called when a command has failed or was killed.
   * @returns `repaired` if its cause may be gone, `partial` if it has done all that is possible during an outage
   */
  failed(output: Output): Promise<'repaired' | 'partial' | 'failed'>;
}

type OperatorSite = Pick<Site, 'onAdminMachine' | 'runCommand' | 'deployArgs'>;

export interface RunOptions {
  readonly dir?: string;
  readonly environment?: NodeJS.ProcessEnv;
  readonly killable?: boolean;
  /** Kills the command once it has printed this. */
  readonly killAfter?: string;
}

const killHook = new URL('kill-hook.ts', import.meta.url).href;
const maxAttempts = 4;
/** Members' data and logs change while no command runs. */
const volatilePaths = /\/(data|run)$|-lock$/;

/** The exit code is not enough if it is 2, which an unconfirmed `apply` also has. */
const hasSucceeded = ({ code, stderr }: Output, successCode: number): boolean =>
  code === successCode && (successCode === 0 || !/^error: /m.test(stderr));

/** The administrator: runs commands, repeats those that were interrupted, and follows their hints. */
export class Operator {
  readonly dir: string;
  /** The bin of the installed version. */
  main: string;
  /** Side effects until the next command is killed. */
  killAt: number | undefined;
  kills = 0;
  readonly transcript: string[] = [];
  readonly #site: OperatorSite;
  readonly #listener: OperatorListener;

  constructor(dir: string, bin: string, site: OperatorSite, listener: OperatorListener) {
    this.dir = dir;
    this.main = bin;
    this.#site = site;
    this.#listener = listener;
  }

  /** Runs a command once, whatever its result. */
  async run(
    args: readonly string[],
    { dir = this.dir, environment, killable, killAfter }: RunOptions = {},
  ): Promise<Output> {
    const killAt = killable === true ? this.killAt : undefined;
    const node = (killAt ?? killAfter) === undefined ? [] : ['--import', killHook];
    const began = performance.now();
    const needsProcess = this.main !== main || node.length > 0 || environment !== undefined;
    const output = !needsProcess
      ? await this.#site.runCommand(args, dir)
      : await execute(this.#site.onAdminMachine(process.execPath, ...node, this.main, ...args), {
          ...environment,
          QUORATE_DIR: dir,
          KILL_AFTER: killAfter,
          KILL_AT: String(killAt ?? ''),
        });
    const { code, stdout, stderr } = output;
    const where = dir === this.dir ? '' : ` (in ${relative(join(this.dir, '..'), dir)})`;
    const seconds = ((performance.now() - began) / 1000).toFixed(1);
    const printed = `${stdout}${stderr}`;
    this.transcript.push(`$ quorate ${args.join(' ')}${where}\n${printed}[exit ${code ?? 'killed'}, ${seconds} s]`);
    if (killAt !== undefined)
      this.killAt = code === null ? undefined : killAt - Number(/^side effects: (\d+)$/m.exec(stderr)?.[1] ?? 0);
    if (dir === this.dir && args[0] !== 'status') this.#listener.printed(printed);
    return output;
  }

  /** Applies the plan from a program of its own. */
  async applyThroughLibrary(): Promise<Output> {
    const program = `
      import { openCluster } from ${JSON.stringify(join(this.main, '../index.js'))};
      const cluster = await openCluster({ dir: ${JSON.stringify(this.dir)} });
      await cluster.apply();`;
    const output = await execute(this.#site.onAdminMachine(process.execPath, '--input-type=module', '--eval', program));
    this.transcript.push(`cluster.apply()\n${output.stdout}${output.stderr}[exit ${output.code}]`);
    return output;
  }

  /** A report with `--json`. These run after every step, so they share a process where possible. */
  report(...command: readonly string[]): Promise<Output> {
    const args = [...command, '--json', '--dir', this.dir];
    return this.main === main
      ? this.#site.runCommand(args, this.dir)
      : execute(this.#site.onAdminMachine(process.execPath, this.main, ...args));
  }

  /** `status --json` as a user runs it, who has only this folder. Earlier releases can't do that. */
  kitStatus(folder: string): Promise<Output> {
    return this.#site.runCommand(['status', '--json', '--dir', folder], folder);
  }

  /** Runs a command of the current build with a clock that is behind. Only for members on this machine. */
  async runInPast(days: number, args: readonly string[]): Promise<void> {
    const { code, stderr } = await runHere([...args, '--dir', this.dir], -days);
    this.transcript.push(`$ quorate ${args.join(' ')} (${days} days ago)\n${stderr}[exit ${code}]`);
    if (code !== 0) throw new Error(stderr);
  }

  /** @throws Violation unless the command fails with an error and a hint */
  async expectRefusal(args: readonly string[], options: RunOptions = {}): Promise<void> {
    const output = await this.run(args, options);
    if (output.code === 0)
      throw new Violation('honesty', `quorate ${args.join(' ')} exits with 0, but has to be refused`);
    if (hintOf(output.stderr).text === '')
      throw new Violation('hints', `quorate ${args.join(' ')} fails without a hint: ${lastLines(output)}`);
  }

  /**
   * Runs a command until it succeeds. It may fail as the step allows during an outage, or with a hint that helps.
   * @throws Violation `hints` if it does not get there
   */
  async complete(args: readonly string[], successCode = 0): Promise<Output> {
    for (let failures = 0; ;) {
      const wasToBeKilled = this.killAt !== undefined;
      const output = await this.run(args, { killable: true });
      if (hasSucceeded(output, successCode) || leavesConnections(output) || startsMajority(output)) {
        await this.#completePending(args, output);
        return output;
      }
      const verdict = await this.#judgeFailure(output, wasToBeKilled);
      if (verdict === 'partial') return output;
      if (verdict === 'repeat') continue;
      failures += 1;
      if (failures === maxAttempts || !(await this.#followHint(output)))
        throw new Violation('hints', `quorate ${args.join(' ')} does not succeed: ${lastLines(output)}`);
    }
  }

  /** Runs the other command that the output says is still needed, if any. */
  async #completePending([name]: readonly string[], { stderr }: Output): Promise<void> {
    const pending = pendingCommand(stderr);
    if (pending !== undefined && pending[0] !== name) await this.complete(this.#withOptions(pending));
  }

  /** @returns `repeat` if the command was killed on purpose, or the cause of its failure may be gone */
  async #judgeFailure(output: Output, wasToBeKilled: boolean): Promise<'repeat' | 'partial' | 'failed'> {
    const wasKilled = output.code === null && wasToBeKilled;
    if (wasKilled) this.kills += 1;
    const verdict = await this.#listener.failed(output);
    if (verdict === 'partial') return verdict;
    return wasKilled || verdict === 'repaired' ? 'repeat' : 'failed';
  }

  /** @returns false if the hint gives nothing to do */
  async #followHint({ stderr }: Output): Promise<boolean> {
    const { text, command, move } = hintOf(stderr);
    if (command !== undefined) await this.run(this.#withOptions(command));
    if (move !== undefined) {
      const [from = '', to = ''] = move;
      await rm(to, { recursive: true, force: true });
      await rename(from, to);
    }
    return command !== undefined || move !== undefined || /\bagain\b/.test(text);
  }

  /**
   * Adds what a script needs: no questions, no command that stays in the foreground, the file for `--etcd`.
   * @throws Violation `hints` if the command only finds DIR through the operator's QUORATE_DIR, as in earlier releases
   */
  #withOptions(command: readonly string[]): readonly string[] {
    if (this.main === main && command[command.indexOf('--dir') + 1] !== this.dir)
      throw new Violation('hints', `the suggested quorate ${command.join(' ')} does not name DIR`);
    const [name, ...options] = this.#site.deployArgs;
    const added = command[0] === name && !command.includes('--certificates') ? options : ['--yes'];
    return [...command.filter((word) => !added.includes(word)), ...added];
  }

  /** Starts the members on this machine, as the line in crontab does after a reboot. */
  async startMembers(): Promise<void> {
    const first = await this.run(this.#site.deployArgs);
    // After an upgrade, DIR's files have to be written again.
    const { code, stderr } =
      hintOf(first.stderr).command?.[0] === 'apply' && (await this.#followHint(first))
        ? await this.run(this.#site.deployArgs)
        : first;
    if (code !== 0 && !startsMajority({ code, stderr }))
      throw new Violation('restart', `the members do not start: ${stderr.trim()}`);
  }

  readPlan = async (): Promise<EditablePlan> => parse(await readFile(join(this.dir, 'quorate.yaml'), 'utf8'));

  async editPlan(edit: (plan: EditablePlan) => void): Promise<void> {
    const plan = await this.readPlan();
    edit(plan);
    // The comment tells an edit that gives access back on purpose from the copy of an earlier plan.
    await writeFile(join(this.dir, 'quorate.yaml'), `${stringify(plan)}# edit ${randomUUID()}\n`);
  }

  /** Digests of DIR's files, by path. */
  files = async (): Promise<Map<string, string>> => digests(await readTree(this.dir, volatilePaths));

  /** The paths of the private keys in use, by a digest of the key. */
  async privateKeys(): Promise<Map<string, string>> {
    const files = [...(await readTree(this.dir, /\/(data|run|retired|restored|backups)$/))];
    const keys = files.filter(([, content]) => content.includes('PRIVATE KEY-----'));
    return new Map(
      keys.map(([path, content]) => [
        digest(createPrivateKey(content).export({ type: 'pkcs8', format: 'der' })),
        relative(this.dir, path),
      ]),
    );
  }
}

export const lastLines = ({ stderr }: Output): string => stderr.trim().split('\n').slice(-3).join(' | ');

/** The access is revoked, but Quorate can't restart the members. `OpenConnections` checks that `status` says so. */
export const leavesConnections = ({ code, stderr }: Output): boolean =>
  code === 2 &&
  /^error: .* etcd keeps serving .*, and (Quorate does not control|a restart without|not every|.* not respond)/m.test(
    stderr,
  );

/** `up` has started the cluster without a member, and names that. The invariants show whether it may be missing. */
const startsMajority = ({ code, stderr }: Pick<Output, 'code' | 'stderr'>): boolean =>
  code === 2 && /^warning: member \S+ is unavailable/m.test(stderr);
