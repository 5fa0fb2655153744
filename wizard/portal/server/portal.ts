import { isDeepStrictEqual } from 'node:util';
import pLimit from 'p-limit';
import { PkiError } from '#pki';
import { isStillNeeded } from '../../access/records/invitations.ts';
import { Journal, journalFolderFor } from '../../access/records/journal.ts';
import { recordKeyId } from '../../access/records/sealed.ts';
import { PortalAccess } from '../access.ts';
import { SignInAccounts } from '../accounts.ts';
import type { Log } from '../base.ts';
import type { PortalContext } from '../context.ts';
import { Enrolment } from '../enrolment/enrolment.ts';
import { AccessRequestMethod } from '../enrolment/request.ts';
import type { SignInMethod } from '../enrolment/sign-in/sign-in.ts';
import type { TokenMethod } from '../enrolment/token.ts';
import { type PortalFiles, portalFilesStamp, readPortalFiles } from '../files.ts';
import { PortalHistory } from '../history.ts';
import { migratePortalRecords } from '../migrations/index.ts';
import { CertificateRegistry } from '../register.ts';
import { RenewalService } from '../renewal.ts';
import { type ConnectedStore, StoreConnection } from '../store-connection.ts';
import { AdminAuthenticator } from './administrators.ts';
import { PortalMetrics } from './metrics.ts';
import { RecentAccess } from './recent-access.ts';
import { RecentResult } from './recent-result.ts';

interface PortalOptions {
  /** The folder with the portal's files. */
  readonly folder: string;
  /** The folder of its journal; by default beside its files. */
  readonly journalFolder?: string | undefined;
  readonly now: () => Date;
  readonly log: Log;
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

/** The settings from which the OIDC clients are created. */
const providersPart = ({ settings, contact, signInSecret, providerCas }: PortalFiles) => [
  settings.signIn,
  settings.jobs,
  contact.url,
  signInSecret,
  providerCas,
];

/** A running portal: its files, its records, and the parts that issue and renew certificates. */
export class Portal implements PortalContext {
  readonly register: CertificateRegistry;
  readonly history: PortalHistory;
  readonly access: PortalAccess;
  readonly accounts: SignInAccounts;
  readonly enrolment: Enrolment;
  readonly requests: AccessRequestMethod;
  readonly renewals: RenewalService;
  readonly administrators: AdminAuthenticator;
  readonly recentAccess = new RecentAccess();
  readonly metrics = new PortalMetrics(this);
  /**
   * The cached page for access requests. It lists the permissions of roles, and etcd writes a Raft entry for each role
   * that is read.
   */
  readonly requestPage = new RecentResult<string>();
  readonly now: () => Date;
  readonly log: Log;
  /** `signIn` and `jobs` are set only if the plan configures them. */
  signIn: SignInMethod | undefined;
  jobs: TokenMethod | undefined;
  /** Called with new files before any request uses them. If it throws, the reload fails. */
  onReload: ((files: PortalFiles) => void) | undefined;
  readonly #folder: string;
  readonly #store = new StoreConnection();
  readonly #reloading = pLimit(1);
  #files: PortalFiles;
  #stamp = '';

  private constructor({ folder, now, log }: PortalOptions, files: PortalFiles, journal: Journal | undefined) {
    this.#folder = folder;
    this.#files = files;
    this.now = now;
    this.log = log;
    this.register = new CertificateRegistry({
      journal,
      now,
      records: async () => (await this.connection()).records,
      settings: () => this.#files.settings,
      sealId: () => recordKeyId(this.#files.seal),
      isListed: (serial) => this.#files.revoked.has(serial),
    });
    this.history = new PortalHistory(journal?.history, async () => (await this.connection()).store);
    this.access = new PortalAccess(this);
    this.accounts = new SignInAccounts(this, journal?.accounts);
    this.enrolment = new Enrolment(this);
    this.requests = new AccessRequestMethod(this, this.enrolment.turns);
    this.renewals = new RenewalService(this, () => this.signIn);
    this.administrators = new AdminAuthenticator(this);
  }

  /**
   * @throws {@link PkiError} if a file is missing or unreadable
   * @throws {@link WizardError} `files-refused` if the journal is damaged
   */
  static async open(options: PortalOptions): Promise<Portal> {
    const portal = new Portal(options, await readPortalFiles(options.folder), await openJournal(options));
    await portal.register.load();
    await portal.history.load();
    await portal.accounts.load();
    await portal.#openProviders();
    return portal;
  }

  get files(): PortalFiles {
    return this.#files;
  }

  connection(): Promise<ConnectedStore> {
    return this.#store.get(this.#files, this.now());
  }

  /**
   * Reads its files again if any has changed.
   * @throws The errors of `readPortalFiles`
   */
  reload(): Promise<void> {
    return this.#reloading(async () => {
      const stamp = await portalFilesStamp(this.#folder, this.#files.settings);
      if (stamp === this.#stamp) return;
      const before = this.#files;
      const files = await readPortalFiles(this.#folder);
      this.onReload?.(files);
      this.#files = files;
      if (!isDeepStrictEqual(providersPart(before), providersPart(files))) await this.#openProviders();
      this.#stamp = stamp;
    });
  }

  /** Creates the OIDC methods. They are imported here, so that a portal without them does not load their libraries. */
  async #openProviders(): Promise<void> {
    const { signIn, jobs } = this.#files.settings;
    if (signIn === undefined) this.signIn?.flows.close();
    this.signIn =
      signIn && new (await import('../enrolment/sign-in/sign-in.ts')).SignInMethod(this, signIn, this.signIn);
    this.jobs = jobs && new (await import('../enrolment/token.ts')).TokenMethod(this);
  }

  /**
   * Revokes the roles whose end date has passed. It is cheap while there are none.
   * @throws {@link ClusterError}
   */
  async expireGrants(): Promise<void> {
    if (this.access.hasOverdueGrants) await this.access.enforce();
  }

  /**
   * Rewrites the records that a restore has removed from the store, and deletes the records that are no longer needed.
   * @throws {@link ClusterError}
   */
  async maintain(): Promise<void> {
    const { records } = await this.connection();
    await this.register.maintain();
    await this.access.enforce();
    await migratePortalRecords(this.access);
    await this.accounts.maintain();
    for (const each of await records.invitations())
      if (each.method !== undefined && !isStillNeeded(each, this.now())) await records.withdraw(each.id);
  }

  async close(): Promise<void> {
    this.signIn?.flows.close();
    await this.#store.close();
  }
}
