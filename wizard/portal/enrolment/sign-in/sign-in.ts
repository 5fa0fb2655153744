import { setTimeout as delay } from 'node:timers/promises';
import type { PortalFile } from '../../../artifacts/portal.js';
import type { SignInSettings } from '../../../plan/plan.js';
import { hashCode, newCode, newId } from '../../codes.js';
import type { PortalFiles } from '../../files.js';
import { PortalRecords } from '../../records/invitations.js';
import { accountOf, findPerson, type Person, recordPerson, rolesOfGroups } from '../../records/people.js';
import { timeAfterRemoval } from '../../records/revocations.js';
import type { SealedClient } from '../../records/sealed.js';
import type { Register } from '../../register.js';
import { Sessions } from '../../sessions.js';
import { type Account, callbackPath, groupsOf, nameOf, noAccess, signedOut, withoutRoles } from './account.js';
import { type Checks, Provider } from './provider.js';
import { checkName, syncOidcUser } from './roles.js';

/** How long somebody may take to sign in, and then to make the key. */
const lifeMs = 10 * 60_000;
const browsersMax = 10_000;
/** The portal asks the provider every few seconds for each. */
const devicesMax = 100;
/** How long a terminal waits for one answer. */
const waitMs = 15_000;

/** An invitation for somebody who has signed in: with its code they go on like everybody who was invited. */
export interface Entry {
  readonly id: string;
  readonly code: string;
}

/** The address at which a browser signs in, and the ticket with which it comes back. */
interface Started {
  readonly address: string;
  readonly ticket: string;
}

/** A terminal that waits for its person. */
interface Device {
  readonly entry: Promise<Entry>;
  readonly stop: AbortController;
}

interface SignInOptions {
  readonly portal: PortalFile;
  readonly settings: SignInSettings;
  readonly provider: Provider;
  /** Signed in as root. */
  readonly store: () => Promise<SealedClient>;
  readonly register: Register;
  readonly now: () => Date;
  readonly log: (event: string, details: Readonly<Record<string, unknown>>) => void;
}

/** Lets people in with the company's account, without an invitation. */
export class SignIn {
  readonly #options: SignInOptions;
  readonly #browsers = new Sessions<{ readonly checks: Checks; readonly consent: boolean }>(lifeMs, browsersMax);
  readonly #devices = new Sessions<Device>(lifeMs, devicesMax, ({ stop }) => stop.abort());
  readonly #closing = new AbortController();
  /** The last renewal of each person that is under way. */
  readonly #renewals = new Map<string, Promise<void>>();

  constructor(options: SignInOptions) {
    this.#options = options;
  }

  static open(
    { settings: portal, contact, signInSecret: secret }: PortalFiles,
    options: Pick<SignInOptions, 'store' | 'register' | 'now' | 'log'>,
  ): SignIn | undefined {
    const { signIn: settings } = portal;
    if (settings === undefined) return undefined;
    const provider = new Provider({ settings, secret, callback: `${contact.url}${callbackPath}` });
    return new SignIn({ ...options, portal, settings, provider });
  }

  close(): void {
    this.#closing.abort();
  }

