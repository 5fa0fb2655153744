// An adopted cluster has members that Quorate did not set up, and clients and permissions that the plan does not know.

import { join } from 'node:path';
import * as z from 'zod';
import { pathExists } from '#pki';
import { type DirState, textOf } from './dir-state.ts';
import { adoptedFolder, kitsFolder, membersFolder, pkiFolder } from './layout.ts';
import { StateSection } from './state.ts';

/** The first line of a plan written by `quorate adopt`. It marks the adoption if state.json has no record of it. */
export const adoptedHeader = '# Written by quorate adopt';

const clientSchema = z.object({
  name: z.string(),
  file: z.string(),
  /** The file with the client's private key, if it was given. */
  key: z.string().exactOptional(),
  usedForAdoption: z.boolean().exactOptional(),
});

/** The common name of a client certificate, and where the certificate was found. */
export type KnownClient = z.infer<typeof clientSchema>;

const clients = new StateSection('adoptedClients', z.array(clientSchema));
const members = new StateSection('adoptedMembers', z.array(z.string()));

const userSchema = z.object({
  name: z.string(),
  isRemoved: z.boolean(),
  /**
   * Set if etcd ignored the names in certificates when the user was removed. The user may never have had a certificate.
   */
  hadOnlyPassword: z.boolean().exactOptional(),
});

export type AdoptedUser = z.infer<typeof userSchema>;

/** The users that the store had at the adoption, and which of them were removed since. */
const users = new StateSection('adoptedUsers', z.array(userSchema));

/**
 * Records the users that the store had at the adoption. They may have certificates that Quorate has never seen.
 * @param names - Undefined deletes the record, once the adopted CA is no longer trusted.
 */
export const recordAdoptedUsers = (dirState: DirState, names: readonly string[] | undefined): Promise<void> =>
  users.write(
    dirState,
    names?.map((name) => ({ name, isRemoved: false })),
  );

export const readAdoptedUsers = async (dirState: DirState): Promise<readonly AdoptedUser[]> =>
  (await users.read(dirState)) ?? [];

export const currentAdoptedUsers = async (dirState: DirState): Promise<readonly string[]> =>
  (await readAdoptedUsers(dirState)).flatMap(({ name, isRemoved }) => (isRemoved ? [] : name));

export const removedAdoptedUsers = async (dirState: DirState): Promise<readonly string[]> =>
  (await readAdoptedUsers(dirState)).flatMap(({ name, isRemoved }) => (isRemoved ? name : []));

/**
 * Marks adopted users as removed. Also pass a user who was added later, if a certificate from before the adoption has
 * their name.
 */
export async function recordRemovalOfAdoptedUsers(
  dirState: DirState,
  names: readonly string[],
  hadOnlyPassword = false,
): Promise<void> {
  if (names.length === 0) return;
  const removed = names.map((name) => ({ name, isRemoved: true, ...(hadOnlyPassword && { hadOnlyPassword }) }));
  await users.update(dirState, (all = []) => [...all.filter(({ name }) => !names.includes(name)), ...removed]);
}

export const recordClients = (dirState: DirState, found: readonly KnownClient[]): Promise<void> =>
  clients.write(dirState, [...found]);

export const recordedClients = async (dirState: DirState): Promise<readonly KnownClient[]> =>
  (await clients.read(dirState)) ?? [];

/**
 * Records the members that Quorate has not taken over. Pass undefined once the adopted cluster is gone.
 * @param names - undefined once the adopted cluster is gone
 */
export const recordAdoptedMembers = (dirState: DirState, names: readonly string[] | undefined): Promise<void> =>
  members.write(dirState, names && [...names]);

export const forgetAdoptedMember = (dirState: DirState, name: string): Promise<void> =>
  members.update(dirState, (names) => names?.filter((each) => each !== name));

/** The members that `quorate deploy` has not taken over yet; undefined if Quorate set up the cluster. */
export async function adoptedMembers(dirState: DirState): Promise<ReadonlySet<string> | undefined> {
  const names = await members.read(dirState);
  return names && new Set(names);
}

/** Set if DIR was set up from a copy of an adopted cluster's plan, which still begins with `adoptedHeader`. */
const newCluster = new StateSection('isNewCluster', z.literal(true));

const hasAdoptedHeader = async ({ planFile }: DirState): Promise<boolean> =>
  (await textOf(planFile).catch(() => '')).includes(adoptedHeader);

/** The comment in the plan counts only beside credentials or a CA, because the plan may be a copy in an empty DIR. */
async function isAdoptedWithoutRecord(dirState: DirState): Promise<boolean> {
  if (!(await hasAdoptedHeader(dirState)) || (await newCluster.read(dirState))) return false;
  const folders = [kitsFolder, adoptedFolder, pkiFolder, membersFolder];
  return (await Promise.all(folders.map((folder) => pathExists(join(dirState.dir, folder))))).includes(true);
}

export const isAdopted = async (dirState: DirState): Promise<boolean> =>
  (await clients.read(dirState)) !== undefined ||
  (await members.read(dirState)) !== undefined ||
  isAdoptedWithoutRecord(dirState);

/** Call it before DIR gets its first CA or kit. With those, the comment in a copied plan would look like an adoption. */
export async function recordIfNotAdopted(dirState: DirState): Promise<void> {
  if ((await hasAdoptedHeader(dirState)) && !(await isAdopted(dirState))) await newCluster.write(dirState, true);
}
