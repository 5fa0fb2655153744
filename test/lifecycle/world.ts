import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { engineFields } from '../support/flawed-etcd.ts';
import { Clients, credentialsOf, type Kit } from './clients.ts';
import { type Credentials, describeResponse, etcdctl, etcdctlWithRetries } from './etcdctl.ts';
import { hintOf, kitsToRenew, kitsToSend, usersToInvite, usersToSignIn } from './instructions.ts';
import { bystander, initialModel, type Model, type Setup, spareHost } from './model.ts';
import { Operator, type OperatorListener } from './operator.ts';
import { Portal } from './portal.ts';
import { copyFolder, type Output } from './processes.ts';
import type { Site } from './site.ts';
import { type Invariant, Violation } from './violation.ts';

/** Bins of the versions. */
export interface Builds {
  readonly underTest: string;
  readonly released: string;
}

export interface Outage {
  readonly member: string;
  readonly host: number;
  readonly kind: 'host' | 'disk' | 'partition';
  /** The acknowledged writes that the member had. */
  readonly written: ReadonlySet<string>;
}

/** A cluster with its administrator and its users. */
export class World {
  readonly folder: string;
  readonly copyOfDir: string;
  readonly snapshot: string;
  readonly site: Site;
  readonly operator: Operator;
  readonly clients: Clients;
  readonly portal: Portal = new Portal(this);
  /** The model before the present step, and after it. */
  model: Model;
  target: Model;
  /** At most one member is broken at a time, so that a quorum remains. */
  outage: Outage | undefined;
  /** Whether the present step may fail until the outage is repaired. */
  #mayWaitForRepair = false;
  /** The outages that the present step has repaired, which may change more than the step itself. */
  repaired: Outage[] = [];
  /** Whether the present step was refused until `apply` had upgraded the previous release's DIR, and its members with it. */
  neededUpgrade = false;
  /** Whether the present step has to leave the store with the data of the snapshot. */
  isRestoring = false;
  /** The keys whose writes were acknowledged. */
  written = new Set<string>();
  /** Keys that the snapshot must have, and keys that it may have: those written while it was saved. */
  inSnapshot: ReadonlySet<string> = new Set();
  lastKeyOfSnapshot = 0;
  /** Names of expected failures, once for each time. */
  readonly excused: string[] = [];
  keysBeforeRotation: ReadonlyMap<string, string> = new Map();
  /** Hosts that had no member when DIR was lost. The new DIR can't tell that what is left on them is its own. */
  forgottenHosts = new Set<number>();
  /** Called whenever a command has failed or was killed. */
  checkAfterFailure: () => Promise<void> = async () => {};
  readonly #builds: Builds;
  /** Whether a command has left certificates pending for the host that is down. */
  #hasPendingUpload = false;
  #unread = '';
  #keyCount = 0;

  /** Options for the commands that install a release on a host. */
  get releaseArgs(): readonly string[] {
    return this.site.releaseArgs;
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
      cluster: { name: 'demo', ...engineFields(engine), ...site.clusterFields },
      members: Object.entries(model.members).map(([name, host]) => ({ name, ...site.memberFields(host) })),
      // The checks after each step make hundreds of handshakes, which cost several times as much with P-384.
      pki: { keyType: 'ecdsa-p256' },
      access: {
        roles: [role('writer', 'readwrite'), role('reader', 'read'), role('editor', model.editorAccess)],
        users: planned.map(([name, user]) => ({ name, roles: [user.role] })),
      },
    };
    await mkdir(operator.dir, { recursive: true });
    await mkdir(join(this.folder, 'home'));
    await writeFile(join(operator.dir, 'quorate.yaml'), stringify(plan));
    // An older CA can issue certificates that have expired by now.
    if (site.kind === 'local' && operator.main !== this.#builds.released) await operator.runInPast(3, ['apply']);
    else await operator.complete(['apply']);
    await operator.complete(site.deployArgs);
    for (const [name, user] of users)
      await (user.invited ? this.portal.invite(name, user.role) : this.clients.receiveKit(name));
    await this.saveSnapshot();
    await this.copyDir();
  }

  beginStep(target: Model, mayWaitForRepair: boolean): void {
    this.target = target;
    this.#mayWaitForRepair = mayWaitForRepair;
    this.repaired = [];
    this.neededUpgrade = false;
    this.isRestoring = false;
  }

  async saveSnapshot(): Promise<void> {
    const acknowledged = new Set(this.written);
    await this.operator.complete(['snapshot', 'save', this.snapshot, '--force']);
    this.inSnapshot = acknowledged;
    this.lastKeyOfSnapshot = this.#keyCount;
  }

  /**
   * Call it when the store has gone back to an earlier state, which has these keys. By default that is the snapshot.
   */
  rollBack(written = this.inSnapshot): void {
    this.isRestoring = written === this.inSnapshot;
    this.written = new Set(written);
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
    const isInvited = (name: string): boolean => clients.current.get(name)?.invited === true;
    const toInvite = new Set([...usersToInvite(output), ...usersToSignIn(output)].filter(isInvited));
    for (const name of new Set(kitsToSend(output)))
      if (clients.current.has(name) && !isInvited(name)) await clients.receiveKit(name);
    for (const name of toInvite) await this.enrol(name);
    const [, moved] = /renew\.sh --portal '(.*)'/.exec(output) ?? [];
    if (moved !== undefined)
      for (const name of [...clients.current.keys()].filter((each) => isInvited(each) && !toInvite.has(each)))
        await this.portal.renewKit(name, 'quorate', '--portal', moved);
    for (const name of new Set(kitsToRenew(output)))
      if (isInvited(name) && !toInvite.has(name)) await this.portal.renewKit(name, 'quorate');
    // What these commands printed is not for others.
    this.#unread = '';
  }

