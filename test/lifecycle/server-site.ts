import { mkdir, readFile, readlink, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { type AdminMachine, programOf, withCommandHost } from '../servers/quorate.ts';
import { bootServers, type Server, type Servers } from '../servers/servers.ts';
import { Teardowns } from '../support/teardowns.ts';
import type { Engine } from './model.ts';
import { type CommandLine, digests, type Output, readTree } from './processes.ts';
import type { Installation, Site } from './site.ts';

const adminAddress = '10.78.0.1';
const sharedFolders = ['etc', 'etc/systemd', 'etc/systemd/system', 'opt', 'usr/local/bin', 'var/lib'];
const foreignFiles = ['etc/neighbour/key', 'var/lib/neighbour/data', 'etc/systemd/system/neighbour.service'];

type Booted = Omit<Servers<0>, 'servers'> & Required<AdminMachine> & { readonly servers: readonly Server[] };

/** Members as systemd units on booted servers. */
export class ServerSite implements Site {
  readonly kind = 'servers';
  readonly clusterFields: object;
  readonly portalFields: Site['portalFields'];
  releaseArgs: readonly string[];
  readonly removeArgs = ['deploy', '--remove', '--data', '--yes'];
  readonly #booted: Booted;
  readonly #teardowns: Teardowns;
  /** The name of the unit, the program and the data folder. */
  readonly #service: string;
  readonly #stopped = new Set<Server>();
  readonly #partitioned = new Set<Server>();

  private constructor(engine: Engine, booted: Booted, teardowns: Teardowns) {
    this.#booted = booted;
    this.#teardowns = teardowns;
    this.#service = engine === 'etcd' ? 'etcd' : 'quorate';
    this.clusterFields = { run: 'systemd', ssh: { config: booted.sshConfig } };
    this.portalFields = engine === 'etcd' ? { host: adminAddress } : undefined;
    this.releaseArgs = programOf(engine);
  }

  get deployArgs(): readonly string[] {
    return ['deploy', '--yes', ...this.releaseArgs];
  }

  useEtcd(binary: string): void {
    this.releaseArgs = ['--etcd', binary];
  }

  static async create(engine: Engine, hostCount: number): Promise<ServerSite> {
    const teardowns = new Teardowns();
    const owner = teardowns as unknown as ExecutionContext;
    const booted: Booted = withCommandHost(owner, await bootServers(owner, hostCount));
    for (const { disk } of booted.servers)
      for (const file of foreignFiles) {
        await mkdir(join(disk, file, '..'), { recursive: true });
        await writeFile(join(disk, file), '# of another service\n');
      }
    return new ServerSite(engine, booted, teardowns);
  }

  #server(host: number): Server {
    const server = this.#booted.servers[host];
    if (server === undefined) throw new Error(`there is no host ${host}`);
    return server;
  }

  memberFields = (host: number): object => ({ host: this.address(host) });
  address = (host: number): string => this.#server(host).address;
  endpoint = (host: number): string => `https://${this.address(host)}:2379`;
  peerUrl = (host: number): string => `https://${this.address(host)}:2380`;
  onAdminMachine = (program: string, ...args: readonly string[]): CommandLine => this.#booted.admin(program, ...args);
  runCommand = (args: readonly string[], dir: string): Promise<Output> =>
    this.#booted.runCommand(args, { QUORATE_DIR: dir });

  async stopHost(_member: string, host: number): Promise<void> {
    this.#partitioned.delete(this.#server(host));
    this.#stopped.add(this.#server(host));
    await this.#server(host).stop();
  }

  async partition(_member: string, host: number): Promise<void> {
    const server = this.#server(host);
    const others = this.#booted.servers.filter((each) => each !== server);
    await server.run(others.map(({ address }) => `ip route add blackhole ${address}`).join(' && '));
    this.#partitioned.add(server);
  }

  async bootHosts(): Promise<void> {
    for (const server of this.#partitioned) await server.run('ip route flush type blackhole');
    this.#partitioned.clear();
    await Promise.all([...this.#stopped].map((server) => server.boot()));
    this.#stopped.clear();
  }

  async isRunning(_member: string, host: number): Promise<boolean> {
    const server = this.#server(host);
    if (this.#stopped.has(server)) return false;
    return (await server.run(`systemctl is-active ${this.#service} || true`)).trim() === 'active';
  }

  async processId(_member: string, host: number): Promise<number | undefined> {
    return (
      Number(await this.#server(host).run(`systemctl show --property=MainPID --value ${this.#service}`)) || undefined
    );
  }

  async loseDisk(_member: string, host: number): Promise<void> {
    const unit = this.#service;
    await this.#server(host).run(
      `systemctl stop ${unit} && find /var/lib/${unit}/ -mindepth 1 -delete && systemctl start --no-block ${unit}`,
    );
  }

  async freeHost(host: number): Promise<void> {
    const unit = this.#service;
    // An uninstalled member has left only its data.
    await this.#server(host).run(
      `systemctl disable --now ${unit}; to=$(mktemp -d /root/former-XXXX); mv /etc/quorate "$to/etc"; mv /var/lib/${unit} "$to/data"`,
    );
  }

  async runUpkeep(host: number): Promise<readonly string[]> {
    const listed = await this.#server(host).run('systemctl start quorate-upkeep; ls /var/backups/quorate || true');
    return listed.match(/^\S+\.db$/gm) ?? [];
  }

  async installation(_member: string, host: number): Promise<Installation | undefined> {
    const { disk } = this.#server(host);
    return Promise.all([
      readlink(join(disk, 'usr/local/bin', this.#service)),
      readFile(join(disk, 'etc/quorate/member.env'), 'utf8'),
    ]).then(
      ([version, settings]) => ({ version, settings }),
      () => undefined,
    );
  }

  async deployedFiles(): Promise<ReadonlyMap<string, string>> {
    const folders = this.#booted.servers.flatMap(({ disk }) =>
      ['etc/quorate', 'etc/quorate-crl', 'etc/systemd/system'].map((folder) => join(disk, folder)),
    );
    const trees = await Promise.all(folders.map((folder) => readTree(folder)));
    return digests(new Map(trees.flatMap((tree) => [...tree])));
  }

  async foreignState(): Promise<string> {
    const describe = async (path: string, isFile: boolean): Promise<string> => {
      const found = await stat(path).catch(() => undefined);
      return `${path} ${found?.mode.toString(8)} ${found?.uid} ${isFile ? found?.mtimeMs : ''}`;
    };
    const lines = this.#booted.servers.flatMap(({ disk }) => [
      ...sharedFolders.map((folder) => describe(join(disk, folder), false)),
      ...foreignFiles.map((file) => describe(join(disk, file), true)),
    ]);
    return (await Promise.all(lines)).join('\n');
  }

  async logs(): Promise<string> {
    const running = this.#booted.servers.filter((server) => !this.#stopped.has(server));
    const journal = `journalctl --no-pager --output=cat --lines=15 --unit=${this.#service} --unit=quorate-portal`;
    const logs = running.map(async (server) => `${server.name}:\n${await server.run(journal).catch(String)}`);
    return (await Promise.all(logs)).join('\n');
  }

  close = (): Promise<void> => this.#teardowns.run();
}
