// A cluster on this machine, its administrator and its clients.
import { randomUUID } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import { connectionFlags } from '../../support/etcdctl.ts';
import { execute as runProgram } from '../../support/programs.ts';
import type { TestProvider } from '../../wizard/portal/provider.ts';
import type { LocalSite } from '../local-site.ts';
import { type Engine, memberNames } from '../model.ts';
import type { Administrator } from './administrator.ts';
import { Clients } from './clients.ts';
import type { Clock } from './clock.ts';
import type { Certificate } from './connection.ts';
import { groups, initialModel, type Model, outsider, type Secret, userNames } from './model.ts';
import { permissionsOf, writtenAccess } from './plan-file.ts';
import { PortalUsers } from './portal.ts';
import { roleOfGroup } from './words.ts';

export interface Setup {
  readonly engine: Engine;
  readonly members: number;
  /** Without watches, etcd has fewer reasons to restart, which would also close the connections. */
  readonly watches: boolean;
  readonly portal: boolean;
}

interface Parts {
  readonly folder: string;
  readonly dir: string;
  readonly setup: Setup;
  readonly site: LocalSite;
  readonly clock: Clock;
  readonly administrator: Administrator;
  /** The portal's OIDC provider. */
  readonly provider: TestProvider | undefined;
}

const readIfPresent = (path: string): Promise<string | undefined> => readFile(path, 'utf8').catch(() => undefined);

async function readCertificate(folder: string, user: string, keyFolder = folder): Promise<Certificate | undefined> {
  const cert = await readIfPresent(join(folder, `${user}.crt`));
  const key =
    (await readIfPresent(join(folder, `${user}.key`))) ?? (await readIfPresent(join(keyFolder, `${user}.key`)));
  return cert === undefined || key === undefined ? undefined : { cert, key };
}

const portalUrlOf = ({ portalFields }: LocalSite): string => `https://${portalFields?.host}:${portalFields?.port}`;

/** @returns The plan's `portal.signIn`. */
async function startProvider({ signIn }: TestProvider, site: LocalSite): Promise<object> {
  await signIn.start(`${portalUrlOf(site)}/sign-in/callback`);
  const roles = Object.fromEntries(groups.map((group) => [group, [roleOfGroup(group)]]));
  return { ...signIn.settings, roles, caFile: signIn.environment.NODE_EXTRA_CA_CERTS };
}

/** Hashes and keys are as cheap as the plan allows, because every step tries each secret. */
async function writePlan({ dir, setup, site, provider }: Parts): Promise<void> {
  const etcdVersion = setup.engine === 'etcd' && /\d[\d.]+/.exec((await runProgram('etcd', ['--version'])).stdout)?.[0];
  const settings = { 'bcrypt-cost': 4 };
  const access = writtenAccess(initialModel(setup.portal).applied);
  if (provider !== undefined)
    access.roles.push(...groups.map((group) => ({ name: roleOfGroup(group), permissions: permissionsOf([group]) })));
  const requests = { roles: groups.map(roleOfGroup) };
  const plan = {
    version: 1,
    cluster: { name: 'search', engine: setup.engine, ...(etcdVersion && { etcdVersion }), settings },
    pki: { keyType: 'ecdsa-p256' },
    members: memberNames.slice(0, setup.members).map((name, host) => ({ name, ...site.memberFields(host) })),
    ...(provider && { portal: { ...site.portalFields, requests, signIn: await startProvider(provider, site) } }),
    access,
  };
  await writeFile(join(dir, 'quorate.yaml'), stringify(plan));
}

export class World {
  readonly folder: string;
  readonly dir: string;
  readonly setup: Setup;
  readonly site: LocalSite;
  readonly clock: Clock;
  readonly administrator: Administrator;
  readonly provider: TestProvider | undefined;
  readonly portalUrl: string;
  readonly clients: Clients;
  readonly portal = new PortalUsers(this);
  /** The file of the next restore: the last one that was saved, or that a restore has kept. */
  snapshot: string;
  #models: readonly Model[];
  /** Where commands write the users' certificates. */
  readonly #kitFolders: { readonly user: string; readonly folder: string }[];
  /** By user, the folder of their latest signing request. It has the key for their certificate in DIR. */
  readonly #requests = new Map<string, string>();

