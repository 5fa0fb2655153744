// Fills a new cluster to a shape.

import type { ClientHttp2Session } from 'node:http2';
import pLimit from 'p-limit';
import { etcdserverpb } from '../../cluster/wire/generated/messages.js';
import { call, converse, type Request, requestOf } from '../client.ts';
import { put } from '../requests.ts';
import type { Shape } from './shape.ts';

const keysPerTxn = 100;
const concurrency = 50;

export const keyOf = (folder: string, n: number): Buffer => Buffer.from(`/app/${folder}/${String(n).padStart(8, '0')}`);

export const rangeOf = (folder: string): { readonly key: Buffer; readonly rangeEnd: Buffer } => ({
  key: Buffer.from(`/app/${folder}/`),
  rangeEnd: Buffer.from(`/app/${folder}0`),
});

export const deleteFolder = (folder: string): Request =>
  requestOf('KV/DeleteRange', etcdserverpb.DeleteRangeRequest.encode(rangeOf(folder)));

export const watchRequest = (createRequest: etcdserverpb.WatchCreateRequest.$Properties): Request =>
  requestOf('Watch/Watch', etcdserverpb.WatchRequest.encode({ createRequest }));

function putBatch(folder: string, batch: number, value: Buffer): Request {
  const success = Array.from({ length: keysPerTxn }, (_, n) => ({
    requestPut: { key: keyOf(folder, batch * keysPerTxn + n), value },
  }));
  return requestOf('KV/Txn', etcdserverpb.TxnRequest.encode({ success }));
}

/** They stay open as long as the session. */
const openWatches = (session: ClientHttp2Session, count: number): Promise<void> =>
  new Promise((resolve, reject) => {
    let created = 0;
    const onMessage = (): void => {
      created += 1;
      if (created === count) resolve();
    };
    const stream = converse(session, watchRequest({}).path, onMessage, reject);
    for (let n = 0; n < count; n += 1) stream.write(watchRequest(rangeOf(`watched-${n}`)).frame);
  });

export async function populate(root: ClientHttp2Session, shape: Shape): Promise<void> {
  const limit = pLimit(concurrency);
  const send = (count: number, request: (n: number) => Request): Promise<unknown> =>
    Promise.all(Array.from({ length: count }, (_, n) => limit(() => call(root, request(n)))));
  const value = Buffer.alloc(shape.valueBytes, 'v');
  await send(shape.keys / keysPerTxn, (n) => putBatch('keys', n, value));
  await send(shape.history, () => put(keyOf('keys', 0), value));
  await send(shape.deletedKeys / keysPerTxn, (n) => putBatch('lock', n, value));
  await call(root, deleteFolder('lock'));
  await send(shape.leases, (n) =>
    requestOf('Lease/LeaseGrant', etcdserverpb.LeaseGrantRequest.encode({ ID: n + 1, TTL: 3600 })),
  );
  await send(shape.users, (n) =>
    requestOf('Auth/UserAdd', etcdserverpb.AuthUserAddRequest.encode({ name: `u${n}`, options: { noPassword: true } })),
  );
  await send(shape.permissions, (n) => {
    const grant = { name: 'app-writer', perm: { key: Buffer.from(`/${n}/`), rangeEnd: Buffer.from(`/${n}0`) } };
    return requestOf('Auth/RoleGrantPermission', etcdserverpb.AuthRoleGrantPermissionRequest.encode(grant));
  });
  await openWatches(root, shape.watches);
}
