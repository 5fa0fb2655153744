// Clients keep every certificate, password, token, connection and watch that they have ever had, and try them all.
import { randomUUID, X509Certificate } from 'node:crypto';
import { until } from '../../support/wait.ts';
import { type Certificate, Connection, type Outcome, type Watch } from './connection.ts';
import { rights, type Secret } from './model.ts';
import { accessOf, prefixOf } from './words.ts';

/** What a client has tried, and how the member responded. */
export interface Attempt {
  readonly secret: Secret;
  readonly right: string;
  readonly outcome: Outcome;
  /** Only a new connection or sign-in has to work. */
  readonly through: 'a new connection' | 'a new sign-in' | 'an old token' | 'an old connection' | 'an old watch';
  readonly member: number;
  /** For an old connection or watch. */
  readonly open?: Open;
}

/** A connection or watch that a client keeps open. */
export interface Open {
  readonly secret: Secret;
  readonly member: number;
  /** Set while the administrator knows that it has access which has ended. */
  isExcused: boolean;
}

export interface OpenWatch extends Open {
  readonly right: string;
  readonly watch: Watch;
}

type Credential = Secret & ({ readonly certificate: Certificate } | { readonly password: string });

/** A way to send requests as a user. */
interface Route {
  readonly secret: Secret;
  readonly member: number;
  readonly connection: Connection;
  readonly token?: string | undefined;
}

const watchedKey = (right: string): string => `${prefixOf(right)}watched`;
const readRights = rights.filter((right) => accessOf(right) === 'read');
/** How long an event may take to follow its write. */
const deliveryMs = 2_000;

export class Clients implements Disposable {
  readonly #endpoints: readonly string[];
  #root: Certificate;
  readonly #credentials: Credential[] = [];
  readonly #tokens: { readonly secret: Secret; readonly token: string }[] = [];
  /** By member, root's connections. Tokens are sent on them too, and take precedence over its certificate. */
  readonly #carriers: (Connection | undefined)[] = [];
  #connections: (Open & Route)[] = [];
  #watches: OpenWatch[] = [];
  /** The routes on which the last round could read, for new watches. */
  #readers: (Route & { readonly right: string })[] = [];

  constructor(endpoints: readonly string[], root: Certificate) {
    this.#endpoints = endpoints;
    this.#root = root;
  }

  get connections(): readonly (Open & Route)[] {
    return this.#connections;
  }

  get watches(): readonly OpenWatch[] {
    return this.#watches;
  }

  /** Ignores a certificate or password that a client already has, so that it keeps its first step. */
  keep(credential: Credential): void {
    const textOf = (each: Credential): string => ('password' in each ? each.password : each.certificate.cert);
    if (this.#credentials.some((each) => textOf(each) === textOf(credential))) return;
    this.#credentials.push(credential);
    if (credential.user === 'root' && 'certificate' in credential) this.#root = credential.certificate;
  }

  serialsOf = (user: string, step: number | undefined): string[] =>
    this.#credentials.flatMap((each) =>
      'certificate' in each && each.user === user && each.step === step
        ? new X509Certificate(each.certificate.cert).serialNumber
        : [],
    );

