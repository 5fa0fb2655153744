import type { AuthRevision, LeaseId, MemberId, Revision, Term } from '../numbers.ts';
import type { DeleteRange, DeleteRangeResult, KeyRange, Put, PutResult, Txn, TxnResult } from './kv.ts';

/** Everything that can be proposed and applied through the log. */
export type Action =
  | Put
  | DeleteRange
  | Txn
  /** `own`: proposed by a member itself, not by a client. */
  | { readonly kind: 'compact'; readonly revision: Revision; readonly own?: true }
  | AuthOperation
  | LeaseAction
  | MaintenanceOperation
  | MemberChange
  /** A starting member announces its name and client URLs. */
  | {
      readonly kind: 'member-attributes';
      readonly id: MemberId;
      readonly name: string;
      readonly clientUrls: readonly string[];
    }
  /** Takes effect once per cluster; later bootstraps change nothing. */
  | { readonly kind: 'bootstrap'; readonly access: AccessDeclaration | undefined };

/** The authenticated user of a request; undefined when auth is off or there were no credentials. */
export interface Caller {
  readonly user: string;
  /**
   * The auth revision at which the user was identified. If it is outdated when the action is applied, the result is
   * `auth-old-revision`.
   */
  readonly authRevision: AuthRevision;
}

export type ActionResult =
  | PutResult
  | DeleteRangeResult
  | TxnResult
  /** Result of `authenticate`: the complete token for the client. */
  | { readonly kind: 'authenticated'; readonly token: string }
  /** Result of `alarm`: the changed alarm, if any. */
  | { readonly kind: 'alarms'; readonly alarms: readonly Alarm[] }
  /** Result of a membership change: all current members. */
  | { readonly kind: 'members'; readonly members: readonly Member[] }
  | { readonly kind: 'done' };

/** The outcome of a proposal. `revision` is the store's revision after it. */
export interface ActionOutcome {
  readonly result: ActionResult;
  readonly revision: Revision;
}

// Users, roles and permissions as plain values. Everything that cannot be derived from the replicated state (salts,
// hashes, tokens) is generated before a change is proposed.

export type Access = 'read' | 'write' | 'readwrite';

export interface Permission extends KeyRange {
  readonly access: Access;
}

export type AuthOperation =
  | { readonly kind: 'auth-enable' }
  | { readonly kind: 'auth-disable' }
  /** `passwordHash`: a bcrypt hash, or '' for a user without a password. */
  | { readonly kind: 'user-add'; readonly user: string; readonly passwordHash: string; readonly noPassword: boolean }
  | { readonly kind: 'user-delete'; readonly user: string }
  | {
      readonly kind: 'user-change-password';
      readonly user: string;
      readonly passwordHash: string;
      readonly noPassword: boolean;
    }
  | { readonly kind: 'user-grant-role'; readonly user: string; readonly role: string }
  | { readonly kind: 'user-revoke-role'; readonly user: string; readonly role: string }
  | { readonly kind: 'role-add'; readonly role: string }
  | { readonly kind: 'role-delete'; readonly role: string }
  | { readonly kind: 'role-grant-permission'; readonly role: string; readonly permission: Permission }
  | ({ readonly kind: 'role-revoke-permission'; readonly role: string } & KeyRange)
  /**
   * A sign-in, whose password was checked at the caller's auth revision. If users or roles have changed since, it is
   * refused with `auth-old-revision`, and the password must be checked again. `token` has only the random letters. The
   * entry's index completes the token, which all members then accept.
   */
  | { readonly kind: 'authenticate'; readonly user: string; readonly token: string };

/** The access section of a plan, applied by a new cluster as its first command. */
export interface AccessDeclaration {
  readonly roles: readonly { readonly name: string; readonly permissions: readonly Permission[] }[];
  /** Must contain user `root` with role `root` when `enable` is set. */
  readonly users: readonly {
    readonly name: string;
    readonly roles: readonly string[];
    readonly passwordHash: string;
  }[];
  readonly enable: boolean;
}

// Lease actions in the log. Ids and times are chosen before proposing; only the leader decides that a lease has
// expired.

/** etcd's limit, about 285 years. */
export const maxLeaseTtlSeconds = 9_000_000_000;

export interface LeaseCheckpoint {
  readonly id: LeaseId;
  /** The remaining seconds; 0 means the whole time to live. */
  readonly seconds: number;
}

export type LeaseAction =
  /** Fails with `lease-exists` if the id is taken. */
  | { readonly kind: 'lease-grant'; readonly id: LeaseId; readonly seconds: number }
  /** Fails with `lease-not-found` if the lease does not exist. */
  | { readonly kind: 'lease-revoke'; readonly id: LeaseId }
  /**
   * Proposed only by a leader, and ignored in an entry of any other term than `term`: a new leader starts its own
   * deadlines and may have promised more time since.
   */
  | { readonly kind: 'lease-expire'; readonly ids: readonly LeaseId[]; readonly term: Term }
  | { readonly kind: 'lease-checkpoint'; readonly leases: readonly LeaseCheckpoint[]; readonly term: Term };

export type AlarmKind = 'no-space' | 'corrupt';

/** A problem that a member has reported. It affects the whole cluster until it is disarmed. */
export interface Alarm {
  readonly member: MemberId;
  readonly alarm: AlarmKind;
}

export type MaintenanceOperation =
  /** `raise` is proposed by a member itself; `activate` and `disarm` come from an administrator. */
  | ({ readonly kind: 'alarm'; readonly change: 'raise' | 'activate' | 'disarm' } & Alarm)
  /** The target version, such as "3.5.0"; undefined cancels the downgrade. */
  | { readonly kind: 'downgrade'; readonly target: string | undefined };

export interface Member {
  readonly id: MemberId;
  /** '' until the member has started and announced it. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** Empty until the member has started and announced them. */
  readonly clientUrls: readonly string[];
  readonly isLearner: boolean;
}

/**
 * Membership changes. With `strict` (--strict-reconfig-check), a change is refused when it would leave fewer started
 * members than a majority. Ids are generated before proposing, because they depend on the time, as in etcd.
 */
export type MemberChange =
  | {
      readonly kind: 'member-add';
      readonly id: MemberId;
      readonly peerUrls: readonly string[];
      readonly isLearner: boolean;
      /** --max-learners */
      readonly maxLearners: number;
      readonly strict: boolean;
    }
  | { readonly kind: 'member-remove'; readonly id: MemberId; readonly strict: boolean }
  | { readonly kind: 'member-update'; readonly id: MemberId; readonly peerUrls: readonly string[] }
  | { readonly kind: 'member-promote'; readonly id: MemberId; readonly strict: boolean }
  /** --force-new-cluster: removes all other members, without needing a majority. */
  | { readonly kind: 'member-keep'; readonly id: MemberId };

const kinds: ReadonlySet<string> = new Set<MemberChange['kind']>([
  'member-add',
  'member-remove',
  'member-update',
  'member-promote',
  'member-keep',
]);

export const isMemberChange = (action: { readonly kind: string }): action is MemberChange => kinds.has(action.kind);

/** Membership changes are log entries of their own kind, because raft orders them and acts on them. */
export const entryKindOf = (action: { readonly kind: string }): 'command' | 'membership' =>
  isMemberChange(action) ? 'membership' : 'command';
