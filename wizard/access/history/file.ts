import { join } from 'node:path';
import pLimit from 'p-limit';
import { decodeText, pathExists, privateMode, readWholeFile, replaceFile } from '#pki';
import { historyFile } from '../../dir/layout.ts';
import { withStateLock } from '../../dir/lock.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { parseJson } from '../../util/input.ts';
import {
  type AccessHistory,
  eventSchema,
  eventsMissingFrom,
  mergeHistories,
  type NewAccessEvent,
  stampEvents,
} from './events.ts';

/** The size limit of the history file. It is enough for more than 200,000 events. */
const maxBytes = 64 * 1024 * 1024;

function parseEvents(text: string, path: string): AccessHistory {
  return text.split('\n').flatMap((line, index) => {
    if (line.trim() === '') return [];
    const event = parseJson(eventSchema, line);
    if (event !== undefined) return [event];
    const hint =
      'restore the file from a backup, or delete that line; events that the portal or the store still holds are recovered automatically';
    throw new WizardError('files-refused', `${path} is damaged in line ${index + 1}`, { path, hint });
  });
}

interface Content {
  readonly bytes: Buffer;
  readonly text: string;
  readonly history: AccessHistory;
}

const noContent: Content = { bytes: Buffer.alloc(0), text: '', history: [] };

/**
 * The contents that were last read or written, so that a command parses each event once. An entry is used only if a
 * file has exactly its bytes. There are two, because a command may read both DIR's history and the portal's.
 */
let recent: readonly Content[] = [];

function remember(content: Content): Content {
  recent = [content, ...recent.filter((each) => each !== content)].slice(0, 2);
  return content;
}

function parseContent(bytes: Buffer, path: string): Content {
  const text = decodeText(bytes, path);
  return { bytes, text, history: mergeHistories(parseEvents(text, path)) };
}

function appendEvents(before: Content, events: AccessHistory, path: string): Content {
  const added = mergeHistories(eventsMissingFrom(before.history, events));
  const lines = added.map((event) => `${JSON.stringify(event)}\n`).join('');
  const text = before.text === '' || before.text.endsWith('\n') ? before.text + lines : `${before.text}\n${lines}`;
  return { bytes: Buffer.from(text), text, history: mergeHistories(before.history, parseEvents(lines, path)) };
}

/**
 * A copy of the access history in a file, with one line of JSON for each event, in the order in which they were added.
 * The methods throw a {@link WizardError} `files-refused` if the file is damaged.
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
    return (await this.#readContent()).history;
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

  async #readContent(): Promise<Content> {
    if (!(await this.exists())) return noContent;
    const bytes = await readWholeFile(this.#path, maxBytes);
    return remember(recent.find((each) => each.bytes.equals(bytes)) ?? parseContent(bytes, this.#path));
  }

  /** The file is replaced although it only grows, because an append that is interrupted would leave half a line. */
  #write(events: AccessHistory): Promise<void> {
    return this.#exclusively(async () => {
      const before = await this.#readContent();
      const after = appendEvents(before, events, this.#path);
      await replaceFile(this.#path, after.bytes, privateMode);
      recent = recent.filter((each) => each !== before);
      remember(after);
    });
  }
}

export const openHistoryFile = (dir: string): HistoryFile =>
  new HistoryFile(dir, (update) => withStateLock(dir, update));