  /** Tries each right with everything that the clients have, at every member. */
  async tryEverything(): Promise<Attempt[]> {
    this.#connections = this.#connections.filter(({ connection }) => connection.isOpen);
    this.#readers = [];
    const attempts = await Promise.all(
      this.#endpoints.flatMap((_, member) => [
        ...this.#connections.filter((open) => open.member === member).map((open) => this.#tryOld(open)),
        ...this.#credentials.map((each) =>
          'password' in each ? this.#tryPassword(each, member) : this.#tryCertificate(each, member),
        ),
      ]),
    );
    return [...attempts.flat(), ...(await this.#tryWatches())];
  }

  /** Whether root has a new connection to a member, as after its start. */
  async reconnect(): Promise<boolean> {
    const lost = [...this.#endpoints.keys()].filter((member) => this.#carriers[member]?.isOpen !== true);
    return (await Promise.all(lost.map((member) => this.#carrier(member).isAccepted()))).includes(true);
  }

  /** Opens a watch on each key that a client could just read and may read, unless it has one. */
  async openWatches(mayRead: (secret: Secret, right: string) => boolean): Promise<void> {
    const wanted = this.#readers.filter(
      ({ secret, member, right }) =>
        secret.user !== 'root' &&
        mayRead(secret, right) &&
        !this.#watches.some((open) => open.secret === secret && open.member === member && open.right === right),
    );
    await Promise.all(
      wanted.map(async ({ secret, member, right, connection, token }) => {
        const watch = await connection.watch(watchedKey(right), token);
        if (watch !== undefined) this.#watches.push({ secret, member, right, watch, isExcused: false });
      }),
    );
  }

  [Symbol.dispose](): void {
    for (const connection of [...this.#carriers, ...this.#connections.map((open) => open.connection)])
      connection?.close();
  }

  #carrier(member: number): Connection {
    const kept = this.#carriers[member];
    const carrier = kept?.isOpen ? kept : new Connection(this.#endpoints[member] ?? '', this.#root);
    this.#carriers[member] = carrier;
    return carrier;
  }

  #try(route: Route, through: Attempt['through']): Promise<Attempt[]> {
    const { secret, member, connection, token } = route;
    return Promise.all(
      rights.map(async (right) => {
        const key = `${prefixOf(right)}tried`;
        const outcome = await (accessOf(right) === 'read'
          ? connection.get(key, token)
          : connection.put(key, '', token));
        return { secret, right, outcome, through, member };
      }),
    );
  }

  #noteReads(route: Route, attempts: readonly Attempt[]): void {
    for (const { right, outcome } of attempts)
      if (outcome === 'allowed' && accessOf(right) === 'read') this.#readers.push({ ...route, right });
  }

  async #tryOld(open: Open & Route): Promise<Attempt[]> {
    const attempts = await this.#try(open, 'an old connection');
    this.#noteReads(open, attempts);
    return attempts.map((attempt) => ({ ...attempt, open }));
  }

  async #tryCertificate(secret: Secret & { certificate: Certificate }, member: number): Promise<Attempt[]> {
    const route = { secret, member, connection: new Connection(this.#endpoints[member] ?? '', secret.certificate) };
    const attempts = await this.#try(route, 'a new connection');
    const hasOne = this.#connections.some((open) => open.secret === secret && open.member === member);
    if (hasOne || attempts.every(({ outcome }) => outcome === 'failed')) route.connection.close();
    else {
      this.#connections.push({ ...route, isExcused: false });
      this.#noteReads(route, attempts);
    }
    return attempts;
  }

  /** A client keeps the new token if none of its old ones works. */
  async #tryPassword(secret: Secret & { password: string }, member: number): Promise<Attempt[]> {
    const route = { secret, member, connection: this.#carrier(member) };
    const tokens = this.#tokens.filter((each) => each.secret === secret);
    const old = (await Promise.all(tokens.map(({ token }) => this.#try({ ...route, token }, 'an old token')))).flat();
    const through = 'a new sign-in';
    const { outcome, token } = await route.connection.signIn(secret.user, secret.password);
    if (token === undefined)
      return [...old, ...rights.map((right) => ({ secret, right, outcome, through, member }) as const)];
    const attempts = await this.#try({ ...route, token }, through);
    const works = (tried: readonly Attempt[]): boolean => tried.some((each) => each.outcome === 'allowed');
    if (works(attempts) && !works(old)) this.#tokens.push({ secret, token });
    this.#noteReads({ ...route, token }, attempts);
    return [...old, ...attempts];
  }

  async #tryWatches(): Promise<Attempt[]> {
    const value = randomUUID();
    const open = (): OpenWatch[] => this.#watches.filter(({ watch }) => watch.isOpen);
    if (open().length > 0) {
      await Promise.all(readRights.map((right) => this.#carrier(0).put(watchedKey(right), value)));
      const isDelivered = (): boolean => open().every(({ watch }) => watch.hasReceived(value));
      await until('the watches have the value', isDelivered, deliveryMs).catch(() => {});
    }
    const attempts = this.#watches.map((each): Attempt => {
      const { secret, right, member, watch } = each;
      const unreceived = watch.isOpen ? 'failed' : 'denied';
      const outcome = watch.hasReceived(value) ? 'allowed' : unreceived;
      return { secret, right, member, outcome, through: 'an old watch', open: each };
    });
    this.#watches = open();
    return attempts;
  }
}
