import * as z from 'zod';
import { type EtcdClient, keysWithPrefix } from '#cluster';
import { type SealedClient, timeout } from './sealed.js';

// Who signed in with the company's account, in keys of the store. Their names are the keys; the rest is sealed. The portal manages the
// roles of these users, as their groups say; those of all others follow from the plan.

const folder = '/quorate/portal/people/';

const personShape = z.object({
  name: z.string(),
  /** The provider and its id of the account, which stays when its owner is renamed. */
  issuer: z.string(),
  subject: z.string(),
  /** Those that the groups gave the last time. */
  roles: z.array(z.string()),
  at: z.string(),
  /** With which the portal asks the provider again, at each renewal. */
  refreshToken: z.string().optional(),
});

export type Person = z.infer<typeof personShape>;

export const findPerson = async (store: SealedClient, name: string): Promise<Person | undefined> =>
  (await store.get(`${folder}${name}`, personShape))?.value;

export const allPeople = async (store: SealedClient): Promise<readonly Person[]> =>
  (await store.list(folder, personShape)).map(({ value }) => value);

/** The names alone, which any client with the role root can read. */
export async function peopleNames(client: Pick<EtcdClient, 'range'>, signal?: AbortSignal): Promise<readonly string[]> {
  const options = signal === undefined ? timeout : { ...timeout, signal };
  const { kvs } = await client.range({ ...keysWithPrefix(folder), keysOnly: true }, options);
  return kvs.map(({ key }) => Buffer.from(key).toString().slice(folder.length));
}

export const recordPerson = (store: SealedClient, person: Person): Promise<void> =>
  store.put(`${folder}${person.name}`, person);

/** @returns whether there was such a person */
export const forgetPerson = async (client: Pick<EtcdClient, 'delete'>, name: string): Promise<boolean> =>
  (await client.delete(`${folder}${name}`, timeout)).deleted > 0;

/** Leaves users to the plan that declares them now: their groups give them nothing any more. */
export async function leaveToPlan(
  client: Pick<EtcdClient, 'range' | 'delete'>,
  users: readonly { readonly name: string }[],
): Promise<void> {
  const people = new Set(await peopleNames(client));
  for (const { name } of users) if (people.has(name)) await forgetPerson(client, name);
}
