import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { ExecutionContext } from 'ava';
import { temporaryFolder } from '../../support/folders.ts';
import { freePorts } from '../../support/ports.ts';
import { until } from '../../support/wait.ts';
import { type Credentials, describeResponse, etcdctlWithRetries } from '../etcdctl.ts';
import { type CommandLine, execute } from '../processes.ts';
import { Authority, extensions } from './authority.ts';
import { defaultSetup, isPossibleSetup, type Setup } from './setup.ts';

export const thisMachine = {
  onAdminMachine: (program: string, ...args: readonly string[]): CommandLine => [program, args],
};

export const rootPassword = 'root-password-by-hand';
const appPassword = 'app-password-by-hand';
const maxLogLength = 4_000;

/** The flags that the administrator may change later. */
export interface Flags {
  readonly certificates: Setup['certificates'];
  /** Whether members run with --client-crl-file. */
  readonly readsCrl: boolean;
  /** The files in `pki` for --client-cert-file and --client-key-file, which etcd has since 3.5. */
  readonly gatewayIdentity?: 'admin' | 'app';
}

interface Member {
  readonly endpoint: string;
  readonly peerUrl: string;
  child?: ChildProcess | undefined;
  state: 'running' | 'suspended' | 'down';
  log: string;
}

/**
 * An etcd that was set up without Quorate, with members n0, n1, … on this machine. With auth on, it has the users
 * `root` and `app`, whose role `app` may read and write /app/. The key /app/seed exists.
 *
 * FOLDER/etc/pki has the administrator's files: ca.crt, which servers are verified with, and client-ca.crt if that is
 * another one; the key of the clients' CA if it is held; server, admin, app and retired, each as .crt and .key. Clients
 * use copies.
 */
export class HandMadeCluster {
  readonly setup: Setup;
  readonly endpoints: readonly string[];
  readonly pki: string;
  /** The file of --client-crl-file. */
  readonly crlFile: string;
  readonly serverCa: string;
  /** Its key, in a folder that Quorate is not told about. */
  readonly serverCaKey: string;
  /** With `ca: 'issuing'`, the certificate of the root above it, in such a folder too. */
  readonly rootCa: string;
  /** The CA that signs clients. If its key is `missing`, it is in a folder that Quorate is not told about. */
  readonly clientCa: { readonly certificate: string; readonly key: string };
  /** The administrator, who is root. With auth by password, the common name is `admin`, which is no user. */
  readonly admin: Credentials;
  /** The application. If it uses HTTP with auth on, it has a password, and a certificate without a common name. */
  readonly app: Credentials;
  /** Only with its own CRL, which lists this certificate. With auth on, its user `retired` still has the role `app`. */
  readonly retired: Credentials | undefined;
  flags: Flags;
  readonly #folder: string;
  readonly #members: readonly Member[];

