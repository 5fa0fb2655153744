// The accounts of single sign-on. A refresh token may work only once, so the portal keeps the newest one outside the
// store, where a restore does not roll it back.

import { isDeepStrictEqual } from 'node:util';
import { byName } from '../access/desired/facts.ts';
import { newestAccount } from '../access/desired/sign-in.ts';
import { summarizeHistory } from '../access/history/log.ts';
import type { AccountFiles } from '../access/records/account-files.ts';
import {
  accountKey,
  isFromAccessRequest,
  type PortalUser,
  readPortalRecords,
  replacePortalRecord,
  unreadableRecordRevision,
} from '../access/records/people.ts';
import { recordKeyId } from '../access/records/sealed.ts';
import { mapConcurrent } from '../util/concurrent.ts';
import { WizardError } from '../util/errors/errors.ts';
import type { PortalAccess } from './access.ts';
import type { PortalBase } from './base.ts';

type Context = PortalBase & { readonly access: PortalAccess };

const maxAttempts = 5;

/** The part of an account that comes from the OIDC provider, without the fields that describe the store. */
const providerPart = ({ roles: _roles, version: _version, ...account }: PortalUser): unknown =>
  JSON.parse(JSON.stringify(account));

export class SignInAccounts {
  readonly #context: Context;
  readonly #files: AccountFiles | undefined;
  #kept = { sealId: '', accounts: new Map<string, PortalUser>() };

  /** @param files - undefined if the portal has no writable folder */
  constructor(context: Context, files: AccountFiles | undefined) {
    this.#context = context;
    this.#files = files;
  }

  /** @throws {@link WizardError} `files-refused` if the journal is damaged */
  async load(): Promise<void> {
    for (const account of (await this.#files?.read(this.#context.files.seal)) ?? [])
      this.#own.set(account.name, account);
  }

  /** Returns the record of a portal user, with the newest refresh token. */
  async find(name: string): Promise<PortalUser | undefined> {
    return (await this.#read([name])).newest[0];
  }

  async list(): Promise<readonly PortalUser[]> {
    return (await this.#read(undefined)).newest;
  }

  /** Writes an account to the journal. `publish` then copies it to the store. */
  async keep(account: PortalUser): Promise<void> {
    const known = this.#own.get(account.name);
    if (known !== undefined && isDeepStrictEqual(providerPart(known), providerPart(account))) return;
    await this.#write({ ...account, version: Math.max(account.version ?? 0, known?.version ?? 0) + 1 });
  }

  /** @throws {@link WizardError} `busy` */
  async publish(name: string): Promise<void> {
    for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
      const { newest, records, revisions } = await this.#read([name]);
      if (newest[0] === undefined || (await this.#store(newest[0], records.get(name), revisions.get(name)))) return;
    }
    throw new WizardError('busy', `others are changing the record of ${name}`, { hint: 'try again' });
  }

  async save(account: PortalUser): Promise<void> {
    await this.keep(account);
    await this.publish(account.name);
  }

  /**
   * Synchronizes the journal with the store.
   * @throws {@link ClusterError}
   */
  maintain(): Promise<void> {
    const { access } = this.#context;
    return access.exclusively(async () => {
      const { newest, records, revisions, own } = await this.#read(undefined);
      const accounts = byName(newest.filter((each) => !isFromAccessRequest(each)));
      await mapConcurrent([...accounts], async ([name, account]) => {
        // A renewal may have replaced the token meanwhile.
        if (this.#own.get(name) !== own.get(name)) return;
        if (account.isStale !== true && account.version !== (own.get(name)?.version ?? -1))
          await this.#write({ version: 0, ...account });
        await this.#store(account, records.get(name), revisions.get(name));
      });
      for (const name of own.keys()) {
        if (accounts.has(name)) continue;
        await this.#files?.delete(name);
        this.#own.delete(name);
      }
    });
  }

  /**
   * The journal's accounts. They are dropped when the portal gets a new key, because their tokens may have leaked with
   * the old key.
   */
  get #own(): Map<string, PortalUser> {
    const sealId = recordKeyId(this.#context.files.seal);
    if (this.#kept.sealId !== sealId) this.#kept = { sealId, accounts: new Map() };
    return this.#kept.accounts;
  }

  async #write(account: PortalUser): Promise<void> {
    this.#own.set(account.name, account);
    await this.#files?.write(this.#context.files.seal, account);
  }

  async #read(names: readonly string[] | undefined) {
    const { history, register } = this.#context;
    const { records, revisions } = await readPortalRecords((await this.#context.connection()).store, names);
    const removals = byName((await register.revocations()).users);
    const log = summarizeHistory(history.events);
    const own = names === undefined ? new Map(this.#own) : this.#own;
    const newest = (names ?? [...new Set([...records.keys(), ...own.keys()])]).flatMap(
      (name) => newestAccount({ log, removals }, records.get(name), own.get(name)) ?? [],
    );
    return { newest, records, revisions, own };
  }

  /**
   * Writes an account to the store. It keeps the record's roles, which only `syncAccess` changes.
   * @returns false if the record was changed meanwhile
   */
  async #store(account: PortalUser, stored: PortalUser | undefined, revision: number | undefined): Promise<boolean> {
    if (stored !== undefined && isDeepStrictEqual(providerPart(stored), providerPart(account))) return true;
    const roles = stored !== undefined && accountKey(stored) === accountKey(account) ? stored.roles : [];
    const { store } = await this.#context.connection();
    const expected = revision ?? (await unreadableRecordRevision(store, account.name));
    return (await replacePortalRecord(store, account.name, { ...account, roles }, expected)) !== undefined;
  }
}
