// The store client as the package exports it: with checked options.

import * as z from 'zod';
import * as cluster from '#cluster';
import { CallChecker, chosenBy, type Fields, objectWith, optional, required, textArgument } from './call-checker.ts';
import type { AccessReport, ClientKit } from './types.ts';

const checker = new CallChecker((message, hint) => new cluster.ClusterError('invalid-argument', message, { hint }));

type OperationOf<Kind> = Extract<cluster.Operation, { kind: Kind }>;

const callFields: Fields<cluster.CallOptions> = { signal: optional, timeoutMs: optional };
const call = objectWith(callFields).optional();
const keyRangeFields: Fields<cluster.KeyRange> = { key: required, end: optional };

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

function withoutStoredFields(given: unknown): unknown {
  if (!isObject(given) || given.createRevision === undefined) return given;
  const { value, createRevision, modRevision, version, lease, ...rest } = given;
  return rest;
}

/** A key that was read can be passed on as a range, with its other fields. */
const rangeWith = <Options>(fields: Fields<Options>): z.ZodType =>
  z.preprocess(withoutStoredFields, objectWith(fields));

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
const keyOrRange = chosenBy((value) =>
  typeof value === 'string' || value instanceof Uint8Array ? optional : deleteRange,
);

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

const noOperation = z.custom(() => false, {
  params: { fault: 'is not an operation', hint: 'create it with putOperation, deleteOperation or rangeOperation' },
});

const operation: z.ZodType = chosenBy((value) => {
  const schemas = { range, put, 'delete-range': deleteRange, txn };
  const [, schema] = Object.entries(schemas).find(([kind]) => isObject(value) && value.kind === kind) ?? [];
  return schema ?? noOperation;
});

const txn = objectWith<OperationOf<'txn'>>({
  kind: optional,
  compare: z.array(compare).optional(),
  success: z.array(operation).optional(),
  failure: z.array(operation).optional(),
});

function checkAuthCalls({ auth }: cluster.EtcdClient): void {
  checker.methods(auth, {
    enable: [call],
    disable: [call],
    status: [call],
    authenticate: [optional, optional, call],
    userAdd: [optional, textArgument('password').optional(), call],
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
    compact: [optional, objectWith({ ...callFields, physical: optional }).optional()],
    status: [optional, call],
    leases: [call],
    lease: [optional, call],
    memberList: [objectWith({ ...callFields, serializable: optional }).optional()],
    memberAdd: [optional, optional, call],
    memberRemove: [optional, call],
    memberUpdate: [optional, optional, call],
    memberPromote: [optional, optional, call],
    moveLeader: [optional, optional, call],
    defragment: [optional, call],
    disarm: [objectWith({ member: required, kind: required }), call],
    alarms: [call],
    enableDowngrade: [optional, call],
    cancelDowngrade: [call],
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
  endpoints: z.array(z.string()),
  tls: objectWith<cluster.ClientTls>({ ca: optional, cert: optional, key: optional }).optional(),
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
