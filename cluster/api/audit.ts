import { ClusterError, type ClusterErrorCode, errorCodeFromMessage, toGrpcStatus } from '../errors.ts';
import { describeKey } from '../operations/describe.ts';
import type { ClientCertificate, ServerCall } from './context.ts';
import type { DeniedRequests } from './denied.ts';

/** The fields of a call that go into audit records. */
type AuditedCall = Pick<ServerCall, 'path' | 'remote' | 'token' | 'user' | 'certificate' | 'viaGateway'>;

const refusals: ReadonlySet<ClusterErrorCode> = new Set<ClusterErrorCode>([
  ...(['user-empty', 'permission-denied', 'invalid-auth-token', 'auth-failed', 'auth-old-revision'] as const),
  ...(['user-not-found', 'invalid-auth-management', 'root-user-not-exist', 'root-role-not-exist'] as const),
]);

interface AuditState {
  /** The auth revision and store revision at which a request was served. */
  readonly auth: { readonly revision: number };
  readonly kv: { readonly revision: number };
  readonly audit: AuditSink | undefined;
  readonly denied: DeniedRequests;
}

export class Audit {
  readonly #state: AuditState;
  readonly #sink: AuditSink | undefined;
  readonly #now: () => Date;

  constructor(state: AuditState, now: () => Date = () => new Date()) {
    this.#state = state;
    this.#sink = state.audit;
    this.#now = now;
  }

  /** Records a finished call, or one response of a stream. `request` is undefined when it could not be decoded. */
  note(call: AuditedCall, request: object | undefined, error?: unknown): void {
    const refused = isRefusal(error);
    const sink = this.#sink;
    if (!refused && (sink === undefined || (sink.level !== 'all' && !isMutatingRequest(call.path, request)))) return;
    this.#write({
      user: call.path === authenticatePath ? nameIn(request) : call.user,
      authentication: authenticationOf(call),
      certificate: call.certificate,
      remote: call.remote,
      gateway: call.viaGateway || undefined,
      method: call.path,
      what: request && auditedFields(request),
      outcome: error === undefined ? 'allowed' : refused ? 'refused' : 'failed',
      reason: error === undefined ? undefined : toGrpcStatus(error).text,
    });
  }

  /** Records a request that was refused before it reached a method, for example because of its Host header. */
  turnedAway(
    { path, remote, certificate }: Pick<AuditedCall, 'path' | 'remote' | 'certificate'>,
    reason: string,
  ): void {
    const what = { remote, gateway: true, method: path } as const;
    this.#write({ authentication: 'none', certificate, ...what, outcome: 'refused', reason });
  }

  #write(record: Omit<AuditRecord, 'time' | 'authRevision' | 'revision'>): void {
    const { auth, kv, denied } = this.#state;
    const time = this.#now().toISOString();
    if (record.outcome === 'refused') denied.add({ time, ...record });
    this.#sink?.write({ time, ...record, authRevision: auth.revision, revision: kv.revision });
  }
}

/** Whether the error denies access. Locks and elections keep only the text of an inner call's error, not its code. */
function isRefusal(error: unknown): boolean {
  if (!(error instanceof ClusterError)) return false;
  const code = error.code === 'remote' ? errorCodeFromMessage(error.message) : error.code;
  return code !== undefined && refusals.has(code);
}

const authenticatePath = '/etcdserverpb.Auth/Authenticate';

const nameIn = (request: object | undefined): string | undefined => (request as { name?: string } | undefined)?.name;

function authenticationOf({ path, token, user, certificate }: AuditedCall): Authentication {
  if (path === authenticatePath) return 'password';
  if (token !== undefined) return 'token';
  return user !== undefined && user === certificate?.commonName ? 'certificate' : 'none';
}

// Methods that are recorded only at the audit level `all`. The others change something, or download the whole state.

const reading: ReadonlySet<string> = new Set([
  ...['KV/Range', 'KV/RangeStream', 'Watch/Watch', 'Cluster/MemberList'].map((name) => `/etcdserverpb.${name}`),
  ...['LeaseTimeToLive', 'LeaseLeases', 'LeaseKeepAlive'].map((name) => `/etcdserverpb.Lease/${name}`),
  ...['Status', 'Hash', 'HashKV'].map((name) => `/etcdserverpb.Maintenance/${name}`),
  ...['AuthStatus', 'UserGet', 'UserList', 'RoleGet', 'RoleList'].map((name) => `/etcdserverpb.Auth/${name}`),
  '/v3electionpb.Election/Leader',
  '/v3electionpb.Election/Observe',
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/List',
  '/grpc.health.v1.Health/Watch',
]);

interface Branches {
  readonly success?: readonly Operation[];
  readonly failure?: readonly Operation[];
}
interface Operation {
  readonly requestRange?: object | null;
  readonly requestTxn?: Branches | null;
}

const readsOnly = ({ success = [], failure = [] }: Branches): boolean =>
  [...success, ...failure].every(
    ({ requestRange, requestTxn }) => requestRange || (requestTxn && readsOnly(requestTxn)),
  );

