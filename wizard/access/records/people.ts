import * as z from 'zod';
import { deleteOperation, type EtcdClient, keysWithPrefix } from '#cluster';
import type { SignInSettings } from '../../plan/plan.ts';
import type { NameClaim } from '../history/log.ts';
import { type EncryptedStore, storeCallOptions } from './sealed.ts';

// The records of the users whom the portal manages: single sign-on users, and users whose access request was approved.
// Each record is a key in the store that ends with the user's name, and its value is encrypted. The roles of all other
// users come from the plan.

export const peoplePrefix = '/quorate/portal/people/';

export const portalUserSchema = z.object({
  name: z.string(),
  /** The OIDC provider. `subject` is the account's id there, which stays the same when the user is renamed. */
  issuer: z.string(),
  subject: z.string(),
  /** The roles that were last applied to the store. */
  roles: z.array(z.string()),
  /** The groups that the provider last reported. Missing if they were never recorded. */
  groups: z.array(z.string()).optional(),
  /** Where the provider last reported the groups: `idToken` or `userInfo`. */
  groupsFrom: z.string().optional(),
  /** The time of the last sign-in. */
  at: z.string(),
  /** Used to recheck the user with the provider at each renewal. */
  refreshToken: z.string().optional(),
  /**
   * Increases with each change by the portal. It shows whether the store or the journal has the newer refresh token.
   */
  version: z.number().optional(),
  /** Set if the record was rolled back or rebuilt, until the portal has updated it. */
  isStale: z.boolean().optional(),
  /**
   * Set while checks with the provider fail. `strikes` counts the checks that failed while those of other users
   * succeeded.
   */
  failing: z.object({ since: z.string(), strikes: z.number() }).optional(),
});

export type PortalUser = z.infer<typeof portalUserSchema>;

/** The `issuer` in the record of a user who was created by an approved request. The `subject` is the approval's id. */
export const requestIssuer = 'request';

export const isFromAccessRequest = ({ issuer }: PortalUser): boolean => issuer === requestIssuer;

/** Compares two issuer URLs. A trailing slash is ignored, because one provider is often spelled with and without it. */
export const isSameIssuer = (a: string, b: string): boolean => a.replace(/\/$/, '') === b.replace(/\/$/, '');

/** Identifies an account across providers. */
export const accountKey = ({ issuer, subject }: Pick<PortalUser, 'issuer' | 'subject'>): string =>
  `${issuer} ${subject}`;

/** Builds a record without roles for a user who is known only from a claim in the access history. */
export function newPortalUser(name: string, { owner, at }: NameClaim, account: string): PortalUser {
  if (owner === 'request') return { name, issuer: requestIssuer, subject: account, roles: [], at };
  const space = account.indexOf(' ');
  return { name, issuer: account.slice(0, space), subject: account.slice(space + 1), roles: [], at };
}

/** Marks a record as rolled back: its groups may be outdated, and the portal asks the provider at its next check. */
export const asStale = ({ groups: _, ...record }: PortalUser): PortalUser => ({ ...record, isStale: true });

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
  (await store.get(peoplePrefix + name, portalUserSchema))?.value;

export const listPortalUsers = async (store: EncryptedStore): Promise<readonly PortalUser[]> =>
  (await store.list(peoplePrefix, portalUserSchema)).map(({ value }) => value);

export const savePortalUser = (store: EncryptedStore, person: PortalUser): Promise<void> =>
  store.put(peoplePrefix + person.name, person);

/** Reads the records of these users, or of all users if `names` is undefined. Skips records that can't be decrypted. */
export async function readPortalRecords(
  store: EncryptedStore,
  names: readonly string[] | undefined,
): Promise<{ readonly records: ReadonlyMap<string, PortalUser>; readonly revisions: ReadonlyMap<string, number> }> {
  const keys = names?.map((name) => peoplePrefix + name);
  const found = await (keys === undefined
    ? store.list(peoplePrefix, portalUserSchema)
    : store.getAll(keys, portalUserSchema));
  return {
    records: new Map(found.map(({ value }) => [value.name, value])),
    revisions: new Map(found.map(({ value, modRevision }) => [value.name, modRevision])),
  };
}

/**
 * Writes a user's record, or deletes it if `record` is undefined. Does nothing if it has changed since it was read.
 * @param revision - The revision at which the record was read, or 0 if there was no record.
 * @returns The new revision, or undefined if the record had changed.
 */
export async function replacePortalRecord(
  store: EncryptedStore,
  name: string,
  record: PortalUser | undefined,
  revision: number,
): Promise<number | undefined> {
  const key = Buffer.from(peoplePrefix + name);
  const { succeeded, header } = await store.client.txn(
    {
      compare: [{ key, result: 'equal', against: { target: 'mod', number: revision } }],
      success: [record === undefined ? deleteOperation({ key }) : store.putting(peoplePrefix + name, record)],
    },
    storeCallOptions,
  );
  return succeeded ? header.revision : undefined;
}

/**
 * Returns the revision of a record that can't be decrypted, which is needed to replace it. Returns 0 if there is none.
 */
export const unreadableRecordRevision = (store: EncryptedStore, name: string): Promise<number> =>
  store.unreadableRevision(peoplePrefix + name);

/**
 * Lists the users who have a portal record. This needs the role root, but not the records' encryption key.
 * @param among - Checks only these names. By default, all names are listed.
 */
export async function listPortalUserNames(
  client: Pick<EtcdClient, 'range'>,
  signal?: AbortSignal,
  among?: readonly string[],
): Promise<readonly string[]> {
  const options = signal === undefined ? storeCallOptions : { ...storeCallOptions, signal };
  if (among?.length === 0) return [];
  const keys = among?.length === 1 ? { key: Buffer.from(peoplePrefix + among[0]) } : keysWithPrefix(peoplePrefix);
  const { kvs } = await client.range({ ...keys, keysOnly: true }, options);
  const names = kvs.map(({ key }) => Buffer.from(key).toString().slice(peoplePrefix.length));
  return among === undefined ? names : [...new Set(among).intersection(new Set(names))];
}

/** Deletes a user's record, and returns whether it existed. */
export const deletePortalUserRecord = async (client: Pick<EtcdClient, 'delete'>, name: string): Promise<boolean> =>
  (await client.delete(peoplePrefix + name, storeCallOptions)).deleted > 0;
