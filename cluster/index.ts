// The public interface of cluster/ for clients (`#cluster`).

export { keyFromLatin1, keyToLatin1 } from './bytes.js';
export type { AuthClient, AuthState } from './client/auth-calls.js';
export type { CallOptions, ClientTls } from './client/channel.js';
/** @internal */
export { ChannelPool } from './client/channel-pool.js';
export {
  type Answered,
  type ConnectOptions,
  connect,
  EtcdClient,
  type HashKvResult,
  type Health,
  type LeaseInfo,
  type MemberInfo,
  type MemberStatus,
  type RaisedAlarm,
  type SnapshotChunk,
} from './client/client.js';
export { findEtcdctlProxy } from './client/endpoint.js';
export {
  type ConnectionFailure,
  connectionFailureOf,
  connectionFailuresOf,
  hasServerResponded,
  isHandshakeFailure,
} from './client/failure.js';
export { withTimeout } from './deadline.js';
export { ClusterError, type ClusterErrorCode, hasCode } from './errors.js';
export { findPortOwner } from './listener/port-holder.js';
export { formatHexId, type Revision, revision } from './numbers.js';
export type { Access, AccessDeclaration, Permission } from './operations/action.js';
export { type EndDate, endDatePrefix, endDateRole, parseEndDateRole } from './operations/end-dates.js';
export {
  containsKey,
  coversIntervals,
  type Interval,
  type IntervalSet,
  intervalOf,
  subtractIntervals,
  union,
} from './operations/intervals.js';
export type {
  Compare,
  KeyRange,
  KeyValue,
  Operation,
  ResponseHeader,
  WatchEvent,
  WatchRange,
} from './operations/kv.js';
export {
  type Bytes,
  deleteOperation,
  everything,
  keysWithPrefix,
  putOperation,
  rangeOperation,
} from './operations/kv.js';
