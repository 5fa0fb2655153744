import { hash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { ensureFolder, listFolder, privateMode, replaceFile } from '#pki';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { readJsonFile } from './json-file.ts';
import { type PortalUser, portalUserSchema } from './people.ts';
import { decryptValue, encryptValue, recordKeyId } from './sealed.ts';

const fileSchema = z.object({ sealId: z.string(), account: z.base64() });
const context = 'account in the journal';
const remedy = 'delete it: the portal then uses the record in the store, and at worst this user has to sign in again';

/**
 * The single sign-on accounts in the portal's journal, one file for each. The files are encrypted, because they contain
 * refresh tokens.
 */
export class AccountFiles {
  readonly #folder: string;

  constructor(journalFolder: string) {
    this.#folder = join(journalFolder, 'accounts');
  }

  /**
   * Reads all accounts, except those that were encrypted with an earlier key of the portal.
   * @throws {@link WizardError} `files-refused` if a file is damaged.
   */
  async read(seal: Uint8Array): Promise<readonly PortalUser[]> {
    const files = (await listFolder(this.#folder)).filter((file) => /^[\da-f]+\.json$/.test(file));
    const accounts = await mapConcurrent(files, async (file) => {
      const path = join(this.#folder, file);
      const saved = await readJsonFile(path, fileSchema, remedy);
      if (saved?.sealId !== recordKeyId(seal)) return [];
      const { data } = portalUserSchema.safeParse(decryptValue(seal, context, Buffer.from(saved.account, 'base64')));
      if (data === undefined) throw new WizardError('files-refused', `${path} is damaged`, { path, hint: remedy });
      return [data];
    });
    return accounts.flat();
  }

  async write(seal: Uint8Array, account: PortalUser): Promise<void> {
    const saved = { sealId: recordKeyId(seal), account: encryptValue(seal, context, account).toString('base64') };
    await ensureFolder(this.#folder);
    await replaceFile(this.#pathOf(account.name), JSON.stringify(saved), privateMode);
  }

  async delete(name: string): Promise<void> {
    await rm(this.#pathOf(name), { force: true });
  }

  #pathOf(name: string): string {
    return join(this.#folder, `${hash('sha256', name).slice(0, 32)}.json`);
  }
}
