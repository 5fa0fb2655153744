/**
 * gRPC's status codes (https://github.com/grpc/grpc/blob/master/doc/statuscodes.md). Defined here, because importing
 * grpc-js for them would take more of a member's start time than any other module.
 */
export const grpcCodes = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const;

interface WireStatus {
  /** A gRPC status code. */
  readonly code: number;
  /** etcd's text, which clients compare. If it is missing, the error's own message is sent. */
  readonly text?: string;
}

const etcd = (code: number, text: string): WireStatus => ({ code, text: `etcdserver: ${text}` });
const own = (code: number): WireStatus => ({ code });

/**
 * All errors of the cluster, with gRPC's status and etcd's text, as in etcd 3.6 (rpctypes/error.go).
 */
const statuses = {
  // requests
  'empty-key': etcd(grpcCodes.INVALID_ARGUMENT, 'key is not provided'),
  'key-not-found': etcd(grpcCodes.INVALID_ARGUMENT, 'key not found'),
  'value-provided': etcd(grpcCodes.INVALID_ARGUMENT, 'value is provided'),
  'lease-provided': etcd(grpcCodes.INVALID_ARGUMENT, 'lease is provided'),
  'too-many-ops': etcd(grpcCodes.INVALID_ARGUMENT, 'too many operations in txn request'),
  'duplicate-key': etcd(grpcCodes.INVALID_ARGUMENT, 'duplicate key given in txn request'),
  'invalid-sort-option': etcd(grpcCodes.INVALID_ARGUMENT, 'invalid sort option'),
  'request-too-large': etcd(grpcCodes.INVALID_ARGUMENT, 'request is too large'),
  'invalid-client-api-version': etcd(grpcCodes.INVALID_ARGUMENT, 'invalid client api version'),
  compacted: etcd(grpcCodes.OUT_OF_RANGE, 'mvcc: required revision has been compacted'),
  'future-revision': etcd(grpcCodes.OUT_OF_RANGE, 'mvcc: required revision is a future revision'),
  'no-space': etcd(grpcCodes.RESOURCE_EXHAUSTED, 'mvcc: database space exceeded'),
  'lease-not-found': etcd(grpcCodes.NOT_FOUND, 'requested lease not found'),
  'lease-exists': etcd(grpcCodes.FAILED_PRECONDITION, 'lease already exists'),
  'lease-ttl-too-large': etcd(grpcCodes.OUT_OF_RANGE, 'too large lease TTL'),
  'invalid-argument': own(grpcCodes.INVALID_ARGUMENT),
  unimplemented: own(grpcCodes.UNIMPLEMENTED),
  'unknown-service': { code: grpcCodes.NOT_FOUND, text: 'unknown service' },

  // serving
  'no-leader': etcd(grpcCodes.UNAVAILABLE, 'no leader'),
  'not-leader': etcd(grpcCodes.FAILED_PRECONDITION, 'not leader'),
  'leader-changed': etcd(grpcCodes.UNAVAILABLE, 'leader changed'),
  'not-capable': etcd(grpcCodes.FAILED_PRECONDITION, 'not capable'),
  stopped: etcd(grpcCodes.UNAVAILABLE, 'server stopped'),
  timeout: etcd(grpcCodes.UNAVAILABLE, 'request timed out'),
  'timeout-leader-failure': etcd(grpcCodes.UNAVAILABLE, 'request timed out, possibly due to previous leader failure'),
  'timeout-connection-lost': etcd(grpcCodes.UNAVAILABLE, 'request timed out, possibly due to connection lost'),
  // etcd declares ResourceExhausted, but sends Unknown by mistake, so clients do not retry.
  'too-many-requests': etcd(grpcCodes.UNKNOWN, 'too many requests'),
  unhealthy: etcd(grpcCodes.UNAVAILABLE, 'unhealthy cluster'),
  corrupt: etcd(grpcCodes.DATA_LOSS, 'corrupt cluster'),
  'not-supported-for-learner': etcd(grpcCodes.FAILED_PRECONDITION, 'rpc not supported for learner'),
  'bad-leader-transferee': etcd(grpcCodes.FAILED_PRECONDITION, 'bad leader transferee'),
  // etcd has no mapping for this error.
  'timeout-leader-transfer': etcd(grpcCodes.UNKNOWN, 'request timed out, leader transfer took too long'),
  'wrong-downgrade-version': etcd(grpcCodes.INVALID_ARGUMENT, 'wrong downgrade target version format'),
  'invalid-downgrade-target': etcd(grpcCodes.INVALID_ARGUMENT, 'invalid downgrade target version'),
  'downgrade-in-process': etcd(grpcCodes.FAILED_PRECONDITION, 'cluster has a downgrade job in progress'),
  // errors of etcd that this store never returns, but the client may receive
  'no-inflight-downgrade': etcd(grpcCodes.FAILED_PRECONDITION, 'no inflight downgrade job'),
  'cluster-version-unavailable': etcd(grpcCodes.UNAVAILABLE, 'cluster version not found during downgrade'),
  'timeout-wait-applied-index': etcd(
    grpcCodes.UNAVAILABLE,
    'request timed out, waiting for the applied index took too long',
  ),
  'deadline-exceeded': etcd(grpcCodes.DEADLINE_EXCEEDED, 'context deadline exceeded'),
  'watch-canceled': etcd(grpcCodes.CANCELLED, 'watch canceled'),
  cancelled: etcd(grpcCodes.CANCELLED, 'request canceled'),

  // auth
  'root-user-not-exist': etcd(grpcCodes.FAILED_PRECONDITION, 'root user does not exist'),
  'root-role-not-exist': etcd(grpcCodes.FAILED_PRECONDITION, 'root user does not have root role'),
  'user-already-exists': etcd(grpcCodes.FAILED_PRECONDITION, 'user name already exists'),
  'user-empty': etcd(grpcCodes.INVALID_ARGUMENT, 'user name is empty'),
  'user-not-found': etcd(grpcCodes.FAILED_PRECONDITION, 'user name not found'),
  'role-already-exists': etcd(grpcCodes.FAILED_PRECONDITION, 'role name already exists'),
  'role-empty': etcd(grpcCodes.INVALID_ARGUMENT, 'role name is empty'),
  'role-not-found': etcd(grpcCodes.FAILED_PRECONDITION, 'role name not found'),
  'auth-failed': etcd(grpcCodes.INVALID_ARGUMENT, 'authentication failed, invalid user ID or password'),
  'permission-not-given': etcd(grpcCodes.INVALID_ARGUMENT, 'permission not given'),
  'permission-denied': etcd(grpcCodes.PERMISSION_DENIED, 'permission denied'),
  'role-not-granted': etcd(grpcCodes.FAILED_PRECONDITION, 'role is not granted to the user'),
  'permission-not-granted': etcd(grpcCodes.FAILED_PRECONDITION, 'permission is not granted to the role'),
  'auth-not-enabled': etcd(grpcCodes.FAILED_PRECONDITION, 'authentication is not enabled'),
  'invalid-auth-token': etcd(grpcCodes.UNAUTHENTICATED, 'invalid auth token'),
  // etcd has no mapping for this error and sends its internal text.
  'token-verify-only': { code: grpcCodes.UNKNOWN, text: 'auth: token signing attempted with verify-only key' },
  'invalid-auth-management': etcd(grpcCodes.INVALID_ARGUMENT, 'invalid auth management'),
  'auth-old-revision': etcd(grpcCodes.INVALID_ARGUMENT, 'revision of auth store is old'),

  // members
  'member-not-found': etcd(grpcCodes.NOT_FOUND, 'member not found'),
  'member-exists': etcd(grpcCodes.FAILED_PRECONDITION, 'member ID already exist'),
  'member-removed': own(grpcCodes.FAILED_PRECONDITION),
  'member-urls-refused': etcd(grpcCodes.INVALID_ARGUMENT, 'given member URLs are invalid'),
  'peer-url-exists': etcd(grpcCodes.FAILED_PRECONDITION, 'Peer URLs already exists'),
  // etcd declares FailedPrecondition, but sends Unknown by mistake.
  'not-enough-started': etcd(grpcCodes.UNKNOWN, 're-configuration failed due to not enough started members'),
  'too-many-learners': etcd(grpcCodes.FAILED_PRECONDITION, 'too many learner members in cluster'),
  'not-learner': etcd(grpcCodes.FAILED_PRECONDITION, 'can only promote a learner member'),
  'learner-not-ready': etcd(
    grpcCodes.FAILED_PRECONDITION,
    'can only promote a learner member which is in sync with leader',
  ),

  // starting and running this member
  'flag-refused': own(grpcCodes.INTERNAL),
  'address-in-use': own(grpcCodes.INTERNAL),
  'certificate-refused': own(grpcCodes.INTERNAL),
  'data-dir-refused': own(grpcCodes.INTERNAL),
  'wrong-cluster': etcd(grpcCodes.FAILED_PRECONDITION, 'cluster ID mismatch'),
  'log-damaged': own(grpcCodes.DATA_LOSS),
  'store-damaged': own(grpcCodes.DATA_LOSS),
  'disk-full': own(grpcCodes.RESOURCE_EXHAUSTED),
  'snapshot-damaged': own(grpcCodes.DATA_LOSS),
  'snapshot-refused': own(grpcCodes.INTERNAL),
  'connection-failed': own(grpcCodes.UNAVAILABLE),
  remote: own(grpcCodes.UNKNOWN),
} as const satisfies Readonly<Record<string, WireStatus>>;

