import * as z from 'zod';
import { deleteOperation, type EtcdClient, keysWithPrefix } from '#cluster';
import type { SignInSettings } from '../../plan/plan.js';
import { mapConcurrent } from '../../util/concurrent.js';
import type { Claim } from '../history/log.js';
import { type EncryptedStore, storeCallOptions } from './sealed.js';

// The users whom the portal manages, in keys of the store: those of single sign-on, and those whose request was
// approved. Their names are the keys; the rest is encrypted. The roles of all other users follow from the plan.

const prefix = '/quorate/portal/people/';

export const portalUserSchema = z.object({
  name: z.string(),
  /** The provider and its id of the account, which stays when its owner is renamed. */
  issuer: z.string(),
  subject: z.string(),
  /** The roles that were last applied to the store. */
  roles: z.array(z.string()),
  /** What the provider reported the last time. Missing in records of earlier releases. */
  groups: z.array(z.string()).optional(),
  /** Where the provider reported them. */
  groupsFrom: z.string().optional(),
  /** The time of the last sign-in. */
  at: z.string(),
  /** Used to recheck the user with the provider at each renewal. */
  refreshToken: z.string().optional(),
  /** Counts the portal's changes, so that it can tell whether the store or its journal has the newer refresh token. */
  version: z.number().optional(),
  /** Set if the record was rolled back or rebuilt, until the portal has updated it. */
  isStale: z.boolean().optional(),
  /** Set while the checks with the provider fail. `strikes` counts those that failed while other users' succeeded. */
  failing: z.object({ since: z.string(), strikes: z.number() }).optional(),
});

export type PortalUser = z.infer<typeof portalUserSchema>;

/** The issuer of users whose request was approved. Their subject is the id of the approval. */
export const requestIssuer = 'request';

export const isFromAccessRequest = ({ issuer }: PortalUser): boolean => issuer === requestIssuer;

/** A slash at the end of an issuer's URL is a common difference between two spellings of one provider. */
export const isSameIssuer = (a: string, b: string): boolean => a.replace(/\/$/, '') === b.replace(/\/$/, '');

/** Identifies an account across providers. */
export const accountKey = ({ issuer, subject }: Pick<PortalUser, 'issuer' | 'subject'>): string =>
  `${issuer} ${subject}`;

/** The record of a user of whom only the log's claim is known. */
export function newPortalUser(name: string, { owner, at }: Claim, account: string): PortalUser {
  if (owner === 'request') return { name, issuer: requestIssuer, subject: account, roles: [], at };
  const space = account.indexOf(' ');
  return { name, issuer: account.slice(0, space), subject: account.slice(space + 1), roles: [], at };
}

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
  (await store.get(prefix + name, portalUserSchema))?.value;

export const listPortalUsers = async (store: EncryptedStore): Promise<readonly PortalUser[]> =>
  (await store.list(prefix, portalUserSchema)).map(({ value }) => value);

export const savePortalUser = (store: EncryptedStore, person: PortalUser): Promise<void> =>
  store.put(prefix + person.name, person);

/** The readable records of these users, or of all. */
export async function readPortalRecords(
  store: EncryptedStore,
  names: readonly string[] | undefined,
): Promise<{ readonly records: ReadonlyMap<string, PortalUser>; readonly revisions: ReadonlyMap<string, number> }> {
  const keys = names?.map((name) => prefix + name);
  const found = await (keys === undefined
    ? store.list(prefix, portalUserSchema)
    : store.getAll(keys, portalUserSchema));
  return {
    records: new Map(found.map(({ value }) => [value.name, value])),
    revisions: new Map(found.map(({ value, modRevision }) => [value.name, modRevision])),
  };
}

/**
 * Writes or deletes a record, unless it was changed since it was read.
 * @param revision at which it was read; 0 if there was none
 * @returns its new revision; undefined if it was changed
 */
export async function replacePortalRecord(
  store: EncryptedStore,
  name: string,
  record: PortalUser | undefined,
  revision: number,
): Promise<number | undefined> {
  const key = Buffer.from(prefix + name);
  const { succeeded, header } = await store.client.txn(
    {
      compare: [{ key, result: 'equal', against: { target: 'mod', number: revision } }],
      success: [record === undefined ? deleteOperation({ key }) : store.putting(prefix + name, record)],
    },
    storeCallOptions,
  );
  return succeeded ? header.revision : undefined;
}

/** The revision at which to replace a record that can't be decrypted; 0 if there is none. */
export const unreadableRecordRevision = (store: EncryptedStore, name: string): Promise<number> =>
  store.unreadableRevision(prefix + name);

/** The names that have a record, readable or not, which any client with the role root can list. @param among by default all */
export async function listPortalUserNames(
  client: Pick<EtcdClient, 'range' | 'get'>,
  signal?: AbortSignal,
  among?: readonly string[],
): Promise<readonly string[]> {
  const options = signal === undefined ? storeCallOptions : { ...storeCallOptions, signal };
  if (among !== undefined)
    return (
      await mapConcurrent(among, async (name) => ((await client.get(prefix + name, options)) ? name : []))
    ).flat();
  const { kvs } = await client.range({ ...keysWithPrefix(prefix), keysOnly: true }, options);
  return kvs.map(({ key }) => Buffer.from(key).toString().slice(prefix.length));
}

/** @returns whether there was such a record */
export const deletePortalUserRecord = async (client: Pick<EtcdClient, 'delete'>, name: string): Promise<boolean> =>
  (await client.delete(prefix + name, storeCallOptions)).deleted > 0;
