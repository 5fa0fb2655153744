import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { main, runHere } from '../../support/quorate.ts';
import type { Credentials } from '../etcdctl.ts';
import { Operator } from '../operator.ts';
import { copyFolder } from '../processes.ts';
import { type Client, revokedIn, serialOf } from './clients.ts';
import { type HandMadeCluster, thisMachine } from './hand-made.ts';
import { readStore, type Store } from './store.ts';

export interface Member {
  readonly name: string;
  readonly endpoint: string;
}

/** A hand-made cluster, its administrator and clients, and what the commands so far have promised. */
export class World {
  readonly cluster: HandMadeCluster;
  readonly operator: Operator;
  readonly clients: Client[] = [];
  /** The prefixes that each user besides root may write to. */
  readonly users = new Map<string, Set<string>>();
  /** `NAME:PASSWORD` of removed users and leaked kits. */
  readonly endedLogins = new Set<string>();
  /** Quorate's CRL. */
  readonly crlFile: string;
  /** As it was last read. */
  store: Store;
  isAdopted = false;
  hasCaKey = false;
  /** What `bootstrap` has printed to disable auth again. */
  undoLine: string | undefined;
  readonly #folder: string;

  hasUndoneAuth = false;

  private constructor(folder: string, cluster: HandMadeCluster, store: Store) {
    const dir = join(folder, 'quorate');
    const site = {
      ...thisMachine,
      deployArgs: [],
      runCommand: (args: readonly string[]) => runHere(args, 0, { QUORATE_DIR: dir }),
    };
    this.#folder = folder;
    this.cluster = cluster;
    this.store = store;
    this.operator = new Operator(dir, main, site, { printed: () => undefined, failed: async () => 'failed' });
    this.crlFile = join(dir, 'pki/ca.crl.der');
  }

  static async create(folder: string, cluster: HandMadeCluster): Promise<World> {
    const world = new World(folder, cluster, await readStore(cluster));
    await world.#addExisting('app', cluster.app, cluster.setup.client);
    if (cluster.retired !== undefined) await world.#addExisting('retired', cluster.retired, 'grpc');
    return world;
  }

  async #addExisting(user: string, credentials: Credentials, protocol: Client['protocol']): Promise<void> {
    const ownPrefix = '/app/';
    const serial = await serialOf(credentials.certificate);
    const label = `the existing client ${user}`;
    this.clients.push({ user, label, origin: 'existing', protocol, serial, ownPrefix, credentials, isRemoved: false });
    if (this.store.authIsOn) this.users.set(user, new Set([ownPrefix]));
  }

  /** `NAME:PASSWORD`, if the user's kit in DIR has a password. */
  async loginInKit(user: string): Promise<string | undefined> {
    const file = join(this.operator.dir, 'users', user, `${user}.password`);
    return existsSync(file) ? `${user}:${(await readFile(file, 'utf8')).trim()}` : undefined;
  }

  /** Gives the user a copy of the kit in DIR. */
  async handOverKit(user: string): Promise<Client> {
    const number = this.clientsOf(user).filter(({ origin }) => origin === 'kit').length + 1;
    const copy = join(this.#folder, 'home', `${user}-kit-${number}`);
    await copyFolder(join(this.operator.dir, 'users', user), copy);
    const login = await this.loginInKit(user);
    const credentials = {
      ca: join(copy, 'ca.crt'),
      certificate: join(copy, `${user}.crt`),
      key: join(copy, `${user}.key`),
      endpoints: this.cluster.endpoints,
      ...(login !== undefined && { login }),
    };
    const client: Client = {
      user,
      label: `kit ${number} of ${user}`,
      origin: 'kit',
      protocol: 'grpc',
      serial: await serialOf(credentials.certificate),
      ownPrefix: `/${user}/`,
      credentials,
      isRemoved: false,
    };
    this.clients.push(client);
    return client;
  }

  clientsOf = (user: string): Client[] => this.clients.filter((client) => client.user === user);

  /** The existing client, if it uses the members' certificate. */
  sharingClient(): Client | undefined {
    return this.cluster.setup.identity === 'member' ? this.clients[0] : undefined;
  }

  /** The clients whose certificates are in Quorate's CRL. */
  async revokedClients(): Promise<Client[]> {
    const serials = await revokedIn(this.crlFile);
    return this.clients.filter(({ serial }) => serials.includes(serial));
  }

  #members(responds: boolean): Member[] {
    const members = this.cluster.endpoints.map((endpoint, at) => ({ name: `n${at}`, endpoint }));
    return members.filter(({ endpoint }) => this.cluster.responding().includes(endpoint) === responds);
  }

  responding = (): Member[] => this.#members(true);
  silent = (): Member[] => this.#members(false);

  /** Whether every member responds, and rejects every certificate in Quorate's CRL. */
  async enforcesAllRevocations(): Promise<boolean> {
    const { flags, crlFile } = this.cluster;
    const enforced = flags.readsCrl && flags.certificates !== 'ignored' ? await revokedIn(crlFile) : [];
    const recorded = await revokedIn(this.crlFile);
    return this.silent().length === 0 && recorded.every((serial) => enforced.includes(serial));
  }
}
