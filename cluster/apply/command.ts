// Encodes and decodes commands in log entries. This code runs for every write.

import { AssertionError } from 'node:assert';
import { alarmNumber, alarmOfNumber } from '../alarms/alarms.ts';
import { ClusterError, messageOf } from '../errors.ts';
import { authRevision, type Index, leaseId, type MemberId, revision, term } from '../numbers.ts';
import type { Action, Caller, LeaseAction, MaintenanceOperation, MemberChange } from '../operations/action.ts';
import { bigIntToLong, int64ToBigInt, int64ToNumber, toMemberId } from '../wire/fields.ts';
import { quorate } from '../wire/generated/messages.js';
import {
  deleteRangeFromProto,
  deleteRangeToProto,
  putFromProto,
  putToProto,
  txnFromProto,
  txnToProto,
} from '../wire/requests.ts';
import { encodeWithSharedWriter } from '../wire/shared-writer.ts';
import {
  accessDeclarationFromProto,
  authChangeFromProto,
  authChangeMessage,
  bootstrapMessage,
} from './auth-messages.ts';

/**
 * Identifies the caller waiting for the outcome. A proposer must never reuse a `sequence`, not even after a restart: an
 * entry from before the restart may still be committed.
 */
export interface ProposalId {
  readonly proposer: MemberId;
  readonly sequence: number;
}

export interface Command {
  readonly proposal: ProposalId;
  readonly caller: Caller | undefined;
  readonly action: Action;
}

/** @throws {@link ClusterError} `too-many-ops` if transactions are nested too deeply to be decoded again */
export function encodeCommand({ proposal, caller, action }: Command): Uint8Array {
  const message = actionMessage(action);
  message.proposer = bigIntToLong(proposal.proposer);
  message.sequence = proposal.sequence;
  if (caller !== undefined) {
    message.user = caller.user;
    message.authRevision = caller.authRevision;
  }
  try {
    return encodeWithSharedWriter(quorate.Command, message);
  } catch (cause) {
    throw new ClusterError('too-many-ops', 'the transactions are nested too deep', { cause });
  }
}

/**
 * Decodes the entry at `index`. Keys and values are views into `data`, not copies. Throws an AssertionError if the
 * entry contains no command. That means a bug or a damaged log, so the member must not continue.
 */
export function decodeCommand(data: Uint8Array, index: Index): Command {
  try {
    const message = quorate.Command.decode(data);
    return { proposal: proposalOf(message), caller: callerOf(message), action: actionOf(message) };
  } catch (cause) {
    const message = `entry ${index} (${data.length} bytes) contains no command: ${messageOf(cause)}`;
    throw Object.assign(new AssertionError({ message }), { cause });
  }
}

type Message = quorate.Command.$Properties;

const proposalOf = (message: Message): ProposalId => ({
  proposer: toMemberId(message.proposer),
  sequence: int64ToNumber(message.sequence),
});

/** Auth revisions start at 1; 0 means that there is no caller. */
function callerOf(message: Message): Caller | undefined {
  const at = int64ToNumber(message.authRevision);
  return at === 0 ? undefined : { user: message.user ?? '', authRevision: authRevision(at) };
}

function actionMessage(action: Action): Message {
  switch (action.kind) {
    case 'put':
      return { put: putToProto(action) };
    case 'delete-range':
      return { deleteRange: deleteRangeToProto(action) };
    case 'txn':
      return { txn: txnToProto(action) };
    case 'compact':
      return { compact: { revision: action.revision, own: action.own ?? false } };
    case 'bootstrap':
      return { bootstrap: bootstrapMessage(action.access) };
    case 'member-attributes':
      return {
        memberAttributes: { id: bigIntToLong(action.id), name: action.name, clientUrls: [...action.clientUrls] },
      };
    case 'lease-grant':
    case 'lease-revoke':
    case 'lease-expire':
    case 'lease-checkpoint':
      return leaseMessage(action);
    case 'alarm':
      return { alarm: alarmChangeMessage(action) };
    case 'member-add':
    case 'member-remove':
    case 'member-update':
    case 'member-promote':
    case 'member-keep':
      return { memberChange: memberChangeMessage(action) };
    case 'downgrade':
      return { downgrade: { target: action.target ?? '' } };
    default:
      return { auth: authChangeMessage(action) };
  }
}

function actionOf(message: Message): Action {
  if (message.put) return putFromProto(message.put);
  if (message.txn) return txnFromProto(message.txn);
  if (message.deleteRange) return deleteRangeFromProto(message.deleteRange);
  if (message.compact) return compactOf(message.compact);
  if (message.auth) return authChangeFromProto(message.auth);
  if (message.bootstrap) return { kind: 'bootstrap', access: accessDeclarationFromProto(message.bootstrap) };
  if (message.memberAttributes) return memberAttributesOf(message.memberAttributes);
  const leaseAction = leaseActionOf(message);
  if (leaseAction !== undefined) return leaseAction;
  if (message.memberChange) return memberChangeOf(message.memberChange);
  if (message.alarm) return alarmChangeOf(message.alarm);
  if (message.downgrade) return { kind: 'downgrade', target: message.downgrade.target || undefined };
  throw new Error('this version does not know its action');
}

