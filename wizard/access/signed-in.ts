import { type EtcdClient, keysWithPrefix } from '#cluster';

// SSO users. Their roles come from their groups, not from the plan.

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

/** @returns whether there was such a record */
export const deletePortalUserRecord = async (client: Pick<EtcdClient, 'delete'>, name: string): Promise<boolean> =>
  (await client.delete(`${portalUsersPrefix}${name}`, timeout)).deleted > 0;

/** Transfers users that the plan now declares from the portal to the plan. Their groups no longer grant them roles. */
export async function transferUsersToPlan(
  client: Pick<EtcdClient, 'range' | 'delete'>,
  users: readonly { readonly name: string }[],
): Promise<void> {
  const people = new Set(await listPortalUserNames(client));
  for (const { name } of users) if (people.has(name)) await deletePortalUserRecord(client, name);
}
