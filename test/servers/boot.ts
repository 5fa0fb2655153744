// Boots the servers that servers.ts describes. It does not load AVA, so that scripts can use it too.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { ExecutionContext } from 'ava';
import { checkSecretsAtEnd } from '../support/final-checks/index.ts';
import { findExposedSecretsOnHost } from '../support/final-checks/secrets.ts';
import { temporaryFolder } from '../support/folders.ts';
import { execute } from '../support/programs.ts';

export const bootTimeoutMs = 60_000;
export const script = fileURLToPath(new URL('containers.sh', import.meta.url));

export interface Server {
  /** Also its host name: h1, h2, … */
  readonly name: string;
  readonly address: string;
  /** Its root folder, as seen from this machine. */
  readonly disk: string;
  /** Runs a shell command as root and returns its output. */
  run(command: string): Promise<string>;
  /** Ends it at once, like a power cut. */
  stop(): Promise<void>;
  /** Boots it and waits until all of its services are started. */
  boot(): Promise<void>;
}

type Tuple<Count extends number, Item, Found extends Item[] = []> = Found['length'] extends Count
  ? Found
  : Tuple<Count, Item, [...Found, Item]>;

export interface Servers<Count extends number> {
  readonly servers: Readonly<Tuple<Count, Server>>;
  /**
   * For `ssh -F`: user, key and host keys of all servers, by name and address. On the admin's machine, ssh uses it
   * anyway.
   */
  readonly sshConfig: string;
  /** The command that runs a program on the admin's machine, in the current folder. */
  admin(program: string, ...args: readonly string[]): [program: string, args: string[]];
}

type Admin = Servers<0>['admin'];

const number = (index: number): number => index + 11;

function hostsFile(count: number): string {
  const lines = Array.from({ length: count }, (_, index) => {
    const name = `h${index + 1}`;
    return `10.78.0.${number(index)} ${name}\nfd78::${number(index)} ${name}-ipv6\n`;
  });
  return `127.0.0.1 localhost\n::1 localhost\n${lines.join('')}`;
}

const sshConfig = (folder: string): string => `Host *
  User root
  IdentityFile ${folder}/key
  IdentitiesOnly yes
  UserKnownHostsFile ${folder}/known_hosts
  StrictHostKeyChecking yes
  BatchMode yes
  ConnectTimeout 5
  # The default key exchange takes several times as long.
  KexAlgorithms curve25519-sha256
`;

/** The namespaces of the admin's machine. They exist until the process is told to end. */
async function startNetwork(
  t: Pick<ExecutionContext, 'teardown'>,
  folder: string,
): Promise<{ admin: Admin; disks: string }> {
  const network = spawn('unshare', ['--mount', '--net', '--propagation', 'private', 'sh', script, 'network', folder], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const ended = once(network, 'exit');
  t.teardown(async () => {
    network.stdin.end();
    await ended;
  });
  const [id] = await once(createInterface({ input: network.stdout }), 'line');
  const enter = ['--target', id, '--mount', '--net', 'env', `--chdir=${process.cwd()}`];
  return {
    admin: (program, ...args) => ['nsenter', [...enter, program, ...args]],
    disks: `/proc/${id}/root${folder}/disks`,
  };
}

/** The first systemd among a process and its descendants. */
function findSystemd(pid: string): string | undefined {
  try {
    if (readFileSync(`/proc/${pid}/comm`, 'utf8') === 'systemd\n') return pid;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    return children.map(findSystemd).find((found) => found !== undefined);
  } catch {
    // The process has ended.
    return undefined;
  }
}

/** The other folders have only programs and devices. */
const foldersWithSecrets = ['etc', 'home', 'mnt', 'root', 'run', 'srv', 'tmp', 'var'];

class Container implements Server {
  readonly name: string;
  readonly address: string;
  readonly disk: string;
  readonly #folder: string;
  readonly #admin: Admin;
  #process: ChildProcess | undefined;

  constructor(index: number, folder: string, admin: Admin, disks: string) {
    this.name = `h${index + 1}`;
    this.address = `10.78.0.${number(index)}`;
    this.disk = join(disks, this.name, 'root');
    this.#folder = folder;
    this.#admin = admin;
  }

  async run(command: string): Promise<string> {
    const { stdout } = await execute(...this.#admin('ssh', '-F', join(this.#folder, 'ssh_config'), this.name, command));
    return stdout;
  }

  async boot(): Promise<void> {
    // A process namespace ends with its first process, and that with ours.
    const namespace = ['--mount', '--pid', '--fork', '--kill-child', '--mount-proc'];
    const boot = ['unshare', ...namespace, 'sh', script, 'boot', this.#folder, this.name];
    const [program, args] = this.#admin('setpriv', '--pdeathsig', 'KILL', ...boot);
    const container = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'] });
    this.#process = container;
    const deadline = Date.now() + bootTimeoutMs;
    while (!(await this.#isUp())) {
      if (container.exitCode !== null) throw new Error(`${this.name} ended while it booted`);
      if (Date.now() > deadline) throw new Error(`${this.name} did not boot within ${bootTimeoutMs / 1000} s`);
      await pause(200);
    }
  }

  async #isUp(): Promise<boolean> {
    // A failed unit makes it "degraded", with another exit code.
    return this.run('systemctl is-system-running --wait || true').then(
      (state) => ['running', 'degraded'].includes(state.trim()),
      () => false,
    );
  }

  findExposedSecrets(): string[] {
    const systemd = findSystemd(`${this.#process?.pid}`);
    // Only the server's own view has /run and its other mounts.
    const root = systemd === undefined ? this.disk : `/proc/${systemd}/root`;
    return findExposedSecretsOnHost(root, foldersWithSecrets).map((fault) => fault.replace(root, `${this.name}:`));
  }

  async stop(): Promise<void> {
    const container = this.#process;
    if (container === undefined || container.exitCode !== null || container.signalCode !== null) return;
    const ended = once(container, 'exit');
    container.kill('SIGKILL');
    await ended;
  }
}

/**
 * Boots `count` servers and waits until they are up. Call it in tests of `onServers`.
 * @param system - The root folder of their operating system.
 * @param programs - A folder whose content they have in /opt.
 */
export async function bootServers<Count extends number>(
  t: Pick<ExecutionContext, 'teardown'>,
  count: Count,
  system = '/',
  programs = '',
): Promise<Servers<Count>> {
  const folder = temporaryFolder(t);
  await execute('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(folder, 'key')]);
  await writeFile(join(folder, 'hosts'), hostsFile(count));
  await writeFile(join(folder, 'ssh_config'), sshConfig(folder));
  const { admin, disks } = await startNetwork(t, folder);
  const servers = Array.from({ length: count }, (_, index) => new Container(index, folder, admin, disks));
  t.teardown(() => Promise.all(servers.map((server) => server.stop())));
  checkSecretsAtEnd(t, () => servers.flatMap((server) => server.findExposedSecrets()));
  await Promise.all(
    servers.map(async (server, index) => {
      await execute(...admin('sh', script, 'disk', folder, server.name, `${number(index)}`, system, programs));
      await server.boot();
    }),
  );
  return { servers: servers as Tuple<Count, Server>, sshConfig: join(folder, 'ssh_config'), admin };
}
