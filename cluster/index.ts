// The public interface of cluster/ for clients (`#cluster`).

export { keyFromLatin1, keyToLatin1 } from './bytes.ts';
export type { AuthClient, AuthState } from './client/auth-calls.ts';
export type { CallOptions, ClientTls } from './client/channel.ts';
/** @internal */
export { ChannelPool } from './client/channel-pool.ts';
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
} from './client/client.ts';
export { findEtcdctlProxy } from './client/endpoint.ts';
export {
  type ConnectionFailure,
  connectionFailureOf,
  connectionFailuresOf,
  hasServerResponded,
  isHandshakeFailure,
} from './client/failure.ts';
export { withTimeout } from './deadline.ts';
export { ClusterError, type ClusterErrorCode, hasCode } from './errors.ts';
export { findPortOwner } from './listener/port-holder.ts';
export { formatHexId, type Revision, revision } from './numbers.ts';
export type { Access, AccessDeclaration, Permission } from './operations/action.ts';
export { type EndDate, endDatePrefix, endDateRole, parseEndDateRole } from './operations/end-dates.ts';
export {
  containsKey,
  coversIntervals,
  type Interval,
  type IntervalSet,
  intervalOf,
  subtractIntervals,
  union,
} from './operations/intervals.ts';
export type {
  Compare,
  KeyRange,
  KeyValue,
  Operation,
  ResponseHeader,
  WatchEvent,
  WatchRange,
} from './operations/kv.ts';
export {
  type Bytes,
  deleteOperation,
  everything,
  keysWithPrefix,
  putOperation,
  rangeOperation,
} from './operations/kv.ts';
