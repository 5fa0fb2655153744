import * as z from 'zod';
import { StateSection } from '../../dir/state.js';
import { type Plan, usersOf } from '../../plan/plan.js';
import { listPortalUserNames, listPortalUsers, savePortalUser } from './people.js';
import { EncryptedStore, recordKeyId } from './sealed.js';

// When the key of the portal's CA is replaced, the portal can't read its earlier records. Invitations and certificates are meant to
// be lost, because a leaked key could have forged them. The accounts of signed-in users are kept, or they could not sign in again.

const section = new StateSection('portalKeys', z.array(z.base64()));

/**
 * Saves the current record encryption key.
 * @returns the earlier ones, which a restored snapshot may need at any time
 */
export async function rememberRecordKey(dir: string, seal: Uint8Array): Promise<readonly Uint8Array[]> {
  const known = (await section.read(dir)) ?? [];
  const present = Buffer.from(seal).toString('base64');
  if (!known.includes(present)) await section.update(dir, (saved = []) => [...new Set([...saved, present])]);
  return known.filter((each) => each !== present).map((each) => Buffer.from(each, 'base64'));
}

/** Re-encrypts the accounts of SSO users with the current key, without their refresh tokens. */
export async function reencryptPortalUsers(
  store: EncryptedStore,
  earlier: readonly Uint8Array[],
  plan: Plan,
): Promise<void> {
  if (earlier.length === 0) return;
  const unreadable = new Set(await listPortalUserNames(store.client));
  for (const { name } of [...(await listPortalUsers(store)), ...usersOf(plan)]) unreadable.delete(name);
  for (const seal of earlier.toReversed()) {
    if (unreadable.size === 0) return;
    for (const { refreshToken: _, ...person } of await listPortalUsers(new EncryptedStore(store.client, seal)))
      if (unreadable.delete(person.name)) await savePortalUser(store, person);
  }
}

// A key that is replaced for its type has not leaked, so all its records are kept.

const moveSection = new StateSection('portalKeyMove', z.object({ from: z.base64(), toId: z.string() }));

export const rememberRecordKeyMove = (dir: string, from: Uint8Array, to: Uint8Array): Promise<void> =>
  moveSection.write(dir, { from: Buffer.from(from).toString('base64'), toId: recordKeyId(to) });

/** Call it once the portal no longer writes with the earlier key, whose records are not trusted from then on. */
export const forgetRecordKeyMove = (dir: string): Promise<void> => moveSection.write(dir, undefined);

/** Must precede `reencryptPortalUsers`, which drops refresh tokens. */
export async function reencryptMovedRecords(store: EncryptedStore, dir: string): Promise<void> {
  const move = await moveSection.read(dir);
  if (move?.toId === store.sealId) await store.reencrypt('/quorate/portal/', Buffer.from(move.from, 'base64'));
}
