import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { ExecutionContext } from 'ava';
import { mayBeAlive } from '../../wizard/dir/process-identity.ts';
import { recordPlan } from '../support/record.ts';
import { until } from '../support/wait.ts';
import { signInLink } from '../wizard/portal/kits.ts';
import type { TestProvider } from '../wizard/portal/provider.ts';
import type { Clients, Kit } from './clients.ts';
import { type Model, portalRoles } from './model.ts';
import type { Operator } from './operator.ts';
import { childEnvironment, execute, type Output } from './processes.ts';
import type { Site } from './site.ts';
import { Violation } from './violation.ts';

interface PortalContext {
  readonly folder: string;
  readonly site: Site;
  readonly operator: Operator;
  readonly clients: Clients;
  readonly model: Model;
  repair(): Promise<void>;
}

/** The portal, its OIDC provider, and what users do there. */
export class Portal {
  readonly #world: PortalContext;
  readonly #teardowns: (() => unknown)[] = [];
  /** False for a portal on a member's host. */
  #runsWithDir = false;
  /** Undefined for one in the background. */
  #process: ChildProcess | undefined;
  #provider: TestProvider | undefined;
  #exists = false;

  constructor(world: PortalContext) {
    this.#world = world;
  }

  get #url(): string {
    const { host, port } = this.#world.site.portalFields ?? {};
    return `https://${host}:${port}`;
  }

  /** The first invitation sets up the portal. Without a role, the user keeps theirs. */
  async invite(name: string, role?: string): Promise<void> {
    const { operator, site, model } = this.#world;
    const fields = site.kind === 'local' ? site.portalFields : undefined;
    if (!this.#exists && fields !== undefined) {
      const signIn = model.hasSso && (await this.#startProvider());
      await operator.editPlan((plan) => {
        plan.portal = { ...fields, ...(signIn && { signIn }) };
      });
      // `apply` would start the portal, whose process the test has to own.
      await recordPlan(operator.dir);
    }
    const { stdout, stderr } = await operator.complete([
      'invite',
      name,
      ...(role === undefined ? [] : ['--role', role]),
      '--yes',
    ]);
    if (!this.#exists) await (fields === undefined ? operator.complete(site.deployArgs) : this.#start());
    this.#exists = true;
    await this.#join(name, /^https:\S+/m.exec(stdout)?.[0] ?? '', /^code: (\S+)/m.exec(stderr)?.[1] ?? '');
  }

  /** Puts an account into the group of a role. Without one, deletes the account. */
  setAccount(name: string, role: string | undefined): void {
    if (role === undefined) this.#provider?.directory.delete(name);
    else this.#provider?.directory.set(name, { groups: [role] });
  }

  async signIn(name: string): Promise<void> {
    const { stdout } = await this.use(name, 'sign in', () =>
      signInLink({ home: this.#world.folder, url: this.#url }, name).then(
        ({ link, code }) => ({ code: 0, stdout: `${link} ${code}`, stderr: '' }),
        ({ message }: Error) => ({ code: 1, stdout: '', stderr: message }),
      ),
    );
    const [link = '', code = ''] = stdout.split(' ');
    await this.#join(name, link, code);
  }

  async #join(name: string, link: string, code: string): Promise<void> {
    const { operator, clients } = this.#world;
    const folder = clients.newFolder(name);
    const args = ['join', link, '--code-env', 'CODE', '--out', folder];
    await this.use(name, 'join', () => operator.run(args, { environment: { CODE: code } }));
    clients.use({ user: name, folder, invited: true });
  }

  /** Renews a copy, so that the kit as it was can be tried later. */
  async renewKit(name: string, by: 'script' | 'quorate' = 'script', ...options: readonly string[]): Promise<void> {
    const { operator, clients } = this.#world;
    const kit = await clients.duplicate(clients.current.get(name) as Kit);
    await this.use(name, 'renew', () =>
      by === 'script' ? this.runRenewalScript(kit) : operator.run(['user', 'renew', kit.folder, ...options]),
    );
    clients.use(kit);
  }

  runRenewalScript = (kit: Kit): Promise<Output> =>
    execute(this.#world.site.onAdminMachine('sh', join(kit.folder, 'renew.sh')));

  /** Retries, because the portal may be starting, or be on the host that is down. */
  async use(user: string, action: string, request: () => Promise<Output>): Promise<Output> {
    let output = await request();
    for (let attempt = 0; output.code !== 0 && attempt < 3; attempt += 1) {
      if (!this.#runsWithDir) await this.#world.repair();
      await delay(2_000);
      output = await request();
    }
    if (output.code === 0) return output;
    throw new Violation('access', `${user} can't ${action}: ${output.stderr.trim()} ${output.stdout}`, user);
  }

  /** @returns the plan's `portal.signIn` */
  async #startProvider(): Promise<object> {
    const { runningProvider } = await import('../wizard/portal/provider.ts');
    const owner = { teardown: (teardown: () => unknown) => this.#teardowns.unshift(teardown) };
    this.#provider = await runningProvider(owner as unknown as ExecutionContext, false);
    const { start, settings, environment } = this.#provider.signIn;
    await start(`${this.#url}/sign-in/callback`);
    const roles = Object.fromEntries(portalRoles.map((role) => [role, [role]]));
    return { ...settings, roles, caFile: environment.NODE_EXTRA_CA_CERTS };
  }

  async #start(): Promise<void> {
    const { folder, operator, site, model } = this.#world;
    this.#runsWithDir = true;
    // It then stops and starts with the members, which earlier releases can't do.
    if (site.kind === 'local' && model.version === 'current') {
      const { code, stderr } = await execute(
        site.onAdminMachine(process.execPath, operator.main, 'portal', '--detach', '--dir', operator.dir),
      );
      if (code !== 0) throw new Violation('restart', `the portal does not start: ${stderr}`);
      return;
    }
    const path = join(folder, 'portal.log');
    const log = await open(path, 'w');
    const portal = spawn(...site.onAdminMachine(process.execPath, operator.main, 'portal', '--dir', operator.dir), {
      env: childEnvironment(),
      stdio: ['ignore', log.fd, log.fd],
    });
    this.#process = portal;
    await log.close();
    await until('the portal has started', async () => {
      const printed = await readFile(path, 'utf8');
      if (portal.exitCode !== null) throw new Violation('restart', `the portal does not start: ${printed}`);
      return printed.includes('https://');
    });
  }

  /** Only affects a portal on the administrator's machine. */
  async stop(): Promise<void> {
    const portal = this.#process;
    if (portal?.exitCode === null && portal.kill('SIGKILL')) await once(portal, 'exit');
    const record = await readFile(join(this.#world.operator.dir, 'run/portal-process.json'), 'utf8').then(
      JSON.parse,
      () => undefined,
    );
    if (record === undefined || !mayBeAlive(record)) return;
    process.kill(record.pid, 'SIGKILL');
    await until('the portal has exited', async () => !mayBeAlive(record));
  }

  async restart(): Promise<void> {
    if (!this.#runsWithDir) return;
    await this.stop();
    await this.#start();
  }

  /** Follows the hint of a command that would give up the portal's host. */
  async move(): Promise<void> {
    const { operator, site, model } = this.#world;
    await this.#world.repair();
    await operator.editPlan((plan) => {
      const [member, host = 0] = Object.entries(model.members).find(([name]) => name !== plan.portal?.member) ?? [];
      plan.portal = { ...plan.portal, member, host: site.address(host) };
    });
    await operator.complete(site.deployArgs);
  }

  async close(): Promise<void> {
    await this.stop();
    for (const teardown of this.#teardowns) await teardown();
  }
}
