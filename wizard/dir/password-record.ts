// The hashes of the passwords that Quorate has set. A snapshot may have earlier ones, and a lost cluster can't be asked.

import * as z from 'zod';
import type { DirState } from './dir-state.ts';
import { hashPassword } from './passwords.ts';
import { StateSection } from './state.ts';

const entrySchema = z.object({
  name: z.string(),
  /** In bcrypt's format. Empty if the password was removed. */
  hash: z.string(),
  at: z.string(),
  /** The store's revision at the change. A snapshot with a higher one has this password, or a later one. */
  revision: z.int(),
});

export type RecordedPassword = z.infer<typeof entrySchema>;

/** The revision of a password that is in its kit, but could not be set in the store. No snapshot has it. */
export const unsetRevision = Number.MAX_SAFE_INTEGER;

const section = new StateSection('passwordHashes', z.array(entrySchema));

export const readRecordedPasswords = async (dirState: DirState): Promise<readonly RecordedPassword[]> =>
  (await section.read(dirState)) ?? [];

/** @param password - Undefined if it was removed. Removing it again is not recorded. */
export async function recordPassword(
  dirState: DirState,
  name: string,
  password: string | undefined,
  revision: number,
): Promise<void> {
  const hash = password === undefined ? '' : await hashPassword(password);
  const entry = { name, hash, at: new Date().toISOString(), revision };
  await section.update(dirState, (entries = []) =>
    entries.some((each) => each.name === name && each.hash === hash)
      ? entries
      : [...entries.filter((each) => each.name !== name), entry],
  );
}
