import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ensureFolder, listFolder, privateMode, replaceFile } from '#pki';
import { portalFolder } from '../../dir/layout.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { command } from '../../util/errors/hints.ts';
import { HistoryFile } from '../history/file.ts';
import { AccountFiles } from './account-files.ts';
import { certificateSchema, type IssuedCertificate } from './invitations.ts';
import { readJsonFile } from './json-file.ts';
import { mergeRevocations, noRevocations, type Revocations, revocationsSchema } from './revocations.ts';

/** Returns the journal's folder. It is beside the portal's folder rather than inside, because that may be replaced. */
export const journalFolderFor = (folder: string): string => `${resolve(folder)}-state`;

/** Returns the journal's folder for a portal that runs directly from DIR. */
export const journalFolderIn = (dir: string): string => journalFolderFor(join(dir, portalFolder()));

const remedy = (): string =>
  `restore it from a backup; or delete it, and run ${command('device list')} while portal and cluster run`;

/**
 * The portal's journal: its issued certificates, revocations, history and accounts. It is kept on the portal's own
 * disk, so that a restore of the store does not roll it back.
 */
export class Journal {
  readonly history: HistoryFile;
  readonly accounts: AccountFiles;
  readonly #issued: string;
  readonly #revocations: string;
  #writing: Promise<unknown> = Promise.resolve();

  constructor(folder: string) {
    this.history = new HistoryFile(folder);
    this.accounts = new AccountFiles(folder);
    this.#issued = join(folder, 'issued');
    this.#revocations = join(folder, 'revocations.json');
  }

  /**
   * Creates the journal's folder if it is missing.
   * @throws {@link PkiError} if the folder can't be created.
   */
  async create(): Promise<void> {
    await ensureFolder(this.#issued);
  }

  async record(issued: IssuedCertificate): Promise<void> {
    await this.create();
    await replaceFile(this.#pathOf(issued.serial), JSON.stringify(issued), privateMode);
  }

  find(serial: string): Promise<IssuedCertificate | undefined> {
    return readJsonFile(this.#pathOf(serial), certificateSchema, remedy());
  }

  async certificates(): Promise<readonly IssuedCertificate[]> {
    const serials = (await listFolder(this.#issued)).flatMap((file) => /^([\da-f]+)\.json$/.exec(file)?.[1] ?? []);
    return (await mapConcurrent(serials, (serial) => this.find(serial))).filter((each) => each !== undefined);
  }

  async forget(serial: string): Promise<void> {
    await rm(this.#pathOf(serial), { force: true });
  }

  async revocations(): Promise<Revocations> {
    return (await readJsonFile(this.#revocations, revocationsSchema, remedy())) ?? noRevocations;
  }

  /**
   * Adds revocations to the journal.
   * @returns All revocations, once they are on disk.
   */
  revoke(added: Revocations, now: Date): Promise<Revocations> {
    const written = this.#writing.then(async () => {
      const known = await this.revocations();
      const merged = mergeRevocations([known, added], now);
      if (isDeepStrictEqual(known, merged)) return known;
      await this.create();
      await replaceFile(this.#revocations, JSON.stringify(merged), privateMode);
      return merged;
    });
    this.#writing = written.catch(() => {});
    return written;
  }

  #pathOf(serial: string): string {
    return join(this.#issued, `${serial}.json`);
  }
}