export type ClusterErrorCode = keyof typeof statuses;

type Details = Readonly<Record<string, unknown>> & {
  /** What the user can do next. */
  readonly hint?: string | undefined;
  readonly cause?: unknown;
};

/** The only error class of cluster/: a code for programs, details for reports, and a message for people. */
export class ClusterError extends Error {
  override readonly name = 'ClusterError';
  readonly code: ClusterErrorCode;
  readonly details: Readonly<Record<string, unknown>>;
  readonly hint: string | undefined;

  constructor(code: ClusterErrorCode, message: string, details: Details = {}, more: Details = {}) {
    const { hint, cause, ...rest } = { ...details, ...more };
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
    this.details = rest;
    this.hint = hint;
  }
}

const codes = Object.keys(statuses) as ClusterErrorCode[];
const codeByText = new Map(codes.map((code) => [statuses[code].text, code]));
// etcd has no mapping for this error and sends its internal text with the code Unknown.
codeByText.set('auth: authentication failed, password was given for no password user', 'auth-failed');

/** If the disposal of a `using` resource fails after another error, returns that other error. */
export const firstError = (error: unknown): unknown =>
  error instanceof SuppressedError ? firstError(error.suppressed) : error;

/**
 * The status sent to clients. Errors other than ClusterError are bugs; they are sent as Internal, without their text.
 */
export function toGrpcStatus(thrown: unknown): Required<WireStatus> {
  const error = firstError(thrown);
  if (!(error instanceof ClusterError)) return { code: grpcCodes.INTERNAL, text: 'internal error' };
  const { code, text } = statuses[error.code];
  return { code, text: text ?? error.message };
}

/** The error code for a server's text; undefined when it is not one of etcd's. */
export const errorCodeFromMessage = (text: string): ClusterErrorCode | undefined => codeByText.get(text);

export const parseErrorCode = (name: string): ClusterErrorCode | undefined =>
  Object.hasOwn(statuses, name) ? (name as ClusterErrorCode) : undefined;

export const hasCode = (error: unknown, code: ClusterErrorCode): error is ClusterError =>
  error instanceof ClusterError && error.code === code;

/** Whether the system reports that the disk or the user's quota is full. */
export const isDiskFull = (error: unknown): boolean =>
  error instanceof Error && 'code' in error && (error.code === 'ENOSPC' || error.code === 'EDQUOT');

export function messageOf(thrown: unknown): string {
  const error = firstError(thrown);
  return error instanceof Error ? error.message : String(error);
}
