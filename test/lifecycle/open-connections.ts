// Users whose access a step ends have a watch open during that step.
import { type ChildProcess, spawn } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { type Credentials, credentialFlags } from './etcdctl.ts';
import { Violation } from './violation.ts';
import type { World } from './world.ts';

const key = '/app/watched';
const pollMs = 100;
const startTimeoutMs = 60_000;
/** The included store reads a new revocation list within a second. */
const closeTimeoutMs = 15_000;
/** etcd reports its start time to the second, so `status` misses a revocation in a member's first second. */
const startTimeErrorMs = 1_000;

interface Watch {
  readonly user: string;
  /** Set if it was opened with this password, over another user's certificate. */
  readonly password: { readonly hasEnded: boolean } | undefined;
  readonly process: ChildProcess;
  events: string;
}

export class OpenConnections {
  readonly #world: World;
  readonly #watches: Watch[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** Call it before the step. */
  async open(): Promise<void> {
    const { clients, model, target } = this.#world;
    const leaving = [...clients.current.values()].filter(
      ({ user }) => user in model.users && (target.users[user]?.revoked ?? true),
    );
    if (leaving.length === 0) return;
    const root = await this.#world.rootCredentials();
    for (const kit of leaving) {
      this.#start(kit.user, { ...(await this.#world.credentials(kit)), endpoints: root.endpoints });
      const current = clients.passwords.find(({ user, hasEnded }) => user === kit.user && !hasEnded);
      if (current !== undefined) this.#start(kit.user, { ...root, login: `${kit.user}:${current.password}` }, current);
    }
    const [deadline, firstSecond] = [performance.now() + startTimeoutMs, delay(startTimeErrorMs)];
    while (this.#watches.some(({ events }) => events === '')) {
      if (performance.now() > deadline) throw new Violation('access', 'a new watch receives no change');
      await this.#write();
    }
    await firstSecond;
  }

  /** Call it after the step. A watch may only continue if `status` warns of it. */
  async check(): Promise<void> {
    const ended = this.#watches.filter(({ password }) => password?.hasEnded ?? true);
    const deadline = performance.now() + closeTimeoutMs;
    while (ended.length > 0) {
      const value = await this.#write();
      const [user] = await this.#unreported(ended.filter(({ events }) => events.includes(value)));
      if (user === undefined) return;
      if (performance.now() > deadline)
        throw new Violation('revocation', `a watch of ${user} continues, and status does not warn of it`, user);
    }
  }

  close(): void {
    // On servers, etcdctl is a child of the process that was started.
    for (const { pid, exitCode, signalCode } of this.#watches.splice(0).map((watch) => watch.process))
      if (pid !== undefined && (exitCode ?? signalCode) === null) process.kill(-pid, 'SIGKILL');
  }

  #start(user: string, credentials: Credentials, password?: Watch['password']): void {
    const flags = [...credentialFlags(credentials), '--dial-timeout=30s'];
    const child = spawn(...this.#world.site.onAdminMachine('etcdctl', ...flags, 'watch', key), {
      stdio: ['ignore', 'pipe', 'ignore'],
      env: { ...process.env, ETCDCTL_USER: credentials.login },
      detached: true,
    });
    const watch: Watch = { user, password, process: child, events: '' };
    child.stdout.on('data', (chunk) => {
      watch.events += chunk;
    });
    this.#watches.push(watch);
  }

  /**
   * Leaves no key behind.
   * @returns the value that watches have received
   */
  async #write(): Promise<string> {
    const value = crypto.randomUUID();
    await this.#world.askAsRoot('honesty', ['put', key, value]);
    await this.#world.askAsRoot('honesty', ['del', key]);
    await delay(pollMs);
    return value;
  }

  async #unreported(continuing: readonly Watch[]): Promise<readonly string[]> {
    if (continuing.length === 0) return [];
    const { stdout } = await this.#world.operator.report('status');
    return continuing.flatMap(({ user }) =>
      new RegExp(`\\b${user}\\b.* etcd keeps serving`).test(stdout) ? [] : user,
    );
  }
}
