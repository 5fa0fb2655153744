// An adopted cluster has members that Quorate did not set up, and clients and permissions that the plan does not know.

import { join } from 'node:path';
import * as z from 'zod';
import { readTextIfPresent } from '#pki';
import { planFile } from './layout.js';
import { StateSection } from './state.js';

/**
 * The first line of a plan written by `quorate adopt`. For local members, earlier versions recorded adoption only here.
 */
export const adoptedHeader = '# Written by quorate adopt';

const clientSchema = z.object({ name: z.string(), file: z.string() });

/** The common name of a client certificate, and where the certificate was found. */
export type KnownClient = z.infer<typeof clientSchema>;

const clients = new StateSection('adoptedClients', z.array(clientSchema));
const members = new StateSection('adoptedMembers', z.array(z.string()));

/** The users that the store had at the adoption, and which of them were removed since. */
const users = new StateSection('adoptedUsers', z.array(z.object({ name: z.string(), isRemoved: z.boolean() })));

/** Their certificates may be anywhere. @param names undefined once the adopted CA is no longer trusted */
export const recordAdoptedUsers = (dir: string, names: readonly string[] | undefined): Promise<void> =>
  users.write(
    dir,
    names?.map((name) => ({ name, isRemoved: false })),
  );

export const recordRemovalOfAdoptedUsers = (dir: string, names: readonly string[]): Promise<void> =>
  users.update(dir, (all) => all?.map((user) => (names.includes(user.name) ? { ...user, isRemoved: true } : user)));

export const removedAdoptedUsers = async (dir: string): Promise<readonly string[]> =>
  ((await users.read(dir)) ?? []).flatMap(({ name, isRemoved }) => (isRemoved ? name : []));

export const recordClients = (dir: string, found: readonly KnownClient[]): Promise<void> =>
  clients.write(dir, [...found]);

export const recordedClients = async (dir: string): Promise<readonly KnownClient[]> => (await clients.read(dir)) ?? [];

/** @param names undefined once the adopted cluster is gone */
export const recordAdoptedMembers = (dir: string, names: readonly string[] | undefined): Promise<void> =>
  members.write(dir, names && [...names]);

/** Call when a member was removed from the plan. */
export const forgetAdoptedMember = (dir: string, name: string): Promise<void> =>
  members.update(dir, (names) => names?.filter((each) => each !== name));

/** The members that `quorate deploy` has not taken over yet; undefined if Quorate set up the cluster. */
export async function adoptedMembers(dir: string): Promise<ReadonlySet<string> | undefined> {
  const names = await members.read(dir);
  return names && new Set(names);
}

export const isAdopted = async (dir: string): Promise<boolean> =>
  (await clients.read(dir)) !== undefined ||
  (await members.read(dir)) !== undefined ||
  ((await readTextIfPresent(join(dir, planFile))) ?? '').includes(adoptedHeader);