const compactOf = ({ revision: to, own }: quorate.Compact.$Properties): Action => ({
  kind: 'compact',
  revision: revision(int64ToNumber(to)),
  ...(own ? { own } : {}),
});

const memberAttributesOf = ({ id, name, clientUrls }: quorate.MemberAttributes.$Properties): Action => ({
  kind: 'member-attributes',
  id: toMemberId(id),
  name: name ?? '',
  clientUrls: clientUrls ?? [],
});

// Encodes lease actions for log entries.

type Fields = quorate.Command.$Properties;

function leaseMessage(action: LeaseAction): Fields {
  switch (action.kind) {
    case 'lease-grant':
      return { leaseGrant: { id: bigIntToLong(action.id), ttl: action.seconds } };
    case 'lease-revoke':
      return { leaseRevoke: { ids: [bigIntToLong(action.id)] } };
    case 'lease-expire':
      return { leaseRevoke: { ids: action.ids.map(bigIntToLong), term: action.term } };
    case 'lease-checkpoint': {
      const leases = action.leases.map(({ id, seconds }) => ({ id: bigIntToLong(id), seconds }));
      return { leaseCheckpoint: { leases, term: action.term } };
    }
  }
}

/** Returns undefined when the message contains no lease action. */
function leaseActionOf({ leaseGrant, leaseRevoke, leaseCheckpoint }: Fields): LeaseAction | undefined {
  if (leaseGrant)
    return { kind: 'lease-grant', id: leaseId(int64ToBigInt(leaseGrant.id)), seconds: int64ToNumber(leaseGrant.ttl) };
  if (leaseRevoke) {
    const ids = (leaseRevoke.ids ?? []).map((id) => leaseId(int64ToBigInt(id)));
    const decidedIn = int64ToNumber(leaseRevoke.term);
    if (decidedIn > 0) return { kind: 'lease-expire', ids, term: term(decidedIn) };
    const [id, ...more] = ids;
    if (id === undefined || more.length > 0) throw new Error(`a client revokes one lease at a time, not ${ids.length}`);
    return { kind: 'lease-revoke', id };
  }
  if (leaseCheckpoint) {
    const leases = (leaseCheckpoint.leases ?? []).map(({ id, seconds }) => ({
      id: leaseId(int64ToBigInt(id)),
      seconds: int64ToNumber(seconds),
    }));
    return { kind: 'lease-checkpoint', leases, term: term(int64ToNumber(leaseCheckpoint.term)) };
  }
  return undefined;
}

// Encodes alarm changes for log entries.

type AlarmOperation = Extract<MaintenanceOperation, { kind: 'alarm' }>;
type Change = AlarmOperation['change'];

const { Change: number } = quorate.AlarmChange;
const numbers: Readonly<Record<Change, number>> = {
  raise: number.RAISE,
  activate: number.ACTIVATE,
  disarm: number.DISARM,
};

const alarmChangeMessage = ({ change, member, alarm }: AlarmOperation): quorate.AlarmChange.$Properties => ({
  change: numbers[change],
  member: bigIntToLong(member),
  alarm: alarmNumber(alarm),
});

function alarmChangeOf(message: quorate.AlarmChange.$Properties): AlarmOperation {
  const change = (Object.keys(numbers) as Change[]).find((name) => numbers[name] === (message.change ?? 0));
  const alarm = alarmOfNumber(message.alarm ?? 0);
  if (change === undefined || alarm === undefined) {
    throw new Error(`unknown change ${message.change} of alarm ${message.alarm}`);
  }
  return { kind: 'alarm', change, member: toMemberId(message.member), alarm };
}

// Encodes membership changes for log entries.

type MemberFields = quorate.MemberChange.$Properties;
const { Kind: MemberKind } = quorate.MemberChange;

function memberChangeMessage(change: MemberChange): MemberFields {
  const id = bigIntToLong(change.id);
  switch (change.kind) {
    case 'member-add': {
      const { isLearner, maxLearners, strict } = change;
      return { kind: MemberKind.ADD, id, peerUrls: [...change.peerUrls], isLearner, maxLearners, strict };
    }
    case 'member-remove':
      return { kind: MemberKind.REMOVE, id, strict: change.strict };
    case 'member-update':
      return { kind: MemberKind.UPDATE, id, peerUrls: [...change.peerUrls] };
    case 'member-promote':
      return { kind: MemberKind.PROMOTE, id, strict: change.strict };
    case 'member-keep':
      return { kind: MemberKind.KEEP, id };
  }
}

function memberChangeOf(fields: MemberFields): MemberChange {
  const id = toMemberId(fields.id);
  const strict = fields.strict ?? false;
  const peerUrls = fields.peerUrls ?? [];
  switch (fields.kind) {
    case MemberKind.ADD: {
      const isLearner = fields.isLearner ?? false;
      return { kind: 'member-add', id, peerUrls, isLearner, maxLearners: int64ToNumber(fields.maxLearners), strict };
    }
    case MemberKind.REMOVE:
      return { kind: 'member-remove', id, strict };
    case MemberKind.UPDATE:
      return { kind: 'member-update', id, peerUrls };
    case MemberKind.PROMOTE:
      return { kind: 'member-promote', id, strict };
    case MemberKind.KEEP:
      return { kind: 'member-keep', id };
    default:
      throw new Error(`unknown membership change of kind ${fields.kind}`);
  }
}
