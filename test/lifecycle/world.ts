import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { until } from '../interop/until.js';
import { Clients, credentialsOf, type Kit } from './clients.js';
import { etcdctl } from './etcdctl.js';
import { hintOf, kitsToRenew, kitsToSend, usersToInvite } from './instructions.js';
import { bystander, initialModel, type Model, type Setup, spareHost } from './model.js';
import { Operator } from './operator.js';
import { childEnvironment, copyFolder, execute, type Output } from './processes.js';
import type { Site } from './site.js';
import { Violation } from './violation.js';

/** Bins of the versions. */
export interface Builds {
  readonly underTest: string;
  readonly released: string;
}

interface Outage {
  readonly member: string;
  readonly host: number;
  readonly kind: 'host' | 'disk';
}

/** A cluster with its administrator and its users. */
export class World {
  readonly folder: string;
  readonly copyOfDir: string;
  readonly snapshot: string;
  readonly site: Site;
  readonly operator: Operator;
  readonly clients: Clients;
  /** The model before the present step, and after it. */
  model: Model;
  target: Model;
  /** At most one member is broken at a time, so that a quorum remains. */
  outage: Outage | undefined;
  /** Whether the present step has repaired a member, which may change more than the step itself. */
  hasRepaired = false;
  /** The keys whose writes were acknowledged. */
  written = new Set<string>();
  /** Keys that the snapshot must have, and keys that it may have: those written while it was saved. */
  inSnapshot: ReadonlySet<string> = new Set();
  lastKeyOfSnapshot = 0;
  /** Certificates of invited users when the snapshot was saved, and later ones that the previous release lost in a restore. */
  certificatesInSnapshot: readonly string[] = [];
  readonly unrecordedCertificates = new Set<string>();
  /** Names of expected failures, once for each time. */
  readonly excused: string[] = [];
  keysBeforeRotation: ReadonlyMap<string, string> = new Map();
  /** Hosts that had no member when DIR was lost. The new DIR can't tell that what is left on them is its own. */
  forgottenHosts = new Set<number>();
  /** Called whenever a command has failed or was killed. */
  checkAfterFailure: () => Promise<void> = async () => {};
  readonly #builds: Builds;
  #portal: ChildProcess | undefined;
  #hasPortal = false;
  #unread = '';
  #keyCount = 0;

  /** Options for `member add` and `member replace`, which the previous release does not have. */
  get releaseArgs(): readonly string[] {
    const isPrevious = this.model.version === 'released' || this.#builds.underTest === this.#builds.released;
    return isPrevious ? [] : this.site.releaseArgs;
  }

  constructor(folder: string, dir: string, site: Site, builds: Builds, setup: Setup) {
    this.folder = folder;
    this.copyOfDir = join(folder, 'copy');
    this.snapshot = join(folder, 'snapshot.db');
    this.site = site;
    this.#builds = builds;
    this.model = initialModel(setup);
    this.target = this.model;
    this.clients = new Clients(join(folder, 'home'), dir);
    this.operator = new Operator(dir, setup.released ? builds.released : builds.underTest, site, {
      printed: (output) => {
        this.#unread += output;
      },
      failed: (output) => this.#afterFailure(output),
    });
  }

  async setUp({ engine }: Setup): Promise<void> {
    const { site, operator, model } = this;
    const users = Object.entries(model.users);
    const planned = users.filter(([, user]) => !user.invited);
    const role = (name: string, access: string) => ({ name, permissions: [{ access, prefix: '/app/' }] });
    const plan = {
      version: 1,
      cluster: { name: 'demo', engine, ...site.clusterFields },
      members: Object.entries(model.members).map(([name, host]) => ({ name, ...site.memberFields(host) })),
      access: {
        roles: [role('writer', 'readwrite'), role('reader', 'read'), role('editor', model.editorAccess)],
        users: planned.map(([name, user]) => ({ name, roles: [user.role] })),
      },
    };
    await mkdir(operator.dir, { recursive: true });
    await mkdir(join(this.folder, 'home'));
    await writeFile(join(operator.dir, 'quorate.yaml'), stringify(plan));
    await operator.complete(['apply', '--yes']);
    await operator.complete(site.deployArgs);
    for (const [name, user] of users)
      await (user.invited ? this.invite(name, user.role) : this.clients.receiveKit(name));
    await this.saveSnapshot();
    await this.copyDir();
  }

  async saveSnapshot(): Promise<void> {
    const acknowledged = new Set(this.written);
    await this.operator.complete(['snapshot', 'save', this.snapshot, '--force']);
    this.inSnapshot = acknowledged;
    this.certificatesInSnapshot = await this.clients.certificatesFromPortal();
    this.lastKeyOfSnapshot = this.#keyCount;
  }

