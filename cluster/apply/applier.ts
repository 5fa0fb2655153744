import type { Alarms } from '../alarms/alarms.ts';
import type { Auth } from '../auth/auth.ts';
import { formatSimpleToken } from '../auth/tokens.ts';
import { ClusterError, type ClusterErrorCode } from '../errors.ts';
import type { Leases } from '../lease/leases.ts';
import type { DowngradeState } from '../members/downgrade.ts';
import type { Members } from '../members/members.ts';
import type { Index, LeaseId, MemberId, Term } from '../numbers.ts';
import {
  type Action,
  type ActionOutcome,
  type ActionResult,
  type AuthOperation,
  isMemberChange,
  type LeaseAction,
} from '../operations/action.ts';
import type { Entry, EntryKind } from '../raft/types.ts';
import type { Kv } from '../store/keys/kv.ts';
import type { Backend } from '../store/tables/backend.ts';
import { type Command, decodeCommand, type ProposalId } from './command.ts';
import { withoutOwnerSearches } from './owner-searches.ts';
import { PermissionChecker } from './permissions.ts';

/** The key-value store: a Kv, or an object that always refers to the current Kv, which a snapshot replaces. */
type KeyValues = Pick<Kv, 'revision' | 'apply' | 'compact' | 'keysOf' | 'deleteKeysOf'>;

interface ApplierOptions {
  /**
   * This member's ID. If given, the search for a lock's owner is skipped in transactions that other members proposed.
   */
  readonly memberId?: MemberId | undefined;
  readonly backend: Pick<Backend, 'transact'>;
  readonly kv: KeyValues;
  readonly auth: Auth;
  readonly leases: Leases;
  readonly members: Members;
  readonly alarms: Alarms;
  readonly downgrade: DowngradeState;
}

/** The outcome of a proposal. It is the same on all members, except that only the proposer looks up a lock's owner. */
export interface ApplyResult {
  readonly proposal: ProposalId;
  readonly action: Action['kind'];
  readonly outcome: ActionOutcome | ClusterError;
}

interface EntryHead {
  readonly kind: EntryKind;
  readonly index: Index;
  readonly term: Term;
}

const done: ActionResult = { kind: 'done' };

/**
 * Raft handles a membership change only in entries of kind `membership`. This error means that another program proposed
 * it in a different kind of entry.
 */
const misplaced = (action: Action, kind: EntryKind): ClusterError =>
  new ClusterError('invalid-argument', `${action.kind} does not belong in an entry of kind ${kind}`);

/** Errors local to this member. Treating them as the result of an entry would make the members' states diverge. */
const localErrors: ReadonlySet<ClusterErrorCode> = new Set<ClusterErrorCode>([
  'disk-full',
  'store-damaged',
  'log-damaged',
  'snapshot-damaged',
  'data-dir-refused',
  'stopped',
]);

/**
 * Applies committed entries in order, each in one store transaction together with its index. Depends only on the
 * entries and the state they produced: no clock, no randomness, no environment.
 */
