// The store client as the package exports it: with checked options.

import * as cluster from '#cluster';
import {
  CallChecker,
  type Check,
  type Fields,
  ifGiven,
  isObject,
  listOf,
  objectWith,
  optional,
  required,
  text,
  textArgument,
} from './options.js';
import type { AccessReport, ClientKit } from './types.js';

const checker = new CallChecker((message, hint) => new cluster.ClusterError('invalid-argument', message, { hint }));

type OperationOf<Kind> = Extract<cluster.Operation, { kind: Kind }>;

const callFields: Fields<cluster.CallOptions> = { signal: optional, timeoutMs: optional };
const call = ifGiven(objectWith(callFields));
const keyRangeFields: Fields<cluster.KeyRange> = { key: required, end: optional };

/** A key that was read can be passed on as a range, with its other fields. */
function rangeWith<Options>(fields: Fields<Options>): Check {
  const check = objectWith(fields);
  return (given, path) => {
    if (!isObject(given) || given.createRevision === undefined) return check(given, path);
    const { value, createRevision, modRevision, version, lease, ...rest } = given;
    return check(rest, path);
  };
}

const range = rangeWith<OperationOf<'range'>>({
  ...keyRangeFields,
  kind: optional,
  limit: optional,
  revision: optional,
  order: optional,
  target: optional,
  serializable: optional,
  keysOnly: optional,
  countOnly: optional,
  minModRevision: optional,
  maxModRevision: optional,
  minCreateRevision: optional,
  maxCreateRevision: optional,
});

const deleteRange = rangeWith<OperationOf<'delete-range'>>({ ...keyRangeFields, kind: optional, prevKv: optional });
const keyOrRange: Check = (value, path) =>
  typeof value === 'string' || value instanceof Uint8Array ? undefined : deleteRange(value, path);

const put = objectWith<OperationOf<'put'>>({
  kind: required,
  key: required,
  value: optional,
  lease: optional,
  prevKv: optional,
  ignoreValue: optional,
  ignoreLease: optional,
});

const against = objectWith({ target: required, number: optional, lease: optional, value: optional });
const compare = rangeWith<cluster.Compare>({ ...keyRangeFields, result: required, against });

const operation: Check = (value, path) => {
  const checks = { range, put, 'delete-range': deleteRange, txn };
  const [, check] = Object.entries(checks).find(([kind]) => isObject(value) && value.kind === kind) ?? [];
  const hint = 'create it with putOperation, deleteOperation or rangeOperation';
  return check === undefined ? { what: `the option "${path}" is not an operation`, hint } : check(value, path);
};

const txn: Check = objectWith<OperationOf<'txn'>>({
  kind: optional,
  compare: ifGiven(listOf(compare)),
  success: ifGiven(listOf(operation)),
  failure: ifGiven(listOf(operation)),
});

function checkAuthCalls({ auth }: cluster.EtcdClient): void {
  checker.methods(auth, {
    enable: [call],
    disable: [call],
    status: [call],
    authenticate: [optional, optional, call],
    userAdd: [optional, ifGiven(textArgument('password')), call],
    userGet: [optional, call],
    userList: [call],
    userDelete: [optional, call],
    userChangePassword: [optional, optional, call],
    userGrantRole: [optional, optional, call],
    userRevokeRole: [optional, optional, call],
    roleAdd: [optional, call],
    roleGet: [optional, call],
    roleList: [call],
    roleDelete: [optional, call],
    roleGrantPermission: [optional, objectWith<cluster.Permission>({ ...keyRangeFields, access: required }), call],
    roleRevokePermission: [optional, objectWith<cluster.Permission>({ ...keyRangeFields, access: optional }), call],
  });
}

function checkCalls(client: cluster.EtcdClient): cluster.EtcdClient {
  checker.methods(client, {
    get: [optional, call],
    range: [range, call],
    put: [optional, optional, call],
    delete: [keyOrRange, call],
    txn: [txn, call],
    compact: [optional, ifGiven(objectWith({ ...callFields, physical: optional }))],
    status: [optional, call],
    leases: [call],
    lease: [optional, call],
    memberList: [ifGiven(objectWith({ ...callFields, serializable: optional }))],
    memberAdd: [optional, optional, call],
    memberRemove: [optional, call],
    memberUpdate: [optional, optional, call],
    memberPromote: [optional, optional, call],
    defragment: [optional, call],
    disarm: [objectWith({ member: required, kind: required }), call],
    hashKeys: [optional, optional, call],
    health: [optional, call],
  });
  const watched = rangeWith({ ...keyRangeFields, from: optional });
  client.watch = checker.sync('watch', [watched, call], client.watch.bind(client));
  client.snapshot = checker.sync('snapshot', [optional, call], client.snapshot.bind(client));
  checkAuthCalls(client);
  return client;
}

const connectOptions = objectWith<cluster.ConnectOptions & Pick<ClientKit, 'files'> & AccessReport>({
  endpoints: listOf(text),
  tls: ifGiven(objectWith<cluster.ClientTls>({ ca: optional, cert: optional, key: optional })),
  token: optional,
  sockets: optional,
  onCall: optional,
  files: optional,
  difference: optional,
});

/**
 * Creates a client, which connects on the first call.
 * @throws {@link ClusterError} `invalid-argument`
 */
export const connect: typeof cluster.connect = checker.sync('connect', [connectOptions], (options) =>
  checkCalls(cluster.connect(options)),
);

export const rangeOperation = checker.sync('rangeOperation', [range], cluster.rangeOperation);
export const deleteOperation = checker.sync('deleteOperation', [keyOrRange], cluster.deleteOperation);
