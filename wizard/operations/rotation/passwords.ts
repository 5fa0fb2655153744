// The passwords that `--new-keys` replaces. The store has one password per user, so a client is locked out from the
// moment that its password changes. That is left to `--finish`, since the leaked root key works until then anyway.

import { hash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { privateMode, readTextIfPresent, replaceFile } from '#pki';
import { findPasswordDifferences, updatePasswords } from '../../access/passwords.ts';
import { kitFiles, pkiFolder } from '../../dir/layout.ts';
import { generatePassword, readPassword } from '../../dir/passwords.ts';
import { listCaFolders } from '../../dir/rotation-stage.ts';
import { withRootClient } from '../../members/client/client.ts';
import type { Workspace } from '../../members/workspace.ts';
import { type Plan, type User, usersOf } from '../../plan/plan.ts';
import { mapConcurrent } from '../../util/concurrent.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';

/** In the folder of the leaked CA, so that it moves with the stages of the rotation. */
const recordFile = 'leaked-passwords.json';
const recordSchema = z.array(z.object({ name: z.string(), digest: z.string() }));
type PasswordDigests = z.infer<typeof recordSchema>;

async function digestKitPasswords(plan: Plan, dir: string): Promise<PasswordDigests> {
  const users = usersOf(plan).filter(({ password }) => password);
  const entries = await mapConcurrent(users, async ({ name }) => {
    const password = await readPassword(join(dir, kitFiles(name).password));
    return password === undefined ? [] : [{ name, digest: hash('sha256', password) }];
  });
  return entries.flat();
}

/** Records the passwords in the client kits as leaked. Call it while the leaked CA is still the signing CA. */
export async function recordLeakedPasswords({ plan, dir }: Workspace): Promise<void> {
  const text = `${JSON.stringify(await digestKitPasswords(plan, dir))}\n`;
  await replaceFile(join(dir, pkiFolder, recordFile), text, privateMode);
}

/**
 * Undefined if no rotation replaces keys, or if Quorate 0.10.0 or earlier began it. Those releases gave the kits new
 * passwords in the first stage.
 */
export async function readLeakedPasswords(dir: string): Promise<PasswordDigests | undefined> {
  for (const folder of await listCaFolders(dir)) {
    const path = join(dir, folder, recordFile);
    const text = await readTextIfPresent(path);
    if (text === undefined) continue;
    try {
      return recordSchema.parse(JSON.parse(text));
    } catch (cause) {
      const hint = `replace each user's password with ${command('user passwd NAME')}, then delete the file`;
      throw new WizardError('rotation', `${path} is damaged: it lists the leaked passwords`, { cause, hint });
    }
  }
  return undefined;
}

/** Deletes the record from the folder of a retired CA. */
export const forgetLeakedPasswords = (dir: string, folder: string): Promise<void> =>
  rm(join(dir, folder, recordFile), { force: true });

/** The users whose kit still has its leaked password. One that was set since the first stage is kept. */
export async function usersWithLeakedPassword(plan: Plan, dir: string): Promise<readonly User[]> {
  const leaked = new Map((await readLeakedPasswords(dir))?.map(({ name, digest }) => [name, digest]));
  if (leaked.size === 0) return [];
  const present = await digestKitPasswords(plan, dir);
  const names = new Set(present.filter(({ name, digest }) => leaked.get(name) === digest).map(({ name }) => name));
  return usersOf(plan).filter(({ name }) => names.has(name));
}

/** Writes new passwords to the client kits that have a leaked one. */
export async function replaceLeakedPasswordFiles({ plan, dir }: Workspace): Promise<void> {
  for (const { name } of await usersWithLeakedPassword(plan, dir))
    await replaceFile(join(dir, kitFiles(name).password), `${generatePassword()}\n`, privateMode);
}

/** Sets the passwords in the store to those in the client kits, and reports each change. */
export async function setPasswords({ plan, dir, dirState, signal, report }: Workspace): Promise<void> {
  const lines = await withRootClient(plan, dirState, async ({ auth }) =>
    updatePasswords(auth, await findPasswordDifferences(auth, usersOf(plan), dir, signal), dirState, signal),
  );
  for (const line of lines) report.say(line);
}