  private constructor(folder: string, setup: Setup, ports: readonly number[]) {
    this.#folder = folder;
    this.setup = setup;
    this.flags = { certificates: setup.certificates, readsCrl: setup.crl === 'own' };
    this.#members = Array.from({ length: setup.members }, (_, at) => ({
      endpoint: `https://127.0.0.1:${ports[2 * at]}`,
      peerUrl: `https://127.0.0.1:${ports[2 * at + 1]}`,
      state: 'down',
      log: '',
    }));
    this.endpoints = this.#members.map(({ endpoint }) => endpoint);
    this.pki = join(folder, 'etc/pki');
    this.crlFile = join(this.pki, 'clients.crl');
    this.serverCa = join(this.pki, 'ca.crt');
    this.serverCaKey = join(folder, 'vault', setup.ca === 'separate' ? 'servers' : 'clients', 'ca.key');
    this.rootCa = join(folder, 'vault/root/ca.crt');
    const clientCa = join(this.pki, setup.ca === 'separate' ? 'client-ca' : 'ca');
    this.clientCa = {
      certificate: `${clientCa}.crt`,
      key: setup.key === 'held' ? `${clientCa}.key` : join(folder, 'vault/clients/ca.key'),
    };
    const appHasPassword = setup.auth === 'password' || (setup.auth !== 'off' && setup.client === 'http');
    this.admin = this.#credentials('admin', setup.auth === 'password' ? `root:${rootPassword}` : undefined);
    this.app = this.#credentials('app', appHasPassword ? `app:${appPassword}` : undefined);
    this.retired = setup.crl === 'own' ? this.#credentials('retired', undefined) : undefined;
  }

  /** The caller has to close it. */
  static async start(folder: string, choices: Partial<Setup> = {}): Promise<HandMadeCluster> {
    const setup = { ...defaultSetup, ...choices };
    if (!isPossibleSetup(setup)) throw new Error(`no client can use an etcd with ${JSON.stringify(setup)}`);
    const cluster = new HandMadeCluster(folder, setup, await freePorts(2 * setup.members));
    try {
      await cluster.#createFiles();
      await cluster.restart();
      await cluster.#fill();
    } catch (error) {
      await cluster.close();
      throw new Error(`etcd could not be set up: ${String(error)}\n${cluster.logs()}`, { cause: error });
    }
    return cluster;
  }

  #credentials(name: string, login: string | undefined): Credentials {
    const folder = join(this.#folder, 'home', name);
    return {
      ca: join(folder, 'ca.crt'),
      certificate: join(folder, `${name}.crt`),
      key: join(folder, `${name}.key`),
      endpoints: this.endpoints,
      ...(login !== undefined && { login }),
    };
  }

  async #createFiles(): Promise<void> {
    const { ca, key, auth, identity, client } = this.setup;
    const vault = (name: string): string => join(this.#folder, 'vault', name);
    const parent = ca === 'issuing' ? await Authority.create(vault('root'), 'Company Root') : undefined;
    const clients = await Authority.create(vault('clients'), 'Hand-made CA', parent);
    const servers = ca === 'separate' ? await Authority.create(vault('servers'), 'Hand-made server CA') : clients;
    await mkdir(this.pki, { recursive: true });
    await copyFile(servers.certificate, this.serverCa);
    await copyFile(clients.certificate, this.clientCa.certificate);
    if (key === 'held') await copyFile(clients.key, this.clientCa.key);
    await servers.issue(
      join(this.pki, 'server'),
      identity === 'member' ? '/CN=app' : '/CN=etcd-server',
      extensions.server,
    );
    const appName = identity === 'host' ? '/CN=host1' : '/CN=app';
    const subjects = {
      admin: auth === 'password' ? '/CN=admin' : '/CN=root',
      // With auth on, the gateway rejects a certificate that has a common name.
      app: client === 'http' && auth !== 'off' ? '/O=app' : appName,
      ...(this.retired !== undefined && { retired: '/CN=retired' }),
    };
    for (const [name, subject] of Object.entries(subjects)) {
      const isShared = name === 'app' && identity === 'member';
      if (!isShared) await clients.issue(join(this.pki, name), subject, extensions.client);
      await this.#handOut(isShared ? 'server' : name, name);
    }
    if (this.retired !== undefined) await clients.revoke(join(this.pki, 'retired'), this.crlFile);
  }

  async #handOut(source: string, name: string): Promise<void> {
    const { ca, certificate, key } = this.#credentials(name, undefined);
    await mkdir(join(this.#folder, 'home', name), { recursive: true });
    await copyFile(this.serverCa, ca);
    await copyFile(join(this.pki, `${source}.crt`), certificate);
    await copyFile(join(this.pki, `${source}.key`), key);
  }

  async #fill(): Promise<void> {
    const { login: _, ...withoutLogin } = this.admin;
    const run = (...args: readonly string[]): Promise<string> => this.etcdctl(args, withoutLogin);
    await run('put', '/app/seed', 'by hand');
    if (this.setup.auth === 'off') return;
    const addUser = async (name: string, role: string, login: string | undefined): Promise<void> => {
      await run('user', 'add', ...(login === undefined ? [name, '--no-password'] : [login]));
      await run('user', 'grant-role', name, role);
    };
    await run('role', 'add', 'root');
    await run('role', 'add', 'app');
    await run('role', 'grant-permission', 'app', '--prefix', 'readwrite', '/app/');
    await addUser('root', 'root', this.admin.login);
    await addUser('app', 'app', this.app.login);
    if (this.retired !== undefined) await addUser('retired', 'app', undefined);
    await run('auth', 'enable');
  }

  /**
   * Runs etcdctl, by default as the administrator.
   * @returns its output
   * @throws unless it succeeds
   */
  async etcdctl(args: readonly string[], credentials: Credentials = this.admin): Promise<string> {
    const response = await etcdctlWithRetries(thisMachine, { ...credentials, endpoints: this.responding() }, args);
    if (response.outcome !== 'allowed') throw new Error(`etcdctl ${args.join(' ')}: ${describeResponse(response)}`);
    return response.stdout;
  }

  /** The command with which its administrator adopts it. With separate CAs, `cert ca-import` has to follow. */
  adoption(): { readonly args: readonly string[]; readonly environment: NodeJS.ProcessEnv } {
    const { auth, ca, key, identity } = this.setup;
    const { certificates } = this.flags;
    const givesKey = key === 'held' && ca !== 'separate';
    const isShared = identity === 'member' && auth === 'off';
    const givesCertificate = isShared || (!givesKey && (certificates !== 'ignored' || ca === 'separate'));
    const files = join(this.pki, isShared ? 'server' : 'admin');
    const args = ['adopt', '--endpoints', this.endpoints.join(','), '--cacert', this.serverCa];
    if (givesKey) args.push('--ca-key', this.clientCa.key);
    if (givesCertificate) args.push('--cert', `${files}.crt`, '--key', `${files}.key`);
    if (auth === 'password') args.push('--user', 'root');
    return { args, environment: auth === 'password' ? { QUORATE_PASSWORD: rootPassword } : {} };
  }

  /** The endpoints of the members that are neither down nor suspended. */
  responding = (): string[] => this.#members.filter(({ state }) => state === 'running').map(({ endpoint }) => endpoint);

  #arguments(at: number): string[] {
    const { endpoint, peerUrl } = this.#member(at);
    const { certificates, readsCrl, gatewayIdentity } = this.flags;
    const ofGateway = gatewayIdentity && join(this.pki, gatewayIdentity);
    const [certificate, key] = [join(this.pki, 'server.crt'), join(this.pki, 'server.key')];
    return [
      `--name=n${at}`,
      `--data-dir=${join(this.#folder, 'data', `n${at}`)}`,
      `--initial-cluster=${this.#members.map((member, index) => `n${index}=${member.peerUrl}`).join(',')}`,
      `--listen-client-urls=${endpoint}`,
      `--advertise-client-urls=${endpoint}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--cert-file=${certificate}`,
      `--key-file=${key}`,
      `--peer-cert-file=${certificate}`,
      `--peer-key-file=${key}`,
      `--peer-trusted-ca-file=${this.serverCa}`,
      '--peer-client-cert-auth',
      '--bcrypt-cost=4',
      // A single member starts sooner, and can't lose an election.
      ...(this.#members.length === 1 ? ['--heartbeat-interval=20', '--election-timeout=100'] : []),
      ...(certificates === 'ignored' ? [] : [`--trusted-ca-file=${this.clientCa.certificate}`]),
      ...(certificates === 'required' ? ['--client-cert-auth'] : []),
      ...(readsCrl ? [`--client-crl-file=${this.crlFile}`] : []),
      ...(ofGateway ? [`--client-cert-file=${ofGateway}.crt`, `--client-key-file=${ofGateway}.key`] : []),
    ];
  }

  #member(at: number): Member {
    const member = this.#members[at];
    if (member === undefined) throw new Error(`there is no member n${at}`);
    return member;
  }

  #launch(at: number): void {
    const member = this.#member(at);
    member.child = spawn('etcd', this.#arguments(at), { stdio: ['ignore', 'ignore', 'pipe'] });
    member.child.stderr?.on('data', (chunk: Buffer) => {
      member.log = `${member.log}${chunk}`.slice(-maxLogLength);
    });
    member.child.on('exit', (code, signal) => {
      member.log += `[exit ${code ?? signal}]\n`;
    });
    member.state = 'running';
  }

  /**
   * Asks /health, which needs no user. The server's certificate is tried too, in case the administrator's is revoked.
   */
  async #isHealthy(endpoint: string): Promise<boolean> {
    for (const name of ['admin', 'server']) {
      const files = ['--cert', join(this.pki, `${name}.crt`), '--key', join(this.pki, `${name}.key`)];
      const options = ['--silent', '--noproxy', '*', '--max-time', '5', '--cacert', this.serverCa, ...files];
      const { code, stdout } = await execute(['curl', [...options, `${endpoint}/health`]]);
      if (code === 0) return stdout.includes('"health":"true"');
    }
    return false;
  }

  /** Starts the members that are down, continues those that are suspended, and waits until all are healthy. */
  async resume(): Promise<void> {
    for (const [at, member] of this.#members.entries()) {
      if (member.state === 'down') this.#launch(at);
      member.child?.kill('SIGCONT');
      member.state = 'running';
    }
    for (const endpoint of this.endpoints) await until(`${endpoint} is healthy`, () => this.#isHealthy(endpoint));
  }

  /** Restarts all members. Before `readsCrl` is set, `crlFile` has to exist; etcd reads it for each connection. */
  async restart(changes: Partial<Flags> = {}): Promise<void> {
    await this.close();
    this.flags = { ...this.flags, ...changes };
    await this.resume();
  }

  async stop(at: number): Promise<void> {
    const member = this.#member(at);
    const { child } = member;
    member.child = undefined;
    member.state = 'down';
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }

  /** The member's port still accepts connections, but nothing responds. */
  suspend(at: number): void {
    const member = this.#member(at);
    member.child?.kill('SIGSTOP');
    member.state = 'suspended';
  }

  logs = (): string => this.#members.map(({ log }, at) => `n${at}:\n${log}`).join('\n');

  async close(): Promise<void> {
    await Promise.all(this.#members.map((_, at) => this.stop(at)));
  }
}

/** A cluster that runs until the test ends. It needs etcd, etcdctl, openssl and curl. */
export async function startHandMade(t: ExecutionContext, choices: Partial<Setup> = {}): Promise<HandMadeCluster> {
  const cluster = await HandMadeCluster.start(temporaryFolder(t), choices);
  t.teardown(() => cluster.close());
  return cluster;
}
