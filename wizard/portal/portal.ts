import { createPublicKey, type KeyObject } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ClusterError, EtcdClient } from '#cluster';
import {
  type Certified,
  ClientAuthority,
  dayMs,
  generateKey,
  isKeyOf,
  keyToPem,
  PkiError,
  readText,
  spokenFingerprint,
} from '#pki';
import { rightsOfRoles } from '../access/rights.js';
import type { PortalFile } from '../artifacts/portal.js';
import { portalFiles } from '../dir/layout.js';
import { WizardError } from '../errors.js';
import { root } from '../plan/plan.js';
import { type Invitation, type IssuedCertificate, PortalRecords } from '../portal-records/invitations.js';
import { findPerson } from '../portal-records/people.js';
import { SealedClient, sealOf } from '../portal-records/sealed.js';
import { hashTicket, isCode, isTicket, newTicket, noCode } from './codes.js';
import { type Contact, contactOf } from './contact.js';
import { accessWords, kitTexts } from './kit.js';
import { signedOut } from './sign-in/account.js';
import type { SignIn } from './sign-in/sign-in.js';

/** Certificates for one key within a day. */
const renewalsMax = 10;
/** Codes typed for one invitation before it ends. */
export const triesMax = 10;
/** How long wrong codes wait for their answer. */
const wrongMs = 1_000;
/** Requests are served one after the other, which takes less memory. More than that many are refused. */
const waitingMax = 500;
/** The portal's own certificate as root is replaced after half of this time. */
const ownDays = 1;

/** What somebody with a link sends: the code, or the ticket that they got for it. */
export interface Proof {
  readonly code?: string | undefined;
  readonly ticket?: string | undefined;
}

/** What an invitation gives, for the person who was invited. */
export interface Offer {
  readonly ticket: string;
  readonly name: string;
  readonly cluster: string;
  readonly access: readonly string[];
  readonly days: number;
  /** Whether an administrator has to approve the key. */
  readonly approve: boolean;
  /** The portal's time. With a wrong clock, the user's machine would take certificates for ended, or not valid yet. */
  readonly at: string;
}

/** A certificate with the files that it is used with, by name, or the key that waits for an administrator. */
export type Joined =
  | {
      readonly name: string;
      readonly files: Readonly<Record<string, string>>;
      /** A command that works with this access. */
      readonly example: string;
    }
  | { readonly waiting: string };

/** Why nobody gets in. Whoever asks gets the same answer in all cases; only the log has the reason. */
class Refused extends WizardError {
  constructor(reason: string, what = 'this link or code is not valid, or was used') {
    const hint = 'check the code for typing mistakes, or ask the administrator for a new invitation';
    super('not-invited', what, { reason, hint });
  }
}

interface PortalOptions {
  readonly contact: Contact;
  /** The portal's files. */
  readonly folder: string;
  readonly now: () => Date;
  /** Reports what happened, for the administrator. */
  readonly log: (event: string, details: Readonly<Record<string, unknown>>) => void;
}

interface Authorities {
  readonly authority: ClientAuthority;
  readonly trust: string;
  readonly seal: Uint8Array;
}

const settingsIn = async (folder: string): Promise<PortalFile> =>
  JSON.parse(await readText(join(folder, portalFiles.settings))) as PortalFile;

async function authoritiesIn(folder: string): Promise<Authorities> {
  const read = (file: keyof typeof portalFiles): Promise<string> => readText(join(folder, portalFiles[file]));
  const authority = new ClientAuthority(await read('authority'), await read('authorityKey'));
  return { authority, trust: await read('ca'), seal: await sealOf(folder) };
}

/** Issues certificates to those who were invited, and renews them. */
export class Portal {
  settings: PortalFile;
  /** With the company's account, if the plan has it. */
  signIn: SignIn | undefined;
  readonly #options: PortalOptions;
  #authority: ClientAuthority;
  /** The certificates of the members' CA. */
  #trust: string;
  #seal: Uint8Array;
  #connected: { readonly store: SealedClient; readonly records: PortalRecords; readonly until: number } | undefined;
  #waiting = 0;
  #last: Promise<unknown> = Promise.resolve();

  private constructor(options: PortalOptions, settings: PortalFile, { authority, trust, seal }: Authorities) {
    this.#options = options;
    this.settings = settings;
    this.#authority = authority;
    this.#trust = trust;
    this.#seal = seal;
  }

