import {
  eventsMissingFrom,
  type History,
  mergeHistories,
  type NewEvent,
  stampEvents,
} from '../access/history/events.js';
import type { HistoryFile } from '../access/history/file.js';
import { type Grant, openGrants } from '../access/history/grants.js';
import { exchangeEvents, storeEvents } from './records/history.js';
import type { SealedClient } from './records/sealed.js';

/** The running portal's copy of the access history. */
export class PortalHistory {
  readonly #file: HistoryFile | undefined;
  readonly #store: () => Promise<SealedClient>;
  #events: History = [];
  #open: readonly Grant[] = [];

  /** @param file undefined if the portal has no writable folder */
  constructor(file: HistoryFile | undefined, store: () => Promise<SealedClient>) {
    this.#file = file;
    this.#store = store;
  }

  /** @throws WizardError `files-refused` if the file is damaged */
  async load(): Promise<void> {
    this.#add((await this.#file?.read()) ?? []);
  }

  get events(): History {
    return this.#events;
  }

  get openGrants(): readonly Grant[] {
    return this.#open;
  }

  async merge(events: History): Promise<void> {
    if (eventsMissingFrom(this.#events, events).length === 0) return;
    await this.#file?.merge(events);
    this.#add(events);
  }

  async record(events: readonly NewEvent[], at: Date): Promise<History> {
    const stamped = eventsMissingFrom(this.#events, stampEvents(this.#events, events, at));
    await this.merge(stamped);
    await storeEvents(await this.#store(), stamped);
    return this.#events;
  }

  /** Exchanges events with the store. @throws ClusterError */
  async synchronize(): Promise<History> {
    await this.merge(await exchangeEvents(await this.#store(), this.#events));
    return this.#events;
  }

  #add(events: History): void {
    this.#events = mergeHistories(this.#events, events);
    this.#open = openGrants(this.#events);
  }
}
