// What clients and the administrator do in each shape.

import type { ClientHttp2Session } from 'node:http2';
import { etcdserverpb } from '../../cluster/wire/generated/messages.js';
import { type Access, ask, call, connectAll, converse, requestOf } from '../client.ts';
import { put, range } from '../requests.ts';
import { deleteFolder, keyOf, rangeOf, watchRequest } from './populate.ts';
import type { Shape } from './shape.ts';

export interface Site {
  readonly shape: Shape;
  /** Of the user app. */
  readonly access: Access;
  readonly sessions: readonly ClientHttp2Session[];
  readonly root: ClientHttp2Session;
}

export interface Operation {
  /** One round. */
  run(site: Site): Promise<unknown>;
  /** Whether a second round would have nothing to do. */
  readonly runsOnce?: true;
}

const byAllClients = (
  send: (session: ClientHttp2Session, client: number, shape: Shape) => Promise<unknown>,
): Operation => ({
  run: ({ shape, sessions }) =>
    Promise.all(
      Array.from({ length: shape.clients }, (_, n) =>
        send(sessions[n % sessions.length] as ClientHttp2Session, n, shape),
      ),
    ),
});

const read = (fields: etcdserverpb.RangeRequest.$Properties): Operation =>
  byAllClients((session) => call(session, range(fields)));

/** As etcd's Mutex does: creates a key and finds the oldest one, then deletes its own. */
async function tryLock(session: ClientHttp2Session, client: number): Promise<void> {
  const { SortOrder, SortTarget } = etcdserverpb.RangeRequest;
  const key = keyOf('lock', 90_000_000 + client);
  const oldest = { ...rangeOf('lock'), limit: 1, sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.CREATE };
  const success = [{ requestPut: { key } }, { requestRange: oldest }];
  await call(session, requestOf('KV/Txn', etcdserverpb.TxnRequest.encode({ success })));
  await call(session, requestOf('KV/DeleteRange', etcdserverpb.DeleteRangeRequest.encode({ key })));
}

const replayHistory = (session: ClientHttp2Session, _: number, { history }: Shape): Promise<void> =>
  new Promise((resolve, reject) => {
    const { path, frame } = watchRequest({ key: keyOf('keys', 0), startRevision: 1 });
    let events = 0;
    const onMessage = (message: Buffer): void => {
      events += etcdserverpb.WatchResponse.decode(message).events.length;
      if (events <= history) return;
      resolve();
      stream.close();
    };
    const stream = converse(session, path, onMessage, reject);
    stream.write(frame);
  });

async function grantAndRevoke(session: ClientHttp2Session): Promise<void> {
  const grant = requestOf('Lease/LeaseGrant', etcdserverpb.LeaseGrantRequest.encode({ TTL: 60 }));
  const { ID } = etcdserverpb.LeaseGrantResponse.decode(await ask(session, grant));
  await call(session, requestOf('Lease/LeaseRevoke', etcdserverpb.LeaseRevokeRequest.encode({ ID })));
}

async function reconnect({ access, shape }: Site): Promise<void> {
  const sessions = await connectAll(access, shape.connections);
  const get = range({ key: keyOf('keys', 1) });
  await Promise.all(sessions.map((session) => call(session, get).finally(() => session.destroy())));
}

async function grantAndRevokeRole({ root }: Site): Promise<void> {
  const role = 'app-writer';
  await call(root, requestOf('Auth/UserGrantRole', etcdserverpb.AuthUserGrantRoleRequest.encode({ user: 'u0', role })));
  await call(
    root,
    requestOf('Auth/UserRevokeRole', etcdserverpb.AuthUserRevokeRoleRequest.encode({ name: 'u0', role })),
  );
}

async function compact({ root }: Site): Promise<void> {
  const { header } = etcdserverpb.RangeResponse.decode(await ask(root, range({ key: keyOf('keys', 0) })));
  const request = etcdserverpb.CompactionRequest.encode({ revision: header?.revision ?? 0, physical: true });
  await call(root, requestOf('KV/Compact', request));
}

/** In the order in which they run: the last two destroy the shape. */
export const operations: Readonly<Record<string, Operation>> = {
  get: read({ key: keyOf('keys', 0) }),
  list: read(rangeOf('keys')),
  'first page': read({ ...rangeOf('keys'), limit: 100 }),
  count: read({ ...rangeOf('keys'), countOnly: true }),
  'watch from the start': byAllClients(replayHistory),
  put: byAllClients((session, n, { valueBytes }) =>
    call(session, put(keyOf('watched-0', n), Buffer.alloc(valueBytes))),
  ),
  lock: byAllClients(tryLock),
  'grant and revoke a lease': byAllClients(grantAndRevoke),
  'renew a lease': byAllClients((session) =>
    call(session, requestOf('Lease/LeaseKeepAlive', etcdserverpb.LeaseKeepAliveRequest.encode({ ID: 1 }))),
  ),
  'list leases': {
    run: ({ root }) => call(root, requestOf('Lease/LeaseLeases', etcdserverpb.LeaseLeasesRequest.encode({}))),
  },
  'grant and revoke a role': { run: grantAndRevokeRole },
  reconnect: { run: reconnect },
  'delete all keys': { run: ({ root }) => call(root, deleteFolder('keys')), runsOnce: true },
  compact: { run: compact, runsOnce: true },
};
