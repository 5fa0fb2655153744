import assert from 'node:assert/strict';
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { parse, stringify } from 'yaml';
import type { EngineName } from '../../wizard/plan/plan.ts';
import { copyFolder, execute, type Output } from '../lifecycle/processes.ts';
import { checkCluster } from '../support/final-checks/index.ts';
import { flawedEtcd } from '../support/flawed-etcd.ts';
import { temporaryFolder } from '../support/folders.ts';
import { freePorts } from '../support/ports.ts';
import { etcdPath } from '../support/required-tools.ts';
import { localSite, type Site, type SiteKind, serverSite, unbootedSite } from './site.ts';

export interface Member {
  readonly name: string;
  readonly host: string;
  readonly peerHost?: string;
  readonly clientPort: number;
  readonly peerPort: number;
}

const firstPlan = (site: Site, engine: EngineName): object => ({
  version: 1,
  cluster: { name: 'demo', engine, ...site.clusterFields },
  members: [0, 1, 2].map((host) => ({ name: `m${host + 1}`, ...site.memberFields(host) })),
  access: {
    roles: [{ name: 'writer', permissions: [{ access: 'readwrite', prefix: '/app/' }] }],
    users: [{ name: 'app', roles: ['writer'] }],
  },
});

/** A cluster of three members, as its administrator handles it. */
export class Cluster {
  readonly site: Site;
  readonly engine: EngineName;
  readonly dir: string;
  readonly planFile: string;
  readonly teardown: ExecutionContext['teardown'];
  /** The members that should be running, sorted by name. */
  members: readonly Member[] = [];
  readonly #folder: string;
  readonly #freePorts: number[];
  readonly #ports = new Map<string, number>();

  private constructor(t: ExecutionContext, site: Site, engine: EngineName, folder: string, ports: readonly number[]) {
    this.site = site;
    this.engine = engine;
    this.dir = join(folder, 'quorate');
    this.planFile = join(this.dir, 'quorate.yaml');
    this.teardown = t.teardown;
    this.#folder = folder;
    // A member on a server also takes its client port + 2.
    this.#freePorts = ports.filter((_, index) => index % 3 === 0);
  }

  /** DIR gets a plan, and nothing runs yet. */
  static async create(t: ExecutionContext, kind: SiteKind, engine: EngineName, spareHosts = 0): Promise<Cluster> {
    const folder = temporaryFolder(t);
    const hostCount = 3 + spareHosts;
    const site = await (kind === 'local' ? localSite(t, folder, hostCount) : serverSite(t, hostCount));
    if (engine === 'etcd')
      for (const { disk } of site.servers) await copyFile(etcdPath, join(disk, 'usr/local/bin/etcd'));
    const cluster = new Cluster(t, site, engine, folder, await freePorts(24));
    await mkdir(cluster.dir, { recursive: true });
    await writeFile(cluster.planFile, stringify(firstPlan(site, engine)));
    t.teardown(() => checkCluster(t, cluster.dir, (args) => cluster.attempt(...args)));
    return cluster;
  }

  /** Like `create`, for tests that only edit the plan. No server is booted, and no command can run. */
  static async createUnbooted(
    t: ExecutionContext,
    kind: SiteKind,
    engine: EngineName,
    spareHosts = 0,
  ): Promise<Cluster> {
    const folder = temporaryFolder(t);
    const site = kind === 'local' ? await localSite(t, folder, 3 + spareHosts) : unbootedSite(3 + spareHosts);
    const cluster = new Cluster(t, site, engine, folder, await freePorts(24));
    await mkdir(cluster.dir, { recursive: true });
    await writeFile(cluster.planFile, stringify(firstPlan(site, engine)));
    return cluster;
  }

  /** A path outside DIR. */
  file(name: string): string {
    return join(this.#folder, name);
  }

  /** A free port, the same one for each call with this label. */
  port(label: string): number {
    const port = this.#ports.get(label) ?? this.#freePorts.pop();
    assert(port !== undefined, 'no port is left');
    this.#ports.set(label, port);
    return port;
  }

  member(name: string): Member {
    return this.members.find((member) => member.name === name) ?? assert.fail(`${name} is not a member`);
  }

  async edit(edits: readonly { perform(plan: object, cluster: Cluster): void }[]): Promise<void> {
    const plan: object = parse(await readFile(this.planFile, 'utf8'));
    for (const edit of edits) edit.perform(plan, this);
    await writeFile(this.planFile, stringify(plan, { aliasDuplicateObjects: false }));
  }

  /**
   * Runs the command that creates the cluster. The plan names a flawed etcd only meanwhile, because the field would keep
   * the members on that version.
   */
  async start(args: readonly string[], etcd = etcdPath): Promise<void> {
    const version = this.engine === 'etcd' ? flawedEtcd(etcd) : undefined;
    const perform = (plan: { cluster?: object }): unknown =>
      Object.assign(plan.cluster ?? {}, { etcdVersion: version });
    if (version !== undefined) await this.edit([{ perform }]);
    await this.quorate(args);
    if (version !== undefined) await this.quorate(['apply', '--yes', '--set', 'cluster.etcdVersion=null']);
  }

  async expectPlannedMembers(): Promise<void> {
    const members: Member[] = parse(await readFile(this.planFile, 'utf8')).members;
    this.members = members.toSorted((a, b) => a.name.localeCompare(b.name));
  }

  /** Clients use these copies from now on. */
  handOutKits(): Promise<void> {
    return copyFolder(join(this.dir, 'users'), this.file('kits'));
  }

  /** Runs a command, whatever its result. */
  attempt(...args: readonly string[]): Promise<Output> {
    return this.site.quorate([...args, '--dir', this.dir]);
  }

  /** Runs a command that has to exit with this code. */
  async quorate(args: readonly string[], code = 0): Promise<Output> {
    return expectExit(`quorate ${args.join(' ')}`, await this.attempt(...args), code);
  }

  /** Runs each command in the output that begins with these words, as printed, and confirms it. */
  async followHints(printed: string, words: string, code = 0): Promise<void> {
    const commands = new Set(printed.match(new RegExp(`quorate ${words}.*? --dir ${this.dir}`, 'g')));
    assert(commands.size > 0, `no hint names quorate ${words}:\n${printed}`);
    for (const command of commands)
      expectExit(command, await this.site.quorate([...command.split(' ').slice(1), '--yes']), code);
  }

  /**
   * Runs a shell command on the administrator's machine, where clients run too.
   * @returns its output
   */
  async shell(command: string): Promise<string> {
    const output = await execute(this.site.onAdminMachine('timeout', '30', 'sh', '-ec', command), { no_proxy: '*' });
    return expectExit(command, output, 0).stdout;
  }

  /** The same on the host of a member: m1 is on the first one. */
  onHost(member: string, command: string): Promise<string> {
    return this.site.servers[Number(member.slice(1)) - 1]?.run(command) ?? this.shell(command);
  }

  atEveryMember<Result>(observe: (member: Member) => Promise<Result>): Promise<Result[]> {
    return Promise.all(this.members.map(observe));
  }
}

function expectExit(command: string, output: Output, expected: number): Output {
  const { code, stdout, stderr } = output;
  assert(code === expected, `${command} exits with ${code} instead of ${expected}:\n${stdout}${stderr}`);
  return output;
}
