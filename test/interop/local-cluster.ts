import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type ClientTls, connect, type EtcdClient } from '#cluster';
import { kitFiles } from '../../wizard/dir/layout.ts';
import { readMemberPid } from '../../wizard/dir/pid-files.ts';
import { buildLaunchCommand } from '../../wizard/members/runtime/local/launch.ts';
import { logPath } from '../../wizard/members/runtime/local/member-log.ts';
import { startMember } from '../../wizard/members/runtime/local/member-process.ts';
import { parsePlan } from '../../wizard/plan/parse.ts';
import type { EngineName, Plan } from '../../wizard/plan/plan.ts';
import { clientUrl } from '../../wizard/plan/plan.ts';
import { printPlan } from '../../wizard/plan/print.ts';
import { mainScriptPath } from '../../wizard/version.ts';
import { requireNoneExposed } from '../support/final-checks/index.ts';
import { findExposedSecrets } from '../support/final-checks/secrets.ts';
import { engineFields } from '../support/flawed-etcd.ts';
import { freePorts } from '../support/ports.ts';
import { type Ended, main, quorate } from '../support/quorate.ts';
import { until } from '../support/wait.ts';

/** What every cluster of these tests is told of users and roles. */
const access = {
  roles: [
    {
      name: 'app-writer',
      permissions: [
        { access: 'readwrite', prefix: '/app/' },
        { access: 'read', key: '/config/version' },
        { access: 'write', key: 'a', end: 'b' },
      ],
    },
  ],
  users: [
    { name: 'app', roles: ['app-writer'] },
    { name: 'human', roles: ['app-writer'], password: true },
    { name: 'nobody' },
  ],
};

async function localPlan(engine: EngineName, count: number): Promise<Plan> {
  // In order: what is sorted by port is sorted by name.
  const ports = [...(await freePorts(2 * count))].sort((a, b) => a - b);
  const members = Array.from({ length: count }, (_, place) => ({
    name: `m${place + 1}`,
    host: '127.0.0.1',
    clientPort: ports[2 * place],
    peerPort: ports[2 * place + 1],
  }));
  return parsePlan({ version: 1, cluster: { name: 'judged', ...engineFields(engine) }, members, access }, 'a test')
    .plan;
}

/** Takes the cluster down when its stdin ends: when the test says so, and also when the test's process is killed. */
function startUndertaker(folder: string, dir: string): ChildProcess {
  const script = 'cat; "$1" "$2" down --dir "$3"; rm -rf "$4"';
  return spawn('sh', ['-c', script, 'sh', process.execPath, main, dir, folder], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
}

/** A plan's members on this machine, started and reached as a user does it: with `quorate init`, and by the kits. */
export class LocalCluster {
  readonly plan: Plan;
  readonly dir: string;
  readonly #undertaker: ChildProcess;

  private constructor(plan: Plan, folder: string) {
    this.plan = plan;
    this.dir = join(folder, "it's a cluster");
    this.#undertaker = startUndertaker(folder, this.dir);
  }

  /** `program`: the bin that makes it. */
  static async start(engine: EngineName, count: number, program = main): Promise<LocalCluster> {
    const plan = await localPlan(engine, count);
    const cluster = new LocalCluster(plan, mkdtempSync(join(tmpdir(), 'quorate-interop-')));
    const { code, stderr } = await quorate(
      ['init', '--yes', '--answers', '-', '--dir', cluster.dir],
      printPlan(plan),
      {},
      program,
    );
    if (code === 0) return cluster;
    await cluster.stop();
    throw new Error(`quorate init ended with ${code}:\n${stderr}`);
  }

  get members(): readonly string[] {
    return this.plan.members.map(({ name }) => name);
  }

  get endpoints(): readonly string[] {
    return this.plan.members.map(clientUrl);
  }

  /** Ends members, all at once, by killing them unless another signal is named; resolves when they are gone. */
  async kill(names: readonly string[], signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const pids = await Promise.all(names.map((name) => readMemberPid(this.dir, name)));
    for (const pid of pids) if (pid !== undefined) process.kill(pid, signal);
    for (const name of names) await until(`${name} has exited`, async () => !(await readMemberPid(this.dir, name)));
  }

  tls(user: string): Required<ClientTls> {
    const { ca, certificate, key } = kitFiles(user);
    const read = (file: string): string => readFileSync(join(this.dir, file), 'utf8');
    return { ca: read(ca), cert: read(certificate), key: read(key) };
  }

  /**
   * What comes of asking as this user, with our own client.
   * @param members - to ask; all when not given
   */
  async as<Result>(
    user: string,
    ask: (client: EtcdClient) => Promise<Result>,
    members: readonly string[] = this.members,
  ): Promise<Result> {
    const endpoints = this.plan.members.filter(({ name }) => members.includes(name)).map(clientUrl);
    const client = connect({ endpoints, tls: this.tls(user) });
    try {
      return await ask(client);
    } finally {
      client.close();
    }
  }

  /** The name of the leader, as the first member knows it. */
  leader(): Promise<string> {
    return this.as('root', async (client) => {
      const { leader } = await client.status(this.endpoints[0] as string);
      const name = (await client.memberList()).find(({ id }) => id === leader)?.name;
      if (name === undefined) throw new Error('there is no leader');
      return name;
    });
  }

  /** What a member has logged. */
  log(member: string): string {
    return readFileSync(logPath(this.dir, member), 'utf8');
  }

  /**
   * Starts a member that does not run, as `quorate up` does, with further settings.
   * @param program - the Quorate build that runs a member of the included store
   */
  async startMember(name: string, settings: Readonly<Record<string, string>>, program = main): Promise<void> {
    const member = this.plan.members.find((each) => each.name === name);
    if (member === undefined) throw new Error(`there is no member ${name}`);
    const command = await buildLaunchCommand(this.plan, member, this.dir);
    const args = command.args.map((arg) => (arg === mainScriptPath ? program : arg));
    await startMember(this.dir, name, { ...command, args, environment: { ...command.environment, ...settings } });
  }

  /** The folder of all users' kits. */
  get kits(): string {
    return join(this.dir, 'users');
  }

  /** A command line in a shell that has sourced the user's kit; `KITS` is the folder of all of them. */
  async shell(user: string, command: string, variables: Readonly<Record<string, string>> = {}): Promise<Ended> {
    // A wrong password is checked by each member in turn, which on a busy machine takes longer than etcdctl's two
    // seconds.
    const env = { PATH: process.env.PATH, KITS: this.kits, ETCDCTL_DIAL_TIMEOUT: '30s', ...variables };
    const script = `. "$0"; ${command}`;
    const child = spawn('sh', ['-c', script, join(this.dir, kitFiles(user).environment)], {
      env,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
    return { code, stdout, stderr };
  }

  /** A command of quorate on this cluster's DIR. */
  quorate(...command: readonly string[]): Promise<Ended> {
    return quorate([...command, '--dir', this.dir]);
  }

  /** Takes the members down and the folder away. Fails if a secret was readable for other accounts. */
  async stop(): Promise<void> {
    const exposed = findExposedSecrets(this.dir);
    const gone = once(this.#undertaker, 'exit');
    this.#undertaker.stdin?.end();
    await gone;
    requireNoneExposed(exposed);
  }
}