export class Applier {
  readonly #permissions: PermissionChecker;
  readonly #options: ApplierOptions;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#permissions = new PermissionChecker(options.auth, options.kv);
  }

  /**
   * Returns undefined for entries that raft added itself. A refused command still counts as applied; its outcome is a
   * ClusterError. Throws on errors after which this member cannot continue: a damaged entry, a full or damaged disk.
   */
  apply(entry: Entry): ApplyResult | undefined {
    const { index, kind, data } = entry;
    const command = kind === 'empty' ? undefined : decodeCommand(data, index);
    return this.#options.backend.transact(index, () => command && this.#applied(command, entry));
  }

  #applied(command: Command, entry: EntryHead): ApplyResult {
    return { proposal: command.proposal, action: command.action.kind, outcome: this.#outcome(command, entry) };
  }

  #outcome({ proposal, caller, action }: Command, entry: EntryHead): ActionOutcome | ClusterError {
    const { memberId = proposal.proposer } = this.#options;
    try {
      this.#options.alarms.checkAction(action);
      this.#permissions.checkAction(caller, action);
      const needed = action.kind === 'txn' && memberId !== proposal.proposer ? withoutOwnerSearches(action) : action;
      return { result: this.#carryOut(needed, entry), revision: this.#options.kv.revision };
    } catch (error) {
      if (error instanceof ClusterError && !localErrors.has(error.code)) return error;
      throw error;
    }
  }

  #carryOut(action: Action, { kind, index, term }: EntryHead): ActionResult {
    const { auth, kv, members, alarms, downgrade } = this.#options;
    if (isMemberChange(action) !== (kind === 'membership')) throw misplaced(action, kind);
    switch (action.kind) {
      case 'put':
      case 'delete-range':
      case 'txn':
        return kv.apply(action);
      case 'compact':
        kv.compact(action.revision);
        return done;
      case 'bootstrap':
        auth.bootstrap(action.access);
        return done;
      case 'member-attributes':
        members.apply(action);
        return done;
      case 'member-add':
      case 'member-remove':
      case 'member-update':
      case 'member-promote':
      case 'member-keep':
        return { kind: 'members', members: members.change(action, index) };
      case 'lease-grant':
      case 'lease-revoke':
      case 'lease-expire':
      case 'lease-checkpoint':
        carryOutLease(this.#options, action, term);
        return done;
      case 'alarm':
        return { kind: 'alarms', alarms: alarms.apply(action) };
      case 'downgrade':
        downgrade.apply(action);
        return done;
      case 'authenticate':
        return this.#signIn(action, index);
      default:
        auth.apply(action);
        return done;
    }
  }

  #signIn(action: Extract<AuthOperation, { kind: 'authenticate' }>, index: Index): ActionResult {
    const token = formatSimpleToken(action.token, index);
    this.#options.auth.apply({ ...action, token });
    return { kind: 'authenticated', token };
  }
}

interface LeaseParts {
  readonly leases: Leases;
  readonly kv: Pick<Kv, 'deleteKeysOf'>;
}

/**
 * Applies a lease action after the permission check; `term` is the entry's term. Expirations and checkpoints are
 * decided by a leader's clock and are ignored in any term but that leader's. A delayed proposal could otherwise end a
 * lease that was kept alive at the next leader.
 */
function carryOutLease(parts: LeaseParts, action: LeaseAction, term: Term): void {
  const { leases } = parts;
  switch (action.kind) {
    case 'lease-grant':
      leases.grant(action.id, action.seconds);
      break;
    case 'lease-revoke':
      revoke(parts, leases.require(action.id).id);
      break;
    case 'lease-expire':
      if (action.term === term) for (const id of action.ids) if (leases.has(id)) revoke(parts, id);
      break;
    case 'lease-checkpoint':
      if (action.term === term) for (const { id, seconds } of action.leases) leases.checkpoint(id, seconds);
  }
}

/** Deletes the lease's keys in a single new revision. */
function revoke({ leases, kv }: LeaseParts, id: LeaseId): void {
  kv.deleteKeysOf(id);
  leases.remove(id);
}

/** etcd's names for actions in its apply metrics; undefined for actions that it lacks or does not count. */
export const operationNames: Readonly<Record<Action['kind'], string | undefined>> = {
  put: 'Put',
  'delete-range': 'DeleteRange',
  txn: 'Txn',
  compact: 'Compaction',
  'lease-grant': 'LeaseGrant',
  'lease-revoke': 'LeaseRevoke',
  'lease-expire': 'LeaseRevoke',
  'lease-checkpoint': 'LeaseCheckpoint',
  alarm: 'Alarm',
  downgrade: 'DowngradeInfoSet',
  authenticate: 'Authenticate',
  'auth-enable': 'AuthEnable',
  'auth-disable': 'AuthDisable',
  'user-add': 'AuthUserAdd',
  'user-delete': 'AuthUserDelete',
  'user-change-password': 'AuthUserChangePassword',
  'user-grant-role': 'AuthUserGrantRole',
  'user-revoke-role': 'AuthUserRevokeRole',
  'role-add': 'AuthRoleAdd',
  'role-delete': 'AuthRoleDelete',
  'role-grant-permission': 'AuthRoleGrantPermission',
  'role-revoke-permission': 'AuthRoleRevokePermission',
  'member-attributes': 'ClusterMemberAttrSet',
  'member-add': undefined,
  'member-remove': undefined,
  'member-update': undefined,
  'member-promote': undefined,
  'member-keep': undefined,
  bootstrap: undefined,
};
