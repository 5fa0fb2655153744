import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { kitFiles } from '../../wizard/dir/layout.ts';
import { until } from '../support/wait.ts';
import { compileGoProgram } from './go-programs.ts';
import type { LocalCluster } from './local-cluster.ts';

export interface ApplicationReport {
  /** Puts, locks and unlocks, including the failed ones. */
  readonly writes: number;
  /** The number of failed writes, by call and error. */
  readonly failures: Readonly<Record<string, number>>;
  /** The number of failed `KeepAliveOnce` calls, by error. */
  readonly failedRenewals: Readonly<Record<string, number>>;
  /** How often a count replaced a higher one. */
  readonly backwards: number;
  /** Counts that were written twice. etcd's client can cause that, by retrying a put just as its deadline passes. */
  readonly appliedTwice: number;
  /** Writes to the counter that its watch did not see. */
  readonly lostEvents: number;
  /** Events that the watch got more than once. */
  readonly repeatedEvents: number;
  readonly expiredLeases: number;
  /** How often both contenders held the lock. */
  readonly lockOverlaps: number;
}

export interface Workload {
  /** After each count and each single renewal; ten times as long after each use of the lock. */
  readonly pauseMs: number;
  /** How many workers renew a lease with `KeepAliveOnce`. Default: 0. */
  readonly renewers?: number;
}

export const totalOf = (failures: Readonly<Record<string, number>>): number =>
  Object.values(failures).reduce((sum, count) => sum + count, 0);

let compiled: Promise<string> | undefined;
let runs = 0;

/** The program in application/, which uses etcd's Go client. Needs `go-with-etcd` in PATH. */
export class Application {
  readonly #process: ChildProcessByStdio<Writable, Readable, Readable>;
  /** Resolves when the process has exited, with its exit code and what it wrote to stderr. */
  readonly #ended: Promise<[[number], string]>;
  #counts = 0;
  #lastLine = '';

  /** Runs the application as the user `app` during `work`. */
  static async run(
    cluster: LocalCluster,
    workload: Workload,
    work: (application: Application) => Promise<void>,
  ): Promise<ApplicationReport> {
    compiled ??= compileGoProgram('test/interop/application');
    const application = new Application(await compiled, cluster, workload);
    try {
      await application.progress(20);
      await work(application);
      return await application.#finish();
    } finally {
      application.#process.kill('SIGKILL');
    }
  }

  private constructor(program: string, cluster: LocalCluster, { pauseMs, renewers = 0 }: Workload) {
    const { ca, certificate, key } = kitFiles('app');
    runs += 1;
    const args = [
      `-endpoints=${cluster.endpoints.join(',')}`,
      `-ca=${ca}`,
      `-cert=${certificate}`,
      `-key=${key}`,
      `-prefix=/app/run-${runs}/`,
      `-pause=${pauseMs}ms`,
      `-renewers=${renewers}`,
    ];
    this.#process = spawn(program, args, { cwd: cluster.dir, stdio: 'pipe' });
    // The exit code reports a process that has exited early.
    this.#process.stdin.on('error', () => {});
    this.#ended = Promise.all([once(this.#process, 'close') as Promise<[number]>, text(this.#process.stderr)]);
    createInterface({ input: this.#process.stdout }).on('line', (line) => {
      this.#counts += 1;
      this.#lastLine = line;
    });
  }

  /** Resolves once this many more counts are acknowledged. */
  async progress(more: number): Promise<void> {
    const goal = this.#counts + more;
    await until(`${more} counts are acknowledged`, () => this.#counts >= goal || this.#process.exitCode !== null);
    if (this.#process.exitCode !== null) await this.#expectSuccess();
  }

  async #finish(): Promise<ApplicationReport> {
    this.#process.stdin.end();
    await this.#expectSuccess();
    return JSON.parse(this.#lastLine) as ApplicationReport;
  }

  async #expectSuccess(): Promise<void> {
    const [[code], stderr] = await this.#ended;
    if (code !== 0) throw new Error(`the application exited with ${code}: ${stderr}`);
  }
}
