import type { Action } from './action.ts';
import type { KeyRange, Operation, Range, Txn } from './kv.ts';

// Describes requests for logs: keys and sizes in etcd's notation, never values, passwords or anything derived from
// them.

const maxKey = 128;
const maxOperations = 16;

/** Quotes a key. Bytes that are not valid UTF-8 are escaped as in Go; long keys are truncated. */
export function describeKey(key: Uint8Array): string {
  const shown = Buffer.from(key.subarray(0, maxKey));
  const text = shown.toString();
  const isText = key.length > maxKey || Buffer.from(text).equals(shown);
  const plain = isText ? JSON.stringify(text) : `"${[...shown].map(escaped).join('')}"`;
  return key.length > maxKey ? `${plain}... (${key.length} bytes)` : plain;
}

const escaped = (byte: number): string =>
  byte >= 0x20 && byte < 0x7f && byte !== 0x22 && byte !== 0x5c
    ? String.fromCharCode(byte)
    : `\\x${byte.toString(16).padStart(2, '0')}`;

const rangeText = ({ key, end }: KeyRange): string =>
  `key:${describeKey(key)}${end === undefined || end.length === 0 ? '' : ` range_end:${describeKey(end)}`}`;

const flag = (name: string, value: boolean | number | bigint): string =>
  value === false || value === 0 || value === 0n ? '' : ` ${name}:${value}`;

const readText = (range: Range): string =>
  `range:<${rangeText(range)}${flag('limit', range.limit)}${flag('revision', range.revision)}` +
  `${flag('serializable', range.serializable)}${flag('keys_only', range.keysOnly)}${flag('count_only', range.countOnly)} >`;

export function describeOperation(operation: Operation): string {
  switch (operation.kind) {
    case 'range':
      return readText(operation);
    case 'put':
      return `put:<${rangeText(operation)} value_size:${operation.value.length}${flag('lease', operation.lease)} >`;
    case 'delete-range':
      return `delete_range:<${rangeText(operation)} >`;
    case 'txn':
      return txnText(operation);
  }
}

function txnText({ compare, success, failure }: Txn): string {
  const compared = listText('compare', compare.map(rangeText));
  return `txn:<${compared}${listText('success', success.map(describeOperation))}${listText('failure', failure.map(describeOperation))}>`;
}

function listText(name: string, items: readonly string[]): string {
  if (items.length === 0) return '';
  const more = items.length > maxOperations ? ` and ${items.length - maxOperations} more` : '';
  return `${name}:<${items.slice(0, maxOperations).join(' ')}${more}> `;
}

export function describeAction(action: Action): string {
  switch (action.kind) {
    case 'put':
    case 'delete-range':
    case 'txn':
      return describeOperation(action);
    case 'compact':
      return `compaction:<revision:${action.revision} >`;
    default: {
      // Only the names of users and roles are shown, because other fields may be secret.
      const { user, role } = action as { readonly user?: string; readonly role?: string };
      const named = [user && `user:${JSON.stringify(user)}`, role && `role:${JSON.stringify(role)}`].filter(Boolean);
      return `${action.kind}:<${named.join(' ')}>`;
    }
  }
}