  private constructor(parts: Parts, root: Certificate) {
    ({ folder: this.folder, dir: this.dir, setup: this.setup, site: this.site } = parts);
    ({ clock: this.clock, administrator: this.administrator, provider: this.provider } = parts);
    this.portalUrl = portalUrlOf(this.site);
    this.clients = new Clients(this.#endpoints(), root);
    this.snapshot = join(this.folder, 'saved.db');
    this.#models = [initialModel(this.setup.portal)];
    this.#kitFolders = ['root', ...userNames].map((user) => ({ user, folder: join(this.dir, 'users', user) }));
  }

  /** Starts the cluster with the users of the first model, and saves a snapshot. */
  static async create(parts: Parts): Promise<World> {
    const runOrThrow = async (...args: readonly string[]): Promise<void> => {
      const { code, stderr } = await parts.administrator.run(args);
      if (code !== 0) throw new Error(stderr);
    };
    await writePlan(parts);
    await runOrThrow('apply', '--live', '--yes');
    const world = new World(parts, (await readCertificate(join(parts.dir, 'users/root'), 'root')) as Certificate);
    await world.setOutsidersPassword('add', 0);
    for (const role of world.model.byHand.get(outsider)?.keys() ?? [])
      await world.etcdctl('user', 'grant-role', outsider, role);
    await runOrThrow('snapshot', 'save', world.snapshot);
    await world.handOutKits();
    return world;
  }

  /** Each is possible after the steps so far. */
  get models(): readonly Model[] {
    return this.#models;
  }

  set models(models: readonly Model[]) {
    this.#models = models.filter((model, at) => models.findIndex((other) => isDeepStrictEqual(other, model)) === at);
  }

  /** For what all models agree on. */
  get model(): Model {
    return this.#models[0] as Model;
  }

  get members(): readonly string[] {
    return memberNames.slice(0, this.setup.members);
  }

  newFolder = (user: string): string => join(this.folder, `${user}-${randomUUID()}`);

  /** A folder whose certificate the user gets after the step. */
  newKitFolder(user: string): string {
    const folder = this.newFolder(user);
    this.#kitFolders.push({ user, folder });
    return folder;
  }

  /** @returns The file of a signing request, which a user creates for a new key. */
  async requestCertificate(user: string): Promise<string> {
    // A command that is run again gets the same request.
    const folder = join(this.folder, `${user}-request-${this.model.ended.get(`certificate ${user}`) ?? 0}`);
    if (this.#requests.get(user) !== folder) await this.administrator.run(['user', 'request', user, '--out', folder]);
    this.#requests.set(user, folder);
    return join(folder, `${user}.csr`);
  }

  /** Gives the users all certificates and passwords that commands have written for them. */
  async handOutKits(): Promise<void> {
    for (const { user, folder } of this.#kitFolders) await this.takeKit(folder, { user, step: this.model.step });
  }

  async takeKit(folder: string, { user, step }: Pick<Secret, 'user' | 'step'>): Promise<void> {
    const certificate = await readCertificate(folder, user, this.#requests.get(user));
    if (certificate !== undefined) this.clients.keep({ user, kind: 'certificate', step, certificate });
    const password = (await readIfPresent(join(folder, `${user}.password`)))?.trim();
    if (password !== undefined) this.clients.keep({ user, kind: 'password', step, password });
  }

  etcdctl = (...args: readonly string[]): Promise<void> => this.#etcdctl(args);

  async setOutsidersPassword(verb: 'add' | 'passwd', step: number): Promise<void> {
    const password = randomUUID();
    await this.#etcdctl(['user', verb, outsider, '--interactive=false'], `${password}\n`);
    this.clients.keep({ user: outsider, kind: 'password', step, password });
  }

  async #etcdctl(args: readonly string[], input = ''): Promise<void> {
    const file = (name: string): string => join(this.dir, 'users/root', name);
    const target = { ca: file('ca.crt'), cert: file('root.crt'), key: file('root.key'), endpoints: this.#endpoints() };
    this.administrator.transcript.push(`$ etcdctl ${args.join(' ')}`);
    const running = runProgram('etcdctl', [...connectionFlags(target), '--command-timeout=30s', ...args]);
    running.child.stdin?.end(input);
    await running;
  }

  #endpoints = (): string[] => this.members.map((_, host) => this.site.endpoint(host));
}
