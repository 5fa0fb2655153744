import * as z from 'zod';
import type { DirState } from '../../dir/dir-state.ts';
import { StateSection } from '../../dir/state.ts';
import { type Plan, usersOf } from '../../plan/plan.ts';
import { listPortalUserNames, listPortalUsers, savePortalUser } from './people.ts';
import { EncryptedStore, recordKeyId } from './sealed.ts';

// Carries records over when the key of the portal's CA is replaced, after which the portal can't decrypt its earlier
// records. Invitations and certificates are dropped on purpose, because a leaked key could have forged them. Users'
// accounts are kept, because those users could otherwise not sign in again.

const section = new StateSection('portalKeys', z.array(z.base64()));

/**
 * Saves the current record encryption key in DIR.
 * @returns The earlier keys. They are kept because a snapshot that needs them may be restored at any time.
 */
export async function rememberRecordKey(dirState: DirState, seal: Uint8Array): Promise<readonly Uint8Array[]> {
  const known = (await section.read(dirState)) ?? [];
  const present = Buffer.from(seal).toString('base64');
  if (!known.includes(present)) await section.update(dirState, (saved = []) => [...new Set([...saved, present])]);
  return known.filter((each) => each !== present).map((each) => Buffer.from(each, 'base64'));
}

/** Re-encrypts the portal's user records from earlier keys to the current key, and drops their refresh tokens. */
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

// A key that is replaced only to change its type has not leaked, so all of its records are kept. This section of DIR's
// state file tracks such a move.

const moveSection = new StateSection('portalKeyMove', z.object({ from: z.base64(), toId: z.string() }));

export const rememberRecordKeyMove = (dirState: DirState, from: Uint8Array, to: Uint8Array): Promise<void> =>
  moveSection.write(dirState, { from: Buffer.from(from).toString('base64'), toId: recordKeyId(to) });

/**
 * Ends the move to a new key type. Call this once the portal no longer writes with the earlier key. Records encrypted
 * with that key are not trusted afterwards.
 */
export const forgetRecordKeyMove = (dirState: DirState): Promise<void> => moveSection.write(dirState, undefined);

/**
 * Re-encrypts all of the portal's records after its key was replaced by one of another type. Call this before
 * `reencryptPortalUsers`, which would drop the refresh tokens.
 */
export async function reencryptMovedRecords(store: EncryptedStore, dirState: DirState): Promise<void> {
  const move = await moveSection.read(dirState);
  if (move?.toId === store.sealId) await store.reencrypt('/quorate/portal/', Buffer.from(move.from, 'base64'));
}
