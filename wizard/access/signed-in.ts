import { type EtcdClient, keysWithPrefix } from '#cluster';

// Users who signed in with the company's account. Their roles follow their groups, not the plan.

/** Below it is a key for each of them, which the portal writes. */
export const portalUsersPrefix = '/quorate/portal/people/';

const timeout = { timeoutMs: 5_000 } as const;

/** The names alone, which any client with the role root can read. */
export async function listPortalUserNames(
  client: Pick<EtcdClient, 'range'>,
  signal?: AbortSignal,
): Promise<readonly string[]> {
  const options = signal === undefined ? timeout : { ...timeout, signal };
  const { kvs } = await client.range({ ...keysWithPrefix(portalUsersPrefix), keysOnly: true }, options);
  return kvs.map(({ key }) => Buffer.from(key).toString().slice(portalUsersPrefix.length));
}

/** @returns whether there was such a person */
export const deletePortalUserRecord = async (client: Pick<EtcdClient, 'delete'>, name: string): Promise<boolean> =>
  (await client.delete(`${portalUsersPrefix}${name}`, timeout)).deleted > 0;

/** Leaves users to the plan that declares them now: their groups give them nothing any more. */
export async function transferUsersToPlan(
  client: Pick<EtcdClient, 'range' | 'delete'>,
  users: readonly { readonly name: string }[],
): Promise<void> {
  const people = new Set(await listPortalUserNames(client));
  for (const { name } of users) if (people.has(name)) await deletePortalUserRecord(client, name);
}
