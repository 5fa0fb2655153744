import { mkdir, readdir, readFile, readlink, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { mayBeAlive, processIdentity } from '../../wizard/dir/process-identity.ts';
import { freePorts } from '../support/ports.ts';
import { runHere } from '../support/quorate.ts';
import { until } from '../support/wait.ts';
import { type CommandLine, digest, type Output, readTree } from './processes.ts';
import type { Installation, Site } from './site.ts';

const readOrEmpty = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');

/** Members as processes of this machine. A host is a pair of ports. */
export class LocalSite implements Site {
  readonly kind = 'local';
  readonly clusterFields = {};
  readonly portalFields: Site['portalFields'];
  readonly deployArgs = ['up', '--detach'];
  readonly releaseArgs = [];
  readonly removeArgs = ['down'];
  readonly #folder: string;
  readonly #dir: string;
  readonly #ports: readonly number[];
  #suspended: number | undefined;

  private constructor(folder: string, dir: string, ports: readonly number[]) {
    this.#folder = folder;
    this.#dir = dir;
    this.#ports = ports;
    this.portalFields = { host: '127.0.0.1', port: ports.at(-1) };
  }

  static async create(folder: string, dir: string, hostCount: number): Promise<LocalSite> {
    await mkdir(join(dir, 'notes'), { recursive: true });
    await writeFile(join(dir, 'notes', 'runbook.txt'), 'a file of the administrator\n');
    for (;;) {
      // `member add` takes the port after the client port for peers.
      const ports = await freePorts(2 * hostCount + 1);
      const sorted = ports.toSorted((a, b) => a - b);
      if (sorted.every((port, at) => port === (sorted[0] ?? 0) + at)) return new LocalSite(folder, dir, sorted);
    }
  }

  #clientPort = (host: number): number => this.#ports[2 * host] ?? 0;

  memberFields = (host: number): object => ({
    host: '127.0.0.1',
    clientPort: this.#clientPort(host),
    peerPort: this.#clientPort(host) + 1,
  });

  address = (host: number): string => `127.0.0.1:${this.#clientPort(host)}`;
  endpoint = (host: number): string => `https://${this.address(host)}`;
  peerUrl = (host: number): string => `https://127.0.0.1:${this.#clientPort(host) + 1}`;
  onAdminMachine = (program: string, ...args: readonly string[]): CommandLine => [program, args];
  runCommand = (args: readonly string[], dir: string): Promise<Output> => runHere(args, 0, { QUORATE_DIR: dir });

  /** The processes that commands of this site have started, also from copies of DIR: those that log into its folder. */
  async #processes(): Promise<{ pid: number; log: string }[]> {
    const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name));
    const all = await Promise.all(
      pids.map(async (pid) => ({ pid: Number(pid), log: await readlink(`/proc/${pid}/fd/2`).catch(() => '') })),
    );
    return all.filter(({ log }) => log.startsWith(`${this.#folder}/`));
  }

  async processId(member: string): Promise<number | undefined> {
    return (await this.#processes()).find(({ log }) => log.includes(`/run/${member}.log`))?.pid;
  }

  async stopHost(member: string): Promise<void> {
    const pid = await this.processId(member);
    if (pid === undefined) return;
    const identity = processIdentity(pid);
    process.kill(pid, 'SIGKILL');
    // Its log disappears from /proc before its ports are closed.
    await until(`${member} has exited`, async () => !mayBeAlive(identity));
  }

  async partition(member: string): Promise<void> {
    const pid = await this.processId(member);
    if (pid === undefined) throw new Error(`${member} is not running`);
    process.kill(pid, 'SIGSTOP');
    this.#suspended = pid;
  }

  async bootHosts(): Promise<void> {
    for (const { pid } of await this.#processes()) if (pid === this.#suspended) process.kill(pid, 'SIGCONT');
    this.#suspended = undefined;
  }

  isRunning = async (member: string): Promise<boolean> => (await this.processId(member)) !== undefined;

  hasLeftPartition = async (member: string): Promise<boolean> =>
    ((await this.processId(member)) ?? this.#suspended) !== this.#suspended;

  async loseDisk(member: string): Promise<void> {
    await this.stopHost(member);
    await rm(join(this.#dir, 'data', member), { recursive: true, force: true });
  }

  async installation(member: string): Promise<Installation | undefined> {
    const pid = await this.processId(member);
    if (pid === undefined) return undefined;
    const words = (await readOrEmpty(`/proc/${pid}/cmdline`)).split('\0');
    const settings = await readOrEmpty(join(this.#dir, 'members', member, 'etc/quorate/member.env'));
    return { version: words.find((word) => word.endsWith('main.js')) ?? 'etcd', settings };
  }

  deployedFiles = async (): Promise<ReadonlyMap<string, string>> => new Map();

  async foreignState(): Promise<string> {
    const file = join(this.#dir, 'notes', 'runbook.txt');
    return `${digest(await readOrEmpty(file))} ${(await stat(this.#folder)).mode}`;
  }

  async logs(): Promise<string> {
    const logs = [...(await readTree(join(this.#dir, 'run')))].filter(([path]) => /\.(log|out)$/.test(path));
    return logs.map(([path, log]) => `${path}:\n${log.toString().split('\n').slice(-12).join('\n')}`).join('\n');
  }

  async close(): Promise<void> {
    for (const { pid } of await this.#processes()) process.kill(pid, 'SIGKILL');
    await until('all members have exited', async () => (await this.#processes()).length === 0);
  }
}
