import { createPublicKey, type KeyObject } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { ClusterError } from '#cluster';
import { isKeyOf, PkiError, parseCertificate, spokenFingerprint } from '#pki';
import { rightsOfRoles } from '../../access/rights.js';
import type { PortalFile } from '../../artifacts/portal.js';
import { WizardError } from '../../errors.js';
import { root } from '../../plan/plan.js';
import { hashTicket, isTicket, newTicket } from '../codes.js';
import type { PortalEndpoint } from '../contact.js';
import { expected, proveCode } from '../enrolment/invitation.js';
import { signedOut } from '../enrolment/sign-in/account.js';
import type { SignIn } from '../enrolment/sign-in/sign-in.js';
import { type PortalFiles, readPortalFiles, stampOfFiles } from '../files.js';
import { accessWords, kitTexts } from '../kit.js';
import type { Invitation, PortalRecords } from '../records/invitations.js';
import { Journal, journalFolderFor } from '../records/journal.js';
import { findPerson } from '../records/people.js';
import { predatesRemoval } from '../records/revocations.js';
import { sealIdOf, timeout } from '../records/sealed.js';
import { certificateRefused, Refused } from '../refused.js';
import { Register } from '../register.js';
import { type Caller, isSignedBy, issueFrom, type RenewedKit, recentOf } from '../renewal.js';
import { type Connected, StoreConnection } from '../store-connection.js';

/** How long wrong codes wait for their answer. */
const wrongMs = 1_000;
/** Requests are served one after the other, which takes less memory. More than that many are refused. */
const waitingMax = 500;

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

interface PortalOptions {
  /** The portal's files. */
  readonly folder: string;
  /** The folder of its journal; by default beside its files. */
  readonly journalFolder?: string | undefined;
  readonly now: () => Date;
  /** Reports what happened, for the administrator. */
  readonly log: (event: string, details: Readonly<Record<string, unknown>>) => void;
}

/** @returns undefined if its folder can't be created, as on a read-only file system */
async function openJournal({ folder, journalFolder, log }: PortalOptions): Promise<Journal | undefined> {
  const journal = new Journal(journalFolder ?? journalFolderFor(folder));
  try {
    await journal.create();
    return journal;
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    const hint = 'set STATE_DIRECTORY to a writable folder, or a restore loses what was issued since the snapshot';
    log('running without a journal', { reason: error.message, hint });
    return undefined;
  }
}

const signInPart = ({ settings, contact, signInSecret }: PortalFiles) => [
  settings.signIn,
  settings.cluster,
  settings.nameConstraints,
  contact.url,
  signInSecret,
];

/** Issues certificates to invited users, and renews them. */
export class Portal {
  /** Single sign-on, if the plan has it. */
  signIn: SignIn | undefined;
  readonly register: Register;
  readonly #options: PortalOptions;
  readonly #store = new StoreConnection();
  #files: PortalFiles;
  #stamp = '';
  #reloading: Promise<unknown> = Promise.resolve();
  #waiting = 0;
  #last: Promise<unknown> = Promise.resolve();

