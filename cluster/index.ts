// The public interface of cluster/ for clients (`#cluster`).

export { keyBytes, keyText } from './bytes.js';
export type { AuthCalls, AuthState } from './client/auth-calls.js';
export type { CallOptions, ClientTls } from './client/channel.js';
export {
  type Answered,
  type ConnectOptions,
  connect,
  EtcdClient,
  type Health,
  type KeysHash,
  type LeaseInfo,
  type MemberInfo,
  type MemberStatus,
  type RaisedAlarm,
  type SnapshotPiece,
} from './client/client.js';
export { within } from './deadline.js';
export { ClusterError, type ClusterErrorCode } from './errors.js';
export { portHolder } from './listener/port-holder.js';
export { idText, type Revision, revision } from './numbers.js';
export type { Access, Permission } from './operations/action.js';
export { contains, covers, type Interval, type Intervals, intervalOf, minus, union } from './operations/intervals.js';
export type { AnswerHeader, Compare, KeyRange, KeyValue, Operation, WatchEvent, WatchRange } from './operations/kv.js';
export {
  type Bytes,
  everything,
  keysWithPrefix,
  put as putOperation,
  range as rangeOperation,
} from './operations/kv.js';
