import * as z from 'zod';
import { portalUsersPrefix } from '../../access/signed-in.js';
import type { SignInSettings } from '../../plan/plan.js';
import { type EncryptedStore, storeCallOptions } from './sealed.js';

// The users whom the portal manages, in keys of the store: those of single sign-on, and those whose request was
// approved. Their names are the keys; the rest is encrypted. The roles of all other users follow from the plan.

const personSchema = z.object({
  name: z.string(),
  /** The provider and its id of the account, which stays when its owner is renamed. */
  issuer: z.string(),
  subject: z.string(),
  /** The roles that the user's groups granted at the last check. */
  roles: z.array(z.string()),
  /** What the provider reported the last time. Missing in records of earlier releases. */
  groups: z.array(z.string()).optional(),
  /** Where the provider reported them. */
  groupsFrom: z.string().optional(),
  /** The time of the last sign-in. */
  at: z.string(),
  /** Used to recheck the user with the provider at each renewal. */
  refreshToken: z.string().optional(),
});

export type PortalUser = z.infer<typeof personSchema>;

/** The issuer of users whose request was approved. Their subject is the id of the approval. */
export const requestIssuer = 'request';

export const isFromAccessRequest = ({ issuer }: PortalUser): boolean => issuer === requestIssuer;

/** A slash at the end of an issuer's URL is a common difference between two spellings of one provider. */
export const isSameIssuer = (a: string, b: string): boolean => a.replace(/\/$/, '') === b.replace(/\/$/, '');

/** Identifies an account across providers. */
export const accountKey = ({ issuer, subject }: Pick<PortalUser, 'issuer' | 'subject'>): string =>
  `${issuer} ${subject}`;

/** The roles that groups give a user. */
export function rolesOfGroups(
  name: string,
  groups: readonly string[],
  { roles, blocked }: Pick<SignInSettings, 'roles' | 'blocked'>,
): string[] {
  if (blocked?.includes(name)) return [];
  const given = new Map(Object.entries(roles));
  return [...new Set(groups.flatMap((group) => given.get(group) ?? []))].sort();
}

export const findPortalUser = async (store: EncryptedStore, name: string): Promise<PortalUser | undefined> =>
  (await store.get(`${portalUsersPrefix}${name}`, personSchema))?.value;

export const listPortalUsers = async (store: EncryptedStore): Promise<readonly PortalUser[]> =>
  (await store.list(portalUsersPrefix, personSchema)).map(({ value }) => value);

export const savePortalUser = (store: EncryptedStore, person: PortalUser): Promise<void> =>
  store.put(`${portalUsersPrefix}${person.name}`, person);

/** Records other roles, unless the portal changes the record at the same time: its refresh token must not be overwritten. */
export async function changeRoles(store: EncryptedStore, name: string, roles: readonly string[]): Promise<void> {
  const key = `${portalUsersPrefix}${name}`;
  const found = await store.get(key, personSchema);
  if (found === undefined) return;
  await store.client.txn(
    {
      compare: [{ key: Buffer.from(key), result: 'equal', against: { target: 'mod', number: found.modRevision } }],
      success: [store.putting(key, { ...found.value, roles })],
    },
    storeCallOptions,
  );
}