  /** @throws PkiError if a file is missing or unreadable */
  static async open(options: Omit<PortalOptions, 'contact'>): Promise<Portal> {
    const settings = await settingsIn(options.folder);
    const contact = await contactOf(options.folder, settings);
    const portal = new Portal({ ...options, contact }, settings, await authoritiesIn(options.folder));
    if (settings.signIn === undefined) return portal;
    const { SignIn } = await import('./sign-in/sign-in.js');
    const store = async (): Promise<SealedClient> => (await portal.#connection()).store;
    portal.signIn = await SignIn.open(settings, { ...options, store, url: contact.url });
    return portal;
  }

  get contact(): Contact {
    return this.#options.contact;
  }

  /** Reads its files again: certificates may have been renewed or replaced. @throws PkiError */
  async reload(): Promise<void> {
    const { authority, trust, seal } = await authoritiesIn(this.#options.folder);
    this.settings = await settingsIn(this.#options.folder);
    const isSame = trust === this.#trust && authority.certificate.serial === this.#authority.certificate.serial;
    [this.#authority, this.#trust, this.#seal] = [authority, trust, seal];
    if (!isSame && this.#connected !== undefined) this.#connected = { ...this.#connected, until: 0 };
  }

  async close(): Promise<void> {
    this.signIn?.close();
    this.#connected?.store.client.close();
  }

  /** Checks the code of an invitation. @throws WizardError `not-invited`, `busy` */
  async enter(id: string, code: string): Promise<Offer> {
    const ticket = newTicket();
    const { records } = await this.#connection();
    const invitation = await this.#prove(id, { code });
    const { name } = invitation;
    const { rights } = await this.#alone(async () => {
      await records.change(id, async (known) => ({
        next: { ...expected(known), ticket: hashTicket(ticket), tries: 0 },
      }));
      return this.#accessOf(name);
    });
    const { cluster, days } = this.settings;
    const at = this.#options.now().toISOString();
    return { ticket, name, cluster, access: accessWords(rights), days, approve: invitation.approve, at };
  }

  /**
   * Issues a certificate for a public key, once. The same key gets the same certificate again, so that a lost answer does no harm.
   * @throws WizardError `not-invited`, `busy` · PkiError `request-refused` for a key that is too weak
   */
  async join(id: string, proof: Proof, publicKey: string): Promise<Joined> {
    const key = readPublicKey(publicKey);
    const { records } = await this.#connection();
    await this.#prove(id, proof);
    return this.#alone(() => this.#joinWith(records, id, key));
  }

  async #joinWith(records: PortalRecords, id: string, key: KeyObject): Promise<Joined> {
    const pem = key.export({ type: 'spki', format: 'pem' }).toString();
    this.#authority.checkKey(key);
    let event: string | undefined;
    const invitation = await records.change(id, async (known) => {
      const next = { ...expected(known), key: pem, tries: 0 };
      if (known?.key !== undefined && known.key !== pem && known.state !== 'open')
        throw new Refused('another key was used before');
      event = known?.state === 'open' ? 'waiting for approval' : undefined;
      if (next.state === 'joined') return { next };
      if (next.approve && next.state !== 'approved') return { next: { ...next, state: 'waiting' } };
      // Refuses a user who was removed since.
      await this.#accessOf(next.name);
      event = 'issued';
      const certified = await this.#issue(next.name, key);
      const issued = this.#issuedOf(next.name, certified);
      return { next: { ...next, state: 'joined', certificate: certified.chainPem }, issued };
    });
    const { name, certificate } = invitation;
    const fingerprint = spokenFingerprint(key);
    if (event !== undefined) this.#options.log(event, { name, key: fingerprint });
    return certificate === undefined ? { waiting: fingerprint } : this.#filesOf(name, certificate);
  }

  /**
   * Issues a new certificate for the key of one that the portal issued before.
   * @param serial of the certificate with which the caller has connected
   * @throws WizardError `not-invited` if the user or the certificate was removed
   */
  async renew(name: string, serial: string, key: KeyObject): Promise<string> {
    const { store, records } = await this.#connection();
    if ((await records.findCertificate({ name, serial })) === undefined)
      throw new Refused('its certificate was revoked or is from elsewhere');
    if ((await findPerson(store, name)) !== undefined) {
      if (this.signIn === undefined) throw signedOut('the plan has no signIn any more');
      await this.signIn.renew(name);
    }
    await this.#accessOf(name);
    const recent = await this.#recentOf(records, name, key);
    if (recent !== undefined) return recent;
    const certified = await this.#issue(name, key);
    await records.record(this.#issuedOf(name, certified));
    this.#options.log('renewed', { name, serial: certified.serial, ends: certified.notAfter });
    return certified.chainPem;
  }

  /** The last certificate for a key that was renewed often today, instead of another one. */
  async #recentOf(records: PortalRecords, name: string, key: KeyObject): Promise<string | undefined> {
    const since = new Date(this.#options.now().getTime() - dayMs).toISOString();
    const isKey = ({ certificate }: IssuedCertificate): boolean => isKeyOf(key, { pem: certificate });
    const today = (await records.certificates(name)).filter(({ at }) => at > since).filter(isKey);
    if (today.length < renewalsMax) return undefined;
    const last = today.reduce((a, b) => (b.at > a.at ? b : a));
    return last.certificate + this.#authority.certificate.pem;
  }

  /** What an administrator may see and approve. @throws WizardError `not-invited` for others */
  async administration(name: string, serial: string): Promise<PortalRecords> {
    const { isRoot } = await this.#accessOf(name);
    const { records } = await this.#connection();
    if ((await records.revoked()).includes(serial)) throw new Refused(`the certificate ${serial} was revoked`);
    if (!isRoot)
      throw new Refused(`${name} has not the role ${root}`, 'only users with the role root may see this page');
    return records;
  }

  #issue(commonName: string, key: KeyObject): Promise<Certified> {
    return this.#authority.issue({ commonName, key, days: this.settings.days, now: this.#options.now() });
  }

  #issuedOf(name: string, { serial, notAfter, certificatePem }: Certified) {
    const at = this.#options.now().toISOString();
    return { name, serial, at, ends: notAfter.toISOString(), certificate: certificatePem };
  }

  async #filesOf(name: string, certificate: string): Promise<Joined> {
    const { rights, isRoot } = await this.#accessOf(name);
    const { texts, example } = kitTexts(this.settings, { name, rights, isRoot, contact: this.#options.contact });
    return { name, files: { [`${name}.crt`]: certificate, 'ca.crt': this.#trust, ...texts }, example };
  }

  /** What the store allows a user now. @throws WizardError `not-invited` for one who was removed */
  async #accessOf(name: string) {
    const { client } = (await this.#connection()).store;
    try {
      const roles = await client.auth.userGet(name, { timeoutMs: 5_000 });
      return { isRoot: roles.includes(root), rights: await rightsOfRoles(client, roles, AbortSignal.timeout(5_000)) };
    } catch (error) {
      if (error instanceof ClusterError && error.code === 'user-not-found') throw new Refused(`${name} was removed`);
      throw error;
    }
  }

  /** @throws WizardError `not-invited` unless the invitation is valid and the proof right */
  async #prove(id: string, { code, ticket }: Proof): Promise<Invitation> {
    const { records } = await this.#connection();
    if (code === undefined) {
      const invitation = await records.find(id);
      if (invitation === undefined || !isTicket(ticket ?? '', invitation.ticket)) throw new Refused('a wrong ticket');
      return this.#current(invitation);
    }
    try {
      return await this.#alone(() => this.#proveCode(records, id, code));
    } catch (error) {
      if (error instanceof Refused) await delay(wrongMs);
      throw error;
    }
  }

  async #proveCode(records: PortalRecords, id: string, code: string): Promise<Invitation> {
    if (code.length > 64) throw new Refused('a wrong code');
    // Counted before it is checked, so that nobody gains tries by several portals or a lost connection.
    const counted = await records.find(id).then((found) =>
      found === undefined
        ? undefined
        : records.change(id, async (known) => {
            const invitation = expected(known);
            if (invitation.tries >= triesMax) throw new Refused(`${triesMax} wrong codes`);
            return { next: { ...invitation, tries: invitation.tries + 1 } };
          }),
    );
    const isRight = isCode(code, counted?.code ?? noCode);
    if (counted === undefined) throw new Refused('an unknown link');
    if (!isRight) throw new Refused(`a wrong code for ${counted.name}, the ${counted.tries}. in a row`);
    return this.#current(counted);
  }

  #current(invitation: Invitation): Invitation {
    if (Date.parse(invitation.ends) > this.#options.now().getTime()) return invitation;
    throw new Refused(`the invitation of ${invitation.name} ended ${invitation.ends}`);
  }

  /** Takes its turn. @throws WizardError `busy` */
  async #alone<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#waiting >= waitingMax)
      throw new WizardError('busy', 'the portal is busy', { hint: 'try again in a minute' });
    this.#waiting += 1;
    const turn = this.#last.then(work, work);
    this.#last = turn.catch(() => {});
    return turn.finally(() => {
      this.#waiting -= 1;
    });
  }

  /** Signs in as root, with a certificate that the portal makes for itself. */
  async #connection(): Promise<{ readonly store: SealedClient; readonly records: PortalRecords }> {
    const now = this.#options.now();
    if (this.#connected !== undefined && now.getTime() < this.#connected.until) return this.#connected;
    const key = await generateKey('ecdsa-p256');
    const { chainPem } = await this.#authority.issue({
      ...{ commonName: root, organization: 'quorate portal', days: ownDays, now },
      key: createPublicKey(key),
    });
    const tls = { ca: this.#trust, cert: chainPem, key: keyToPem(key) };
    const client = EtcdClient.connect({ endpoints: this.settings.endpoints, tls });
    const store = new SealedClient(client, this.#seal);
    const old = this.#connected?.store.client;
    // Requests that still use it end within seconds.
    if (old !== undefined) setTimeout(() => old.close(), 60_000).unref();
    this.#connected = { store, records: new PortalRecords(store), until: now.getTime() + (ownDays * dayMs) / 2 };
    return this.#connected;
  }
}

/** An invitation that was there a moment ago. */
function expected(invitation: Invitation | undefined): Invitation {
  if (invitation === undefined) throw new Refused('the invitation was withdrawn');
  return invitation;
}

function readPublicKey(pem: string): KeyObject {
  try {
    return createPublicKey(pem);
  } catch (cause) {
    const hint = 'send the public key in PEM: openssl pkey -in KEY -pubout';
    throw new PkiError('key-unreadable', 'the public key is not readable', { hint, cause });
  }
}