  newKey(): string {
    this.#keyCount += 1;
    return `/app/key-${this.#keyCount}`;
  }

  copyDir = (): Promise<void> => copyFolder(this.operator.dir, this.copyOfDir);

  hasInstructions = (): boolean =>
    [kitsToSend, kitsToRenew, usersToInvite].some((read) => read(this.#unread).length > 0);

  /** Passes on to users what the commands since the last call have printed for them. */
  async followInstructions(): Promise<void> {
    const { clients } = this;
    const output = this.#unread;
    this.#unread = '';
    const isInvited = (name: string): boolean => clients.current.get(name)?.invited === true;
    const toInvite = new Set(usersToInvite(output).filter(isInvited));
    for (const name of new Set(kitsToSend(output)))
      if (clients.current.has(name) && !isInvited(name)) await clients.receiveKit(name);
    for (const name of toInvite) await this.invite(name, this.target.users[name]?.role ?? '');
    const [, moved] = /renew\.sh --portal '(.*)'/.exec(output) ?? [];
    if (moved !== undefined)
      for (const name of [...clients.current.keys()].filter((each) => isInvited(each) && !toInvite.has(each)))
        await this.renewKit(name, 'quorate', '--portal', moved);
    for (const name of new Set(kitsToRenew(output)))
      if (isInvited(name) && !toInvite.has(name)) await this.renewKit(name, 'quorate');
    // What these commands printed is not for others.
    this.#unread = '';
  }

  async #afterFailure({ code, stderr }: Output): Promise<boolean> {
    if (this.model.version !== 'released') await this.checkAfterFailure();
    if (code === null) return false;
    const hint = hintOf(stderr).text;
    if (hint.includes('set portal.member')) await this.#movePortal();
    else if (hint.includes('To free a host')) await this.#freeNewHost(stderr);
    else if (this.outage !== undefined) await this.repair();
    else return false;
    return true;
  }

  async #freeNewHost(refusal: string): Promise<void> {
    const host = spareHost(this.model) ?? -1;
    if (!this.forgottenHosts.delete(host)) throw new Violation('hints', `our own host is refused: ${refusal.trim()}`);
    await this.site.freeHost?.(host);
  }

  // Invited users.

