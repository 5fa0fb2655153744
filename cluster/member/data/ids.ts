import { join } from 'node:path';
import type { Disk, DiskFile } from '../../disk.ts';
import { unreadableFileError } from '../../log/failures.ts';
import { formatHexId, type MemberId, memberId, parseHexId } from '../../numbers.ts';

const fileName = 'data-ids.json';
const preparingName = 'data-ids.json.new';
const maxBytes = 4 << 20;

export type DataIdMap = ReadonlyMap<MemberId, string>;

interface Content {
  readonly confirmed: boolean;
  readonly members: DataIdMap;
}

export const newDataId = (random: () => number): string =>
  [0, 0]
    .map(() =>
      Math.floor(random() * 2 ** 48)
        .toString(16)
        .padStart(12, '0'),
    )
    .join('');

/**
 * The data id with which each member started, as far as this member knows. The ids are stored in a file next to the
 * log. A member that returns with another id has lost data that it had acknowledged.
 */
export class DataIdStore {
  readonly #disk: Disk;
  readonly #folder: string;
  #content: Content;
  #lastWrite: Promise<void> = Promise.resolve();
  /** Whether the last write failed; it is repeated with the next change. */
  #hasFailed = false;

  static async open(disk: Disk, folder: string): Promise<DataIdStore> {
    return new DataIdStore(disk, folder, await read(disk, folder));
  }

  private constructor(disk: Disk, folder: string, content: Content) {
    this.#disk = disk;
    this.#folder = folder;
    this.#content = content;
  }

  /** Whether the other members have accepted this member's data. Data of early versions never needed that. */
  get isConfirmed(): boolean {
    return this.#content.confirmed;
  }

  /** Returns a new Map after every change, so callers can compare by identity. */
  get members(): DataIdMap {
    return this.#content.members;
  }

  /** Adds the ids of unknown members, and keeps the ids of known members. Resolves once that is durable. */
  add(ids: DataIdMap): Promise<void> {
    return this.#set([...ids, ...this.members], this.isConfirmed);
  }

  /** Adds ids, and replaces those of known members. Resolves once that is durable. */
  replace(ids: DataIdMap): Promise<void> {
    return this.#set([...this.members, ...ids], this.isConfirmed);
  }

  /** Like `replace`, and also records that the other members have accepted this member's data. */
  confirm(ids: DataIdMap = new Map()): Promise<void> {
    return this.#set([...this.members, ...ids], true);
  }

  #set(entries: Iterable<readonly [MemberId, string]>, confirmed: boolean): Promise<void> {
    const before = this.#content;
    const members = new Map(entries);
    const isSame =
      members.size === before.members.size && [...members].every(([id, data]) => before.members.get(id) === data);
    if (!isSame || confirmed !== before.confirmed || this.#hasFailed) {
      this.#hasFailed = false;
      this.#content = { confirmed, members: isSame ? before.members : members };
      const write = () => replaceFile(this.#disk, this.#folder, encode(this.#content));
      this.#lastWrite = this.#lastWrite.catch(() => {}).then(write);
      this.#lastWrite.catch(() => {
        this.#hasFailed = true;
      });
    }
    return this.#lastWrite;
  }
}

const encode = ({ confirmed, members }: Content): Uint8Array =>
  Buffer.from(`${JSON.stringify({ confirmed, members: dataIdsToJson(members) })}\n`);

export const dataIdsToJson = (ids: DataIdMap): Readonly<Record<string, string>> =>
  Object.fromEntries([...ids].map(([id, data]) => [formatHexId(id), data]));

/** Parses what `dataIdsToJson` returns. Invalid ids are ignored. */
export const dataIdsFromJson = (json: unknown): DataIdMap =>
  new Map(
    Object.entries(typeof json === 'object' && json !== null ? json : {}).flatMap(([text, data]) => {
      const id = parseHexId(text);
      return id !== undefined && typeof data === 'string' ? [[memberId(id), data] as const] : [];
    }),
  );

async function read(disk: Disk, folder: string): Promise<Content> {
  if (!(await disk.list(folder)).includes(fileName)) return { confirmed: false, members: new Map() };
  const path = join(folder, fileName);
  let file: DiskFile | undefined;
  try {
    file = await disk.open(path, { create: false });
    return decode(file.readSync(0, maxBytes));
  } catch (cause) {
    throw unreadableFileError(path, cause);
  } finally {
    await file?.close();
  }
}

function decode(bytes: Uint8Array): Content {
  const { confirmed, members } = JSON.parse(Buffer.from(bytes).toString()) as Record<string, unknown>;
  const ids = dataIdsFromJson(members);
  const isValid = typeof members === 'object' && members !== null && ids.size === Object.keys(members).length;
  if (typeof confirmed !== 'boolean' || !isValid) throw new TypeError('a field is missing or invalid');
  return { confirmed, members: ids };
}

async function replaceFile(disk: Disk, folder: string, bytes: Uint8Array): Promise<void> {
  const preparing = join(folder, preparingName);
  if ((await disk.list(folder)).includes(preparingName)) await disk.remove(preparing);
  const file = await disk.open(preparing, { create: true });
  try {
    await file.write(bytes, 0);
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(preparing, join(folder, fileName));
  await disk.syncFolder(folder);
}
