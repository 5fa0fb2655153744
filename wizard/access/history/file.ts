import { join } from 'node:path';
import pLimit from 'p-limit';
import { pathExists, privateMode, readText, replaceFile } from '#pki';
import { historyFile } from '../../dir/layout.js';
import { withStateLock } from '../../dir/lock.js';
import { WizardError } from '../../errors/errors.js';
import { memoizeRecent } from '../../util/cached.js';
import { parseJson } from '../../util/input.js';
import {
  type AccessHistory,
  eventSchema,
  eventsMissingFrom,
  mergeHistories,
  type NewAccessEvent,
  stampEvents,
} from './events.js';

/** The size limit of the history file. It is enough for more than 200,000 events. */
const maxBytes = 64 * 1024 * 1024;

const parseHistory = memoizeRecent((text: string, path: string): AccessHistory => {
  const events = text.split('\n').flatMap((line, index) => {
    if (line.trim() === '') return [];
    const event = parseJson(eventSchema, line);
    if (event !== undefined) return [event];
    const hint =
      'restore the file from a backup, or delete that line; events that the portal or the store still holds are recovered automatically';
    throw new WizardError('files-refused', `${path} is damaged in line ${index + 1}`, { path, hint });
  });
  return mergeHistories(events);
});

/**
 * A copy of the access history in a file, with one line of JSON for each event. The methods throw a {@link WizardError}
 * `files-refused` if the file is damaged.
 */
export class HistoryFile {
  readonly #path: string;
  readonly #exclusively: (update: () => Promise<void>) => Promise<void>;

  /**
   * Opens the history in `folder`.
   * @param exclusively - Runs an update under a write lock. The default only serialises the updates of this object.
   */
  constructor(folder: string, exclusively: (update: () => Promise<void>) => Promise<void> = pLimit(1)) {
    this.#path = join(folder, historyFile);
    this.#exclusively = exclusively;
  }

  exists(): Promise<boolean> {
    return pathExists(this.#path);
  }

  async read(): Promise<AccessHistory> {
    return (await this.exists()) ? parseHistory(await readText(this.#path, { maxBytes }), this.#path) : [];
  }

  /**
   * Adds the events that the file lacks.
   * @returns The whole history, once it is on disk.
   */
  async merge(events: AccessHistory): Promise<AccessHistory> {
    const before = await this.read();
    if (eventsMissingFrom(before, events).length === 0) return before;
    await this.#write(events);
    return this.read();
  }

  async record(events: readonly NewAccessEvent[], now: Date): Promise<AccessHistory> {
    return this.merge(stampEvents(await this.read(), events, now));
  }

  async create(): Promise<void> {
    if (!(await this.exists())) await this.#write([]);
  }

  #write(events: AccessHistory): Promise<void> {
    return this.#exclusively(async () => {
      const lines = mergeHistories(await this.read(), events).map((event) => `${JSON.stringify(event)}\n`);
      await replaceFile(this.#path, lines.join(''), privateMode);
    });
  }
}

export const openHistoryFile = (dir: string): HistoryFile =>
  new HistoryFile(dir, (update) => withStateLock(dir, update));