  async start(consent = false): Promise<Started> {
    const { address, checks } = await this.#options.provider.start(consent);
    return { address, ticket: this.#browsers.add({ checks, consent }, this.#options.now()) };
  }

  /** @returns where the browser has to go once more, if the provider needs a consent. @throws WizardError `not-invited`, `not-running` */
  async finish(ticket: string, search: string): Promise<Entry | Started> {
    const started = this.#browsers.take(ticket, this.#options.now());
    if (started === undefined) throw noAccess('a callback without a sign-in', 'you are not signed in', 'sign in again');
    const account = await this.#options.provider.finish(search, started.checks);
    return account.needsConsent && !started.consent ? this.start(true) : this.#admit(account);
  }

  /** For a terminal: the person signs in with a browser, at this address, with this code. */
  async startDevice(): Promise<{ readonly address: string; readonly code: string; readonly ticket: string }> {
    const stop = new AbortController();
    const ends = AbortSignal.any([this.#closing.signal, stop.signal, AbortSignal.timeout(lifeMs)]);
    const { account, ...shown } = await this.#options.provider.startDevice(ends);
    const entry = account.then((found) => this.#admit(found));
    // Nobody may ask for it.
    entry.catch(() => {});
    return { ...shown, ticket: this.#devices.add({ entry, stop }, this.#options.now()) };
  }

  /** @returns undefined while the person has not signed in */
  async finishDevice(ticket: string): Promise<Entry | undefined> {
    const device = this.#devices.find(ticket, this.#options.now());
    if (device === undefined) throw noAccess('an unknown device', 'this sign-in has ended', 'run the command again');
    const found = await Promise.race([device.entry, delay(waitMs, undefined, { ref: false })]);
    if (found !== undefined) this.#devices.take(ticket, this.#options.now());
    return found;
  }

  /** Gives the user in the store what the groups give, and makes an invitation for them. */
  async #admit(account: Account): Promise<Entry> {
    const { portal, settings, register, now, log } = this.#options;
    const { subject, refreshToken } = account;
    const person = { name: nameOf(account, portal), issuer: settings.issuer, subject };
    const store = await this.#options.store();
    await checkName(store, person, await register.validOf(person.name));
    const at = timeAfterRemoval(person.name, await register.revocations(), now());
    const roles = await this.#bring({ ...person, at }, groupsOf(account, settings), refreshToken);
    if (roles.length === 0) {
      const hint = 'ask the administrator which group you need';
      const reason = withoutRoles(person.name, account, settings);
      throw noAccess(reason, `none of your groups has access to ${portal.cluster}`, hint);
    }
    const [id, code] = [newId(), newCode()];
    await new PortalRecords(store).invite(id, {
      name: person.name,
      account: accountOf(person),
      by: 'sign-in',
      approve: false,
      tries: 0,
      state: 'open',
      code: hashCode(code),
      at,
      ends: new Date(now().getTime() + lifeMs).toISOString(),
    });
    log('signed in', { name: person.name, roles });
    return { id, code };
  }

  /** A user without access is recorded only if they had some. @returns the roles */
  async #bring(
    person: Pick<Person, 'name' | 'issuer' | 'subject' | 'at'>,
    groups: readonly string[],
    refreshToken: string | undefined,
  ): Promise<readonly string[]> {
    const store = await this.#options.store();
    const roles = rolesOfGroups(groups, this.#options.settings);
    if (roles.length > 0 || (await findPerson(store, person.name)) !== undefined)
      await syncOidcUser(store, { ...person, roles, groups: [...groups], refreshToken });
    return roles;
  }

  /**
   * Asks the provider again about somebody who renews a certificate, and changes their roles. One after the other, because a refresh
   * token may be good once.
   * @throws WizardError `signed-out`, `not-running`
   */
  async renew(name: string): Promise<void> {
    const last = this.#renewals.get(name) ?? Promise.resolve();
    const turn = last.catch(() => {}).then(() => this.#renew(name));
    this.#renewals.set(name, turn);
    await turn.finally(() => {
      if (this.#renewals.get(name) === turn) this.#renewals.delete(name);
    });
  }

  async #renew(name: string): Promise<void> {
    const { provider, settings, log } = this.#options;
    const store = await this.#options.store();
    const person = await findPerson(store, name);
    if (person?.refreshToken === undefined) throw signedOut(`there is no refresh token of ${name}`);
    if (person.issuer !== settings.issuer) throw signedOut(`${name} signed in at ${person.issuer}`);
    const keep = (refreshToken: string): Promise<void> => recordPerson(store, { ...person, refreshToken });
    const account = await provider.refresh(person.subject, person.refreshToken, keep);
    // Another portal may have used the token at the same time, and recorded the next one.
    if (account === undefined && (await findPerson(store, name))?.refreshToken !== person.refreshToken)
      return this.#renew(name);
    const groups = account === undefined ? [] : groupsOf(account, settings);
    // The old token is kept, so that the next renewal ends the same way, and takes what an interruption has left.
    const roles = await this.#bring(person, groups, account?.refreshToken ?? person.refreshToken);
    if (roles.length > 0) return;
    log('lost access', { name, had: person.roles });
    throw signedOut(
      account === undefined ? `${name} was disabled or signed out` : withoutRoles(name, account, settings),
    );
  }
}
