// Fills a cluster with temporary grants, to measure what its members spend on watching their dates.
import { endDateRole } from '../cluster/operations/end-dates.ts';
import { etcdserverpb } from '../cluster/wire/generated/messages.js';
import { ask, connectAll, type Request, requestOf } from './client.ts';
import type { Cluster } from './clusters.ts';

const grants = 10_000;
const atOnce = 100;
const role = 'app-writer';
const dayMs = 86_400_000;

function requestsFor(n: number): Request[] {
  const user = `guest-${n}`;
  const date = endDateRole({ user, role, endsAt: Date.now() + dayMs + n * 60_000 });
  return [
    requestOf('Auth/UserAdd', etcdserverpb.AuthUserAddRequest.encode({ name: user, options: { noPassword: true } })),
    requestOf('Auth/RoleAdd', etcdserverpb.AuthRoleAddRequest.encode({ name: date })),
    requestOf('Auth/UserGrantRole', etcdserverpb.AuthUserGrantRoleRequest.encode({ user, role })),
  ];
}

/** Gives 10,000 users a role, each until another time. */
export async function grantTemporarily(cluster: Cluster): Promise<Cluster> {
  for (const session of await connectAll(cluster.access, 1)) {
    const grantEach = async (first: number): Promise<void> => {
      for (let n = first; n < grants; n += atOnce) for (const request of requestsFor(n)) await ask(session, request);
    };
    await Promise.all(Array.from({ length: atOnce }, (_, first) => grantEach(first)));
    session.destroy();
  }
  return cluster;
}
