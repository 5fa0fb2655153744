import { ClusterError } from '../errors.ts';
import { formatHexId } from '../numbers.ts';
import type { Action, Alarm, AlarmKind, MaintenanceOperation } from '../operations/action.ts';
import type { Operation } from '../operations/kv.ts';
import type { Table, TableSource } from '../tables.ts';
import { bigIntToLong, toMemberId } from '../wire/fields.ts';
import { etcdserverpb } from '../wire/generated/messages.js';

const { AlarmType } = etcdserverpb;
const numbers: Readonly<Record<AlarmKind, number>> = { 'no-space': AlarmType.NOSPACE, corrupt: AlarmType.CORRUPT };
const kinds = Object.keys(numbers) as readonly AlarmKind[];

/**
 * Converts an alarm to etcd's enum. `alarmOfNumber` converts it back, and returns undefined for NONE and unknown
 * numbers.
 */
export const alarmNumber = (kind: AlarmKind): number => numbers[kind];
export const alarmOfNumber = (number: number): AlarmKind | undefined => kinds.find((kind) => numbers[kind] === number);

/** etcd's name of the alarm. */
export const alarmText = (kind: AlarmKind): string => AlarmType[numbers[kind]] ?? kind;

/** Actions of the KV and Lease services, which a member with corrupt data must refuse. */
const touchesData: ReadonlySet<Action['kind']> = new Set<Action['kind']>([
  'put',
  'delete-range',
  'txn',
  'compact',
  'lease-grant',
  'lease-revoke',
]);

/**
 * The active alarms. Each is stored in the table `alarms`, with etcd's AlarmMember message as both key and value.
 * Because alarms are replicated, all members refuse the same actions from the same log entry on.
 */
export class Alarms {
  #table: Table;
  #raised: readonly Alarm[] = [];

  constructor(tables: TableSource) {
    this.#table = tables('alarms');
    this.#read();
  }

  /** Sorted by alarm, then by member. */
  list(kind?: AlarmKind): readonly Alarm[] {
    return kind === undefined ? this.#raised : this.#raised.filter(({ alarm }) => alarm === kind);
  }

  isRaised(kind: AlarmKind): boolean {
    return this.#raised.some(({ alarm }) => alarm === kind);
  }

  /**
   * Call before an action is applied.
   * @throws {@link ClusterError} `corrupt`, `no-space`
   */
  checkAction(action: Action): void {
    if (this.#raised.length === 0) return;
    if (touchesData.has(action.kind)) this.checkRead();
    if (this.isRaised('no-space') && quotaCostBytes(action) > 0) throw noSpaceError(this.list('no-space'));
  }

  /**
   * Call before keys or leases are read.
   * @throws {@link ClusterError} `corrupt`
   */
  checkRead(): void {
    if (this.#raised.length === 0 || !this.isRaised('corrupt')) return;
    const members = membersOf(this.list('corrupt'));
    throw new ClusterError('corrupt', `the data of member ${members} differs from the other members`, { members });
  }

  /** Raises or disarms an alarm, and returns it. Returns an empty list if the alarm to disarm was not raised. */
  apply({ change, member, alarm }: Extract<MaintenanceOperation, { kind: 'alarm' }>): readonly Alarm[] {
    const key = tableKey({ member, alarm });
    const raised = this.#table.get(key) !== undefined;
    if (change === 'disarm' && !raised) return [];
    if (change === 'disarm') this.#table.delete(key);
    else if (!raised) this.#table.put(key, key);
    this.#read();
    return [{ member, alarm }];
  }

  /** Switches to the table of an installed snapshot. */
  reload(tables: TableSource): void {
    this.#table = tables('alarms');
    this.#read();
  }

  #read(): void {
    this.#raised = [...this.#table.range()].map(([key]) => alarmOf(key)).sort(inOrder);
  }
}

export const noSpaceError = (alarms: readonly Alarm[]): ClusterError =>
  new ClusterError('no-space', `the store of member ${membersOf(alarms)} has reached its quota`, {
    hint: 'compact, defragment every member, then disarm: etcdctl compaction, defrag, alarm disarm',
  });

const membersOf = (alarms: readonly Alarm[]): string => alarms.map(({ member }) => formatHexId(member)).join(', ');

const inOrder = (a: Alarm, b: Alarm): number =>
  numbers[a.alarm] - numbers[b.alarm] || (a.member < b.member ? -1 : a.member > b.member ? 1 : 0);

const tableKey = ({ member, alarm }: Alarm): Uint8Array =>
  etcdserverpb.AlarmMember.encode({ memberID: bigIntToLong(member), alarm: numbers[alarm] }).finish();

function alarmOf(key: Uint8Array): Alarm {
  const { memberID, alarm: number } = etcdserverpb.AlarmMember.decode(key);
  const alarm = alarmOfNumber(number);
  if (alarm === undefined) throw new Error(`the alarm table contains an alarm with the unknown number ${number}`);
  return { member: toMemberId(memberID), alarm };
}

/** etcd's estimate of the storage overhead of a record, besides key and value. */
const recordBytes = 256;
/** etcd's estimate for a lease. */
const leaseBytes = 64;

/**
 * Bytes that an action may add to the store, by etcd's estimate. For a txn: the more expensive branch, including nested
 * txns. Actions that cost 0 are allowed even when the store is full.
 */
export function quotaCostBytes(action: Action | Operation): number {
  switch (action.kind) {
    case 'put':
      return recordBytes + action.key.length + action.value.length;
    case 'txn':
      return Math.max(sum(action.success), sum(action.failure));
    case 'lease-grant':
      return leaseBytes;
    default:
      return 0;
  }
}

const sum = (operations: readonly Operation[]): number =>
  operations.reduce((total, operation) => total + quotaCostBytes(operation), 0);