  private constructor(options: PortalOptions, files: PortalFiles, journal: Journal | undefined) {
    this.#options = options;
    this.#files = files;
    this.register = new Register({
      journal,
      now: options.now,
      records: async () => (await this.#connection()).records,
      sealId: () => sealIdOf(this.#files.seal),
      isListed: (serial) => this.#files.revoked.has(serial),
    });
  }

  /** @throws PkiError if a file is missing or unreadable · WizardError `files-refused` if the journal is damaged */
  static async open(options: PortalOptions): Promise<Portal> {
    const files = await readPortalFiles(options.folder);
    const portal = new Portal(options, files, await openJournal(options));
    await portal.register.load();
    portal.signIn = await portal.#signInFor(files);
    return portal;
  }

  get files(): PortalFiles {
    return this.#files;
  }

  get settings(): PortalFile {
    return this.#files.settings;
  }

  get contact(): PortalEndpoint {
    return this.#files.contact;
  }

  /** Reads its files again if any has changed. @throws like `readPortalFiles` */
  reload(): Promise<void> {
    const reloaded = this.#reloading.then(async () => {
      const { folder } = this.#options;
      const stamp = await stampOfFiles(folder, this.settings);
      if (stamp === this.#stamp) return;
      const files = await readPortalFiles(folder);
      if (!isDeepStrictEqual(signInPart(files), signInPart(this.#files))) {
        const signIn = await this.#signInFor(files);
        this.signIn?.close();
        this.signIn = signIn;
      }
      [this.#files, this.#stamp] = [files, stamp];
    });
    this.#reloading = reloaded.catch(() => {});
    return reloaded;
  }

  async #signInFor(files: PortalFiles): Promise<SignIn | undefined> {
    if (files.settings.signIn === undefined) return undefined;
    const { SignIn } = await import('../enrolment/sign-in/sign-in.js');
    const { now, log } = this.#options;
    return SignIn.open(files, {
      now,
      log,
      register: this.register,
      store: async () => (await this.#connection()).store,
    });
  }

  async close(): Promise<void> {
    this.signIn?.close();
    await this.#store.close();
  }

  /** Checks the code of an invitation. @throws WizardError `not-invited`, `busy` */
  async enter(id: string, code: string): Promise<Offer> {
    const ticket = newTicket();
    const { store, records } = await this.#connection();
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
    const { enabled } = await store.client.auth.status(timeout);
    const access = enabled ? accessWords(rights) : ['read and write all keys, because the cluster has auth disabled'];
    return { ticket, name, cluster, access, days, approve: invitation.approve, at };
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
    const files = this.#files;
    const { authority } = files;
    authority.checkKey(key);
    let event: string | undefined;
    const invitation = await records.change(id, async (known) => {
      const next = { ...expected(known), key: pem, tries: 0 };
      if (known?.key !== undefined && known.key !== pem && known.state !== 'open')
        throw new Refused('another key was used before');
      event = known?.state === 'open' ? 'waiting for approval' : undefined;
      if (next.state === 'joined') return { next };
      // A restore reopens an invitation that was used after the snapshot.
      if (this.register.issued.some((each) => each.invitation === id && !isKeyOf(key, { pem: each.certificate })))
        throw new Refused('another key was used before');
      if (next.approve && next.state !== 'approved') return { next: { ...next, state: 'waiting' } };
      // Refuses a user who was removed since.
      await this.#accessOf(next.name);
      event = 'issued';
      const issued = {
        ...(await issueFrom(files, next, key, this.#options.now())),
        invitation: id,
        chainedTo: authority.certificate.issuer,
        trusts: [...files.trusts],
      };
      return {
        next: { ...next, state: 'joined', certificate: issued.certificate + authority.certificate.pem },
        issued,
      };
    });
    const { name, certificate } = invitation;
    const fingerprint = spokenFingerprint(key);
    if (event !== undefined) this.#options.log(event, { name, key: fingerprint });
    if (certificate === undefined) return { waiting: fingerprint };
    // Also enters it into the journal.
    await this.register.validRecord(name, parseCertificate(certificate, 'an invitation').serial);
    const { rights, isRoot } = await this.#accessOf(name);
    const { texts, example } = kitTexts(files.settings, { name, rights, isRoot, contact: files.contact });
    return { name, files: { [`${name}.crt`]: certificate, 'ca.crt': files.trust, ...texts }, example };
  }

  /**
   * Issues a new certificate for the key of one that the portal issued before.
   * @param fetches whether the caller replaces the CA bundle too
   * @throws WizardError `not-invited` if the user or the certificate was removed, `signed-out`
   */
  async renew({ name, serial, certificate }: Caller, fetches: 'certificate' | 'kit'): Promise<RenewedKit> {
    const files = this.#files;
    if (!isSignedBy(files, certificate)) throw certificateRefused(`the certificate of ${name} is from another CA`);
    const last = await this.register.validRecord(name, serial);
    if ((await findPerson((await this.#connection()).store, name)) !== undefined) {
      if (this.signIn === undefined) throw signedOut('the plan has no signIn any more');
      await this.signIn.renew(name);
    }
    await this.#accessOf(name, last.account === undefined ? certificateRefused : signedOut);
    const [key, now] = [certificate.publicKey, this.#options.now()];
    const valid = (await this.register.validOf(name)).filter(({ sealId }) => sealId === sealIdOf(files.seal));
    const recent = recentOf(valid, key, now);
    const issued = recent ?? (await issueFrom(files, last, key, now));
    const { issuer: chainedTo, pem } = files.authority.certificate;
    await this.register.record({ ...issued, chainedTo, trusts: fetches === 'kit' ? [...files.trusts] : last.trusts });
    // A removal since the first check may have missed the new certificate, which must then not leave the portal.
    await this.register.validRecord(name, serial);
    if (recent === undefined) this.#options.log('renewed', { name, serial: issued.serial, ends: issued.ends });
    return { certificate: issued.certificate + pem, ca: files.trust, endpoints: files.settings.endpoints };
  }

  /**
   * What an administrator may see and approve.
   * @param caller whose chain TLS has verified
   * @throws WizardError `not-invited` for others
   */
  async administration({ name, serial, certificate }: Caller): Promise<PortalRecords> {
    const { records } = await this.#connection();
    await this.register.revocations();
    if (this.register.isRevoked(serial) || (await records.revoked()).includes(serial))
      throw certificateRefused(`the certificate ${serial} of ${name} was revoked`);
    if (parseCertificate(certificate.raw, 'the client').issuer === this.#files.authority.certificate.commonName) {
      if (!isSignedBy(this.#files, certificate))
        throw certificateRefused("an earlier key of the portal's CA signed it");
      await this.register.validRecord(name, serial);
    }
    if (!(await this.#accessOf(name, certificateRefused)).isRoot)
      throw new Refused(`${name} has not the role ${root}`, 'only users with the role root may see this page');
    return records;
  }

  /** What the store allows a user now. @throws WizardError `not-invited` for one who was removed */
  async #accessOf(name: string, refusal = (reason: string): WizardError => new Refused(reason)) {
    const { client } = (await this.#connection()).store;
    try {
      const roles = await client.auth.userGet(name, { timeoutMs: 5_000 });
      return { isRoot: roles.includes(root), rights: await rightsOfRoles(client, roles, AbortSignal.timeout(5_000)) };
    } catch (error) {
      if (error instanceof ClusterError && error.code === 'user-not-found') throw refusal(`${name} was removed`);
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
      return await this.#alone(async () => this.#current(await proveCode(records, id, code)));
    } catch (error) {
      if (error instanceof Refused) await delay(wrongMs);
      throw error;
    }
  }

  async #current(invitation: Invitation): Promise<Invitation> {
    const { name, ends } = invitation;
    if (Date.parse(ends) <= this.#options.now().getTime()) throw new Refused(`the invitation of ${name} ended ${ends}`);
    if (predatesRemoval(invitation, await this.register.revocations())) throw new Refused(`${name} was removed`);
    return invitation;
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

  #connection(): Promise<Connected> {
    return this.#store.get(this.#files, this.#options.now());
  }
}

function readPublicKey(pem: string): KeyObject {
  try {
    return createPublicKey(pem);
  } catch (cause) {
    const hint = 'send the public key in PEM: openssl pkey -in KEY -pubout';
    throw new PkiError('key-unreadable', 'the public key is not readable', { hint, cause });
  }
}
