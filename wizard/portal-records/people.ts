import * as z from 'zod';
import { peoplePrefix } from '../access/signed-in.js';
import type { SealedClient } from './sealed.js';

// Who signed in with the company's account, in keys of the store. Their names are the keys; the rest is sealed. The portal manages the
// roles of these users, as their groups say; those of all others follow from the plan.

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
  (await store.get(`${peoplePrefix}${name}`, personShape))?.value;

export const allPeople = async (store: SealedClient): Promise<readonly Person[]> =>
  (await store.list(peoplePrefix, personShape)).map(({ value }) => value);

export const recordPerson = (store: SealedClient, person: Person): Promise<void> =>
  store.put(`${peoplePrefix}${person.name}`, person);