  async #afterFailure({ code, stderr }: Output): ReturnType<OperatorListener['failed']> {
    if (this.model.version !== 'released') await this.checkAfterFailure();
    if (code === null) return 'failed';
    const hint = hintOf(stderr);
    this.neededUpgrade ||= this.model.version === 'installed' && /^error: .*applied plan, is missing/m.test(stderr);
    if (hint.text.includes('set portal.member')) await this.portal.move();
    else if (hint.text.includes('To free a host')) await this.#freeNewHost(stderr);
    // After an upgrade, DIR's files have to be written again.
    else if (this.outage === undefined || hint.command?.[0] === 'apply') return 'failed';
    else if (this.#mayWaitForRepair) await this.repair();
    else if (stderr.includes(`changes stay pending for ${this.outage.member}\n`)) {
      this.#hasPendingUpload = true;
      return 'partial';
    } else if (code === 2 && stderr.includes(`may not have ended at ${this.outage.member};`)) return 'partial';
    else throw new Violation('hints', `the outage of ${this.outage.member} blocks the step: ${stderr.trim()}`);
    return 'repaired';
  }

  async #freeNewHost(refusal: string): Promise<void> {
    const host = spareHost(this.model) ?? -1;
    if (!this.forgottenHosts.delete(host)) throw new Violation('hints', `our own host is refused: ${refusal.trim()}`);
    await this.site.freeHost?.(host);
  }

  /** Gives a user of the portal a new kit, in the way that their kind allows. */
  enrol(name: string): Promise<void> {
    const { owner, role } = this.target.users[name] ?? {};
    return owner === 'sso'
      ? this.portal.signIn(name)
      : this.portal.invite(name, owner === 'request' ? undefined : role);
  }

  /** Also makes up for the faults of the previous release, so that only the build under test is judged. */
  async installCurrentBuild(): Promise<void> {
    await this.operator.complete(['access', 'apply', '--prune', '--yes']);
    await this.clients.catchUp();
    await this.copyDir();
    this.operator.main = this.#builds.underTest;
  }

  /**
   * After the previous release has failed at a step.
   * @returns false if it is not the one in use
   */
  async leavePreviousRelease(): Promise<boolean> {
    if (this.operator.main === this.#builds.underTest) return false;
    this.operator.main = this.#builds.underTest;
    await this.portal.restart();
    return true;
  }

  // Outages.

  async beginOutage(member: string, kind: Outage['kind']): Promise<void> {
    await this.repair();
    const host = this.model.members[member] ?? 0;
    const written = await this.keysOf(member);
    const action = ({ host: 'stopHost', disk: 'loseDisk', partition: 'partition' } as const)[kind];
    await this.site[action](member, host);
    this.outage = { member, host, kind, written };
  }

  /** A command may have started a member on this machine again, and etcd may have rejoined without its data. */
  async noticeRecovery(): Promise<void> {
    const { outage, site } = this;
    if (outage?.kind === 'partition' && (await site.hasLeftPartition?.(outage.member))) this.outage = undefined;
    if (outage === undefined || outage.kind === 'partition' || !(await site.isRunning(outage.member, outage.host)))
      return;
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
    this.repaired.push(outage);
    await (outage.kind === 'disk' ? this.#replaceAfterDiskLoss(outage.member) : this.#powerOn());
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
    if (this.outage?.kind !== 'disk') this.outage = undefined;
    await this.#powerOn();
    await this.portal.restart();
  }

  async #powerOn(): Promise<void> {
    await this.site.bootHosts();
    if (this.site.kind === 'local') await this.operator.startMembers();
    else if (this.#hasPendingUpload) await this.operator.complete(['deploy', '--certificates', '--yes']);
    this.#hasPendingUpload = false;
  }

  /** The members that should be serving, with their hosts. */
  servingMembers = (model = this.model): [string, number][] =>
    Object.entries(model.members).filter(([name]) => name !== this.outage?.member);

  /** A kit's settings, as a client uses them that has noticed the partitioned member. */
  async credentials(kit: Kit): Promise<Credentials> {
    const { endpoints, ...files } = await credentialsOf(kit);
    const cutOff = this.outage?.kind === 'partition' ? this.site.endpoint(this.outage.host) : undefined;
    return { ...files, endpoints: endpoints.filter((endpoint) => endpoint !== cutOff) };
  }

  async rootCredentials(members = this.servingMembers()): Promise<Credentials> {
    const root = await credentialsOf({ user: 'root', folder: join(this.operator.dir, 'users', 'root') });
    return { ...root, endpoints: members.map(([, host]) => this.site.endpoint(host)) };
  }

  /**
   * Runs etcdctl.
   * @returns the lines of the response
   * @throws Violation of this invariant if there is none
   */
  async askAsRoot(invariant: Invariant, args: readonly string[], members = this.servingMembers()): Promise<string[]> {
    const response = await etcdctlWithRetries(this.site, await this.rootCredentials(members), args);
    if (response.outcome === 'allowed') return response.stdout.split('\n').filter((line) => line !== '');
    const asked = members.map(([name]) => name).join(', ');
    throw new Violation(invariant, `etcdctl ${args[0]} as root at ${asked}: ${describeResponse(response)}`);
  }

  /** The keys of clients that a member has. */
  async keysOf(member: string, unavailable: Invariant = 'honesty'): Promise<ReadonlySet<string>> {
    const members = this.servingMembers().filter(([name]) => name === member);
    return new Set(await this.askAsRoot(unavailable, ['get', '--prefix', '--keys-only', '/app/'], members));
  }

  bystanderKit = (): Kit => this.clients.current.get(bystander) as Kit;
}
