// A cluster on booted hosts, and what its administrator has planned.

import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { readTextIfPresent } from '#pki';
import { type Admin, adminIn, programOf, withCommandHost } from '../../servers/quorate.ts';
import { bootServers, type Server, type Servers } from '../../servers/servers.ts';
import { clientOf } from '../../servers/site.ts';
import { engineText } from '../../support/flawed-etcd.ts';
import { temporaryFolder } from '../../support/folders.ts';
import type { Engine } from '../model.ts';
import { Violation } from '../violation.ts';

export interface Setup {
  readonly engine: Engine;
  readonly members: number;
  /** `files`: Quorate never logs in. */
  readonly mode: 'ssh' | 'files';
}

export interface Host {
  readonly member: string;
  readonly server: Server;
}

type Network = Omit<Servers<0>, 'servers'> & { readonly servers: readonly Server[] };
type Client = Awaited<ReturnType<typeof clientOf>>;

export interface Result {
  readonly code: number;
  readonly output: string;
}

export class Hosts {
  readonly setup: Setup;
  readonly network: Network;
  readonly admin: Admin;
  readonly clientOf: (user: string) => Promise<Client>;
  /** A folder on the administrator's machine. */
  readonly downloads: string;
  readonly transcript: string[] = [];
  /** The plan's settings. */
  readonly settings: Record<string, number> = { 'quota-backend-bytes': 2 ** 30, 'max-txn-ops': 64 };
  /** A line of the plan's unit. */
  maxOpenFiles = 1000;
  hasPortal = false;
  /** Whether the members were given a later Node.js, which they then have to keep. */
  isPatched = false;
  /** Clients with the kits of removed users. */
  readonly leavers: Client[] = [];
  readonly lost = new Set<Host>();
  readonly all: readonly Host[];
  /** The name of the member's unit, program and data folder. */
  readonly unit: string;

  private constructor(t: ExecutionContext, setup: Setup, network: Network, admin: Admin) {
    this.setup = setup;
    this.network = network;
    this.admin = admin;
    this.downloads = temporaryFolder(t);
    this.clientOf = (user) => clientOf(t, network, admin, user);
    this.all = network.servers.map((server, at) => ({ member: `m${at + 1}`, server }));
    this.unit = setup.engine === 'etcd' ? 'etcd' : 'quorate';
  }

  static async start(t: ExecutionContext, setup: Setup): Promise<Hosts> {
    const network = withCommandHost(t, (await bootServers(t, setup.members)) as Network);
    const admin = await adminIn(t, network);
    const hosts = new Hosts(t, setup, network, admin);
    await hosts.writePlan();
    if (setup.mode === 'ssh') await hosts.runOk('deploy', '--yes', ...programOf(setup.engine));
    else {
      await hosts.install(hosts.all, ...programOf(setup.engine));
      await hosts.runOk('bootstrap', '--yes');
    }
    return hosts;
  }

  get running(): readonly Host[] {
    return this.all.filter((host) => !this.lost.has(host));
  }

  /** The one on which the portal runs. */
  get first(): Host {
    return this.of('m1');
  }

  of(member: string | undefined): Host {
    const host = this.all.find((each) => each.member === member);
    if (host === undefined) throw new Error(`there is no member ${member}`);
    return host;
  }

  /** @param dependencies - of the member's unit */
  async writePlan(dependencies?: object): Promise<void> {
    const systemd = JSON.stringify({ Unit: dependencies, Service: { LimitNOFILE: this.maxOpenFiles } });
    const { engine, mode } = this.setup;
    const access = mode === 'ssh' ? `ssh: { config: ${this.network.sshConfig} }` : 'filesOnly: true';
    const file = join(this.admin.dir, 'quorate.yaml');
    const [revision = ''] = /^revision: .*/m.exec((await readTextIfPresent(file)) ?? '') ?? [];
    const plan = `version: 1
${revision}
cluster: { name: demo, ${engineText(engine)}, run: systemd, ${access}, systemd: ${systemd}, settings: ${JSON.stringify(this.settings)} }
members:
${this.all.map(({ member, server }) => `  - { name: ${member}, host: ${server.address} }`).join('\n')}
upkeep: { onHosts: ${engine === 'included'} }
${this.hasPortal ? `portal: { host: ${this.first.server.address}, member: m1 }` : ''}
access:
  roles: [{ name: writer, permissions: [{ access: readwrite, prefix: /app/ }] }]
  users:
    - { name: app, roles: [writer] }
`;
    await writeFile(file, plan);
  }

  /** Writes the plan, and the members' files in DIR. It changes no host. */
  async writeFiles(): Promise<void> {
    await this.writePlan();
    await this.runOk('deploy', '--script', join(this.admin.dir, 'scripts'));
  }

  async quorate(...words: readonly string[]): Promise<Result> {
    const { code, stdout, stderr } = await this.admin.quorate(...words);
    this.transcript.push(`$ quorate ${words.join(' ')}\n${stdout}${stderr}exit ${code}`);
    return { code, output: stdout + stderr };
  }

  async runOk(...words: readonly string[]): Promise<string> {
    const { code, output } = await this.quorate(...words);
    if (code !== 0) throw new Violation('convergence', `quorate ${words.join(' ')} exits with ${code}: ${output}`);
    return output;
  }

  /** Runs a command as root. */
  async run({ member, server }: Host, command: string): Promise<string> {
    const output = await server.run(`exec 2>&1; ${command}`).catch(({ stdout }: { stdout: string }) => {
      throw new Violation('convergence', `on ${member}, ${command} fails: ${stdout}`);
    });
    this.transcript.push(`${member}# ${command}\n${output}`);
    return output;
  }

  /** Writes the installers, and runs them on one host at a time. */
  async install(hosts: readonly Host[], ...options: readonly string[]): Promise<void> {
    const folder = join(this.admin.dir, 'members');
    await this.runOk('deploy', ...hosts.map(({ member }) => member), '--script', folder, ...options);
    for (const host of hosts) {
      await copyFile(join(folder, `install-${host.member}.sh`), join(host.server.disk, 'root/install.sh'));
      await this.run(host, 'sh install.sh && rm install.sh');
    }
  }

  /** Copies the member's settings from DIR, as configuration management would. */
  async copySettings({ member, server }: Host): Promise<void> {
    const path = 'etc/quorate/member.env';
    await writeFile(join(server.disk, path), await readFile(join(this.admin.dir, 'members', member, path)));
  }
}
