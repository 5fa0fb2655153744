// Reading the store's users takes a request for each, so the administrators' pages share one reading.

import type { EtcdClient } from '#cluster';
import { type EarlierAccess, readAccess } from '../../access/live.ts';
import type { UsersAndRoles } from '../../access/users-and-roles.ts';

/** A restore with etcdutl lowers the auth revision, so the same number may later stand for other users and roles. */
const maxAgeMs = 60_000;

const readTimeoutMs = 20_000;

export class RecentAccess {
  #last: (EarlierAccess & { readonly readAt: number }) | undefined;

  /** Returns all users and roles. It reads them again only if the auth revision has changed. */
  async read(client: EtcdClient): Promise<UsersAndRoles & EarlierAccess> {
    const [signal, readAt] = [AbortSignal.timeout(readTimeoutMs), performance.now()];
    const { revision } = await client.auth.status({ signal });
    const last = this.#last;
    if (last !== undefined && last.revision === revision && readAt - last.readAt < maxAgeMs)
      return { ...(await readAccess(client, signal, {}, last)), revision };
    const access = { ...(await readAccess(client, signal)), revision };
    this.#last = { ...access, readAt };
    return access;
  }
}