  /** Without a role, the user keeps theirs. */
  async invite(name: string, role?: string): Promise<void> {
    const { operator, site, clients } = this;
    // The previous release can't deploy a portal beside etcd.
    const portalFields = this.model.version === 'released' || site.kind === 'local' ? site.portalFields : undefined;
    if (!this.#hasPortal && portalFields !== undefined)
      await operator.editPlan((plan) => {
        plan.portal = portalFields;
      });
    const { stdout, stderr } = await operator.complete([
      'invite',
      name,
      ...(role === undefined ? [] : ['--role', role]),
      '--yes',
    ]);
    if (!this.#hasPortal) await (portalFields === undefined ? operator.complete(site.deployArgs) : this.#startPortal());
    this.#hasPortal = true;
    const [link = ''] = /^https:\S+/m.exec(stdout) ?? [];
    const [, code] = /^code: (\S+)/m.exec(stderr) ?? [];
    const folder = clients.newFolder(name);
    const joining = ['join', link, '--code-env', 'CODE', '--out', folder];
    await this.usePortal(`${name} can't join`, () => operator.run(joining, { environment: { CODE: code } }));
    clients.use({ user: name, folder, invited: true });
  }

  /** Renews a copy, so that the kit as it was can be tried later. */
  async renewKit(name: string, by: 'script' | 'quorate' = 'script', ...options: readonly string[]): Promise<void> {
    const kit = await this.clients.duplicate(this.clients.current.get(name) as Kit);
    await this.usePortal(`${name} can't renew`, () =>
      by === 'script' ? this.runRenewalScript(kit) : this.operator.run(['user', 'renew', kit.folder, ...options]),
    );
    this.clients.use(kit);
  }

  runRenewalScript = (kit: Kit): Promise<Output> =>
    execute(this.site.onAdminMachine('sh', join(kit.folder, 'renew.sh')));

  /** The portal may be on the host that is down, or be starting. */
  async usePortal(failure: string, request: () => Promise<Output>): Promise<Output> {
    let output = await request();
    for (let attempt = 0; output.code !== 0 && attempt < 3; attempt += 1) {
      await this.repair();
      await new Promise((resolve) => setTimeout(resolve, 2_000));
      output = await request();
    }
    if (output.code !== 0) throw new Violation('access', `${failure}: ${output.stderr.trim()} ${output.stdout}`);
    return output;
  }

  async #startPortal(): Promise<void> {
    const path = join(this.folder, 'portal.log');
    const log = await open(path, 'w');
    const args = [this.operator.main, 'portal', '--dir', this.operator.dir];
    const portal = spawn(...this.site.onAdminMachine(process.execPath, ...args), {
      env: childEnvironment(),
      stdio: ['ignore', log.fd, log.fd],
    });
    this.#portal = portal;
    await log.close();
    await until('the portal has started', async () => {
      const printed = await readFile(path, 'utf8');
      if (portal.exitCode !== null) throw new Violation('restart', `the portal does not start: ${printed}`);
      return printed.includes('https://');
    });
  }

  /** Of a portal on the administrator's machine. */
  async stopPortal(): Promise<void> {
    const portal = this.#portal;
    if (portal?.exitCode === null && portal.kill('SIGKILL')) await once(portal, 'exit');
  }

  async restartPortal(): Promise<void> {
    if (this.#portal === undefined) return;
    await this.stopPortal();
    await this.#startPortal();
  }

  /** Follows the hint of a command that would give up the portal's host. */
  async #movePortal(): Promise<void> {
    const { operator, site, model } = this;
    await this.repair();
    await operator.editPlan((plan) => {
      const [member, host = 0] = Object.entries(model.members).find(([name]) => name !== plan.portal?.member) ?? [];
      plan.portal = { ...plan.portal, member, host: site.address(host) };
    });
    await operator.complete(site.deployArgs);
  }

  /** Also makes up for the faults of the previous release, so that only the build under test is judged. */
  async installCurrentBuild(): Promise<void> {
    await this.operator.complete(['access', 'apply', '--prune', '--yes']);
    await this.clients.catchUp();
    await this.copyDir();
    this.operator.main = this.#builds.underTest;
  }

  /** After the previous release has failed at a step. @returns false if it is not the one in use */
  async leavePreviousRelease(): Promise<boolean> {
    if (this.operator.main === this.#builds.underTest) return false;
    this.operator.main = this.#builds.underTest;
    await this.restartPortal();
    return true;
  }

  // Outages.

  async beginOutage(member: string, kind: Outage['kind']): Promise<void> {
    await this.repair();
    const host = this.model.members[member] ?? 0;
    await (kind === 'host' ? this.site.stopHost(member, host) : this.site.loseDisk(member, host));
    this.outage = { member, host, kind };
  }

  /** A command may have started a member on this machine again, and etcd may have rejoined without its data. */
  async noticeRecovery(): Promise<void> {
    const { outage, site } = this;
    if (outage === undefined || !(await site.isRunning(outage.member, outage.host))) return;
    const client = { ...(await credentialsOf(this.bystanderKit())), endpoints: [site.endpoint(outage.host)] };
    if (outage.kind === 'host' || (await etcdctl(site, client, ['get', '/app/'])).outcome === 'allowed')
      this.outage = undefined;
  }

  /** Call it when the member is gone. Its host comes back, with whatever was left on it. */
  async forgetOutageOf(member: string): Promise<void> {
    if (this.outage?.member === member) await this.forgetOutage();
  }

  async forgetOutage(): Promise<void> {
    this.outage = undefined;
    await this.site.bootHosts();
  }

  async repair(): Promise<void> {
    const { outage, operator } = this;
    if (outage === undefined) return;
    const { killAt } = operator;
    operator.killAt = undefined;
    this.outage = undefined;
    this.hasRepaired = true;
    if (outage.kind === 'host') await this.#powerOn();
    else await this.#replaceAfterDiskLoss(outage.member);
    operator.killAt = killAt;
  }

  async #replaceAfterDiskLoss(member: string): Promise<void> {
    const { code, stderr } = await this.operator.run(this.site.deployArgs);
    if (stderr.includes(`quorate member replace ${member}`))
      await this.operator.complete(['member', 'replace', member, '--yes']);
    // With exit code 0 it has rejoined, as etcd can do after an election. The checks show whether that is true.
    else if (code !== 0)
      throw new Violation(
        'restart',
        `${member} has lost its data, and the remedy is not named: ${hintOf(stderr).text}`,
      );
  }

  /** Cuts the power of all hosts, and starts them again. */
  async restartEverything(): Promise<void> {
    const { site, model } = this;
    await Promise.all(Object.entries(model.members).map(([member, host]) => site.stopHost(member, host)));
    if (this.outage?.kind === 'host') this.outage = undefined;
    await this.#powerOn();
    await this.restartPortal();
  }

  async #powerOn(): Promise<void> {
    await this.site.bootHosts();
    if (this.site.kind === 'local') await this.operator.startMembers();
  }

  /** The members that should be serving, with their hosts. */
  servingMembers = (model = this.model): [string, number][] =>
    Object.entries(model.members).filter(([name]) => name !== this.outage?.member);

  bystanderKit = (): Kit => this.clients.current.get(bystander) as Kit;
}