/** Whether a call with this request may change something. Unknown methods count as changing. */
export function isMutatingRequest(path: string, request: object | undefined): boolean {
  if (reading.has(path)) return false;
  if (request === undefined) return true;
  if (path === '/etcdserverpb.KV/Txn') return !readsOnly(request as Branches);
  if (path === '/etcdserverpb.Maintenance/Alarm') return ((request as { action?: number }).action ?? 0) !== 0;
  return true;
}

// The request fields that audit records contain. This is an allowlist, so that a new field, or a secret in an unusual
// place, cannot be recorded by accident.

const listed: ReadonlySet<string> = new Set([
  'key',
  'rangeEnd',
  'name',
  'user',
  'role',
  'ID',
  'TTL',
  'lease',
  'revision',
  'physical',
  'serializable',
  'limit',
  'peerURLs',
  'isLearner',
  'action',
  'memberID',
  'alarm',
  'targetID',
  'version',
  'permType',
  'noPassword',
  'rev',
  'startRevision',
  'watchId',
]);

/** Fields that hold nested messages, whose listed fields are recorded too. */
const opened: ReadonlySet<string> = new Set([
  'compare',
  'success',
  'failure',
  'requestRange',
  'requestPut',
  'requestDeleteRange',
  'requestTxn',
  'perm',
  'options',
  'leader',
  'createRequest',
  'cancelRequest',
]);

const maxItems = 32;
const maxDepth = 8;

type AuditedFields = { readonly [name: string]: unknown };

/**
 * Returns the listed fields of a decoded request. Keys are quoted as in the log; lists are truncated after 32 items.
 */
export function auditedFields(message: object, depth = 0): AuditedFields {
  const fields: Record<string, unknown> = {};
  // Decoded messages have received fields as own properties, and defaults on the prototype.
  for (const [name, value] of Object.entries(message)) {
    if (listed.has(name)) fields[name] = shown(value);
    else if (opened.has(name) && depth < maxDepth && !isEmpty(value)) fields[name] = lookedThrough(value, depth);
  }
  return fields;
}

const isEmpty = (value: unknown): boolean => value === null || (Array.isArray(value) && value.length === 0);

function lookedThrough(value: unknown, depth: number): unknown {
  if (!Array.isArray(value)) return typeof value === 'object' && value !== null ? auditedFields(value, depth + 1) : {};
  const items: unknown[] = value.slice(0, maxItems).map((each: object) => auditedFields(each, depth + 1));
  return value.length > maxItems ? [...items, `and ${value.length - maxItems} more`] : items;
}

function shown(value: unknown): unknown {
  if (value instanceof Uint8Array) return describeKey(value);
  if (Array.isArray(value)) return value.slice(0, maxItems).map(shown);
  // Objects are 64-bit integers (Long). Strings are truncated because user and role names have no length limit.
  if (typeof value === 'object' && value !== null) return String(value);
  return typeof value === 'string' && value.length > 256 ? `${value.slice(0, 256)}...` : value;
}

/** A Watch response that refuses a watcher. The stream continues, so there is no error status. */
interface TurnedAway {
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly cancelReason?: string;
}

/** Records a client stream in the audit log: each request, and each refusal. */
export class AuditedStream {
  readonly #audit: Audit;
  readonly #call: ServerCall;
  #latest: object | undefined;

  constructor(audit: Audit, call: ServerCall) {
    this.#audit = audit;
    this.#call = call;
  }

  asked(request: object): void {
    this.#latest = request;
    this.#audit.note(this.#call, request);
  }

  /**
   * Records a response that refuses a watcher. Requests are answered in order, so the refusal is attributed to the
   * latest request. That can be wrong if the client has sent another request without waiting.
   */
  answered(response: unknown): void {
    const { created, canceled, cancelReason = '' } = response as TurnedAway;
    if (!created || !canceled || !/permission denied|user name|auth/i.test(cancelReason)) return;
    this.#audit.note(this.#call, this.#latest, new ClusterError('permission-denied', cancelReason));
  }

  failed(error: unknown): void {
    this.#audit.note(this.#call, this.#latest, error);
  }
}

/** The level `changes` records changes and all refused requests. The level `all` also records reads. */
export type AuditLevel = 'changes' | 'all';

export type Authentication = 'certificate' | 'token' | 'password' | 'none';

/** An audit record, written as one line of JSON. */
export interface AuditRecord {
  readonly time: string;
  /** The identified user; missing when there is none. */
  readonly user?: string | undefined;
  readonly authentication: Authentication;
  /** The certificate of the connection, whether or not it identified the user. */
  readonly certificate?: ClientCertificate | undefined;
  readonly remote: string;
  readonly gateway?: true | undefined;
  readonly method: string;
  readonly what?: AuditedFields | undefined;
  /** `failed` means that the request was permitted, but ended with another error. */
  readonly outcome: 'allowed' | 'refused' | 'failed';
  readonly reason?: string | undefined;
  readonly authRevision: number;
  readonly revision: number;
}

/** Accepts records and writes them later. Never throws or blocks. */
export interface AuditSink {
  readonly level: AuditLevel;
  /** Number of records written, and of records lost. */
  readonly written: number;
  readonly dropped: number;
  write(record: AuditRecord): void;
}
