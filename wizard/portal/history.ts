import {
  type AccessHistory,
  eventsMissingFrom,
  mergeHistories,
  type NewAccessEvent,
  stampEvents,
} from '../access/history/events.ts';
import type { HistoryFile } from '../access/history/file.ts';
import { activeGrants, type RoleGrant } from '../access/history/grants.ts';
import { exchangeEvents, storeEvents } from '../access/records/history.ts';
import type { EncryptedStore } from '../access/records/sealed.ts';

/** The running portal's copy of the access history. */
export class PortalHistory {
  readonly #file: HistoryFile | undefined;
  readonly #store: () => Promise<EncryptedStore>;
  #events: AccessHistory = [];
  #open: readonly RoleGrant[] = [];

  /** @param file - undefined if the portal has no writable folder */
  constructor(file: HistoryFile | undefined, store: () => Promise<EncryptedStore>) {
    this.#file = file;
    this.#store = store;
  }

  /** @throws {@link WizardError} `files-refused` if the file is damaged */
  async load(): Promise<void> {
    this.#add((await this.#file?.read()) ?? []);
  }

  get events(): AccessHistory {
    return this.#events;
  }

  get openGrants(): readonly RoleGrant[] {
    return this.#open;
  }

  async merge(events: AccessHistory): Promise<void> {
    if (eventsMissingFrom(this.#events, events).length === 0) return;
    await this.#file?.merge(events);
    this.#add(events);
  }

  async record(events: readonly NewAccessEvent[], at: Date): Promise<AccessHistory> {
    const stamped = eventsMissingFrom(this.#events, stampEvents(this.#events, events, at));
    await this.merge(stamped);
    await storeEvents(await this.#store(), stamped);
    return this.#events;
  }

  /**
   * Exchanges events with the store.
   * @throws {@link ClusterError}
   */
  async synchronize(): Promise<AccessHistory> {
    await this.merge(await exchangeEvents(await this.#store(), this.#events));
    return this.#events;
  }

  #add(events: AccessHistory): void {
    this.#events = mergeHistories(this.#events, events);
    this.#open = activeGrants(this.#events);
  }
}
