import { type LeaseId, leaseId, type MemberId, memberId, type Revision, type Term, term } from '../numbers.ts';
import {
  type Bytes,
  type Compare,
  type DeleteRangeResult,
  deleteOperation,
  type KeyRange,
  type KeyValue,
  type Operation,
  type PutResult,
  putOperation,
  type Range,
  type RangeResult,
  type ResponseHeader,
  rangeOperation,
  type TxnResult,
  toBytes,
  type WatchEvent,
  type WatchRange,
} from '../operations/kv.ts';
import { bigIntToLong, int64ToBigInt, int64ToNumber } from '../wire/fields.ts';
import { etcdserverpb } from '../wire/generated/messages.js';
import { deleteRangeToProto, putToProto, rangeToProto, txnToProto } from '../wire/requests.ts';
import { deleteRangeResultOf, headerOf, putResultOf, rangeResultOf, txnResultOf } from '../wire/responses.ts';
import { clusterMethods, healthMethods, kvMethods, leaseMethods, maintenanceMethods } from '../wire/services.ts';
import { AuthClient } from './auth-calls.ts';
import type { CallOptions, ClientTls, TransportOptions } from './channel.ts';
import type { ChannelPool } from './channel-pool.ts';
import { FailoverCaller, type Login } from './cluster-calls.ts';
import { watch } from './watch.ts';

export interface ConnectOptions extends TransportOptions {
  /** `https://host:port`, `http://host:port` (unencrypted), or `host:port`, which is encrypted if `tls` is given. */
  readonly endpoints: readonly string[];
  readonly tls?: ClientTls;
  /** A token from `auth.authenticate`. Not needed when a certificate's common name is the user. */
  readonly token?: string;
}

export type Answered<Result> = Result & { readonly header: ResponseHeader };

/** A member's status. Fields that older etcd versions do not send are '' or 0. */
export interface MemberStatus {
  readonly header: ResponseHeader;
  readonly version: string;
  readonly dbSize: number;
  readonly dbSizeInUse: number;
  /** 0 when there is no leader. */
  readonly leader: MemberId;
  readonly term: Term;
  readonly index: number;
  readonly appliedIndex: number;
  readonly learner: boolean;
  readonly errors: readonly string[];
  /** Active alarms of the whole cluster. */
  readonly alarms: readonly RaisedAlarm[];
  /** The version for which a downgrade is enabled, such as `3.6.0`. etcd reports it since 3.6. */
  readonly downgradeTarget?: string;
}

export interface RaisedAlarm {
  readonly member: MemberId;
  readonly kind: 'NOSPACE' | 'CORRUPT';
}

/** Parses an alarm from the errors in a member's status. Unlike the Alarm method, the status needs no leader. */
function alarmIn(error: string): RaisedAlarm[] {
  const [, id = '0', kind] = /^(?:memberID:(\d{1,20}) +)?alarm:(\w+)/.exec(error) ?? [];
  return kind === 'NOSPACE' || kind === 'CORRUPT' ? [{ member: memberId(BigInt.asUintN(64, BigInt(id))), kind }] : [];
}

export interface MemberInfo {
  readonly id: MemberId;
  /** '' until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  readonly learner: boolean;
}

/** A part of a snapshot. `version` is '' for etcd before 3.6, which does not send the storage version. */
export interface SnapshotChunk {
  readonly bytes: Uint8Array;
  /** Bytes of the database that follow this piece. */
  readonly remaining: number;
  readonly version: string;
}

export interface HashKvResult {
  readonly header: ResponseHeader;
  /** CRC-32C */
  readonly hash: number;
  /** -1 when nothing was ever compacted. */
  readonly compactRevision: number;
}

export interface LeaseInfo {
  readonly id: LeaseId;
  /** Remaining time to live. */
  readonly ttlSeconds: number;
  /** The attached keys, which are deleted with the lease. */
  readonly keys: readonly Uint8Array[];
}

export type Health = 'serving' | 'not-serving' | 'unknown';

const healths: readonly Health[] = ['unknown', 'serving', 'not-serving'];

/** A client for any server of etcd's v3 API, 3.4 or later. All calls throw ClusterError. */
export class EtcdClient implements AsyncDisposable {
  /** Users, roles, permissions, and enabling auth. */
  readonly auth: AuthClient;
  readonly #calls: FailoverCaller;

  private constructor(calls: FailoverCaller) {
    this.#calls = calls;
    this.auth = new AuthClient(calls);
  }

  /**
   * Creates a client, which connects on the first call.
   * @throws {@link ClusterError} `invalid-argument` for an invalid endpoint
   */
  static connect(options: ConnectOptions): EtcdClient {
    return EtcdClient.connectIn(undefined, options);
  }

  /** @internal Uses the pool's connections, which stay open when the client is closed. */
  static connectIn(pool: ChannelPool | undefined, { endpoints, tls, token, ...transport }: ConnectOptions): EtcdClient {
    return new EtcdClient(new FailoverCaller(endpoints, tls, token, transport, pool));
  }

  get endpoints(): readonly string[] {
    return this.#calls.endpoints;
  }

  /** @internal After a successful call without an endpoint, the one that has answered. */
  get preferredEndpoint(): string {
    return this.#calls.preferredEndpoint;
  }

  /** Uses this token from now on; undefined for none. */
  useToken(token: string | undefined): void {
    this.#calls.token = token;
  }

  /** @internal Signs in with this password if a request is rejected without it. */
  useLogin(login: Login | undefined): void {
    this.#calls.login = login;
  }

  /** Reads a single key. */
  async get(key: Bytes, options?: CallOptions): Promise<KeyValue | undefined> {
    const { kvs } = await this.range({ key: toBytes(key) }, options);
    return kvs[0];
  }

  /** Omitted options have etcd's defaults: linearizable, latest revision, no limit. */
  async range(what: KeyRange & Partial<Range>, options?: CallOptions): Promise<Answered<RangeResult>> {
    const response = await this.#calls.anywhere(
      kvMethods.range,
      rangeToProto(rangeOperation(what)),
      'repeatable',
      options,
    );
    return { ...rangeResultOf(response), header: headerOf(response.header) };
  }

  async put(key: Bytes, value: Bytes, options?: CallOptions): Promise<Answered<PutResult>> {
    const response = await this.#calls.anywhere(kvMethods.put, putToProto(putOperation(key, value)), 'once', options);
    return { ...putResultOf(response), header: headerOf(response.header) };
  }

  /** Deletes a key or a range of keys. */
  async delete(what: Bytes | KeyRange, options?: CallOptions): Promise<Answered<DeleteRangeResult>> {
    const request = deleteRangeToProto(deleteOperation(what));
    const response = await this.#calls.anywhere(kvMethods.deleteRange, request, 'once', options);
    return { ...deleteRangeResultOf(response), header: headerOf(response.header) };
  }

  /**
   * Watches a range of keys. Ends when the caller stops reading or `signal` aborts.
   * @throws {@link ClusterError} `permission-denied`, `compacted`, `connection-failed` when no member answers any more
   */
  watch(range: WatchRange, options?: CallOptions): AsyncGenerator<readonly WatchEvent[]> {
    return watch(this.#calls, range, options);
  }

  /** Executes `success` if all of `compare` are true, otherwise `failure`. */
  async txn(
    txn: {
      readonly compare?: readonly Compare[];
      readonly success?: readonly Operation[];
      readonly failure?: readonly Operation[];
    },
    options?: CallOptions,
  ): Promise<Answered<TxnResult>> {
    const request = txnToProto({ kind: 'txn', compare: [], success: [], failure: [], ...txn });
    const response = await this.#calls.anywhere(kvMethods.txn, request, 'once', options);
    return { ...txnResultOf(response), header: headerOf(response.header) };
  }

  /** Compacts the history before revision `at`. With `physical`, resolves after the data was removed from the disk. */
  async compact(at: Revision, options: CallOptions & { readonly physical?: boolean } = {}): Promise<void> {
    const request = { revision: at, physical: options.physical ?? false };
    await this.#calls.anywhere(kvMethods.compact, request, 'once', options);
  }

  /** The status of a single member. */
  async status(endpoint: string, options?: CallOptions): Promise<MemberStatus> {
    const response = await this.#calls.at(endpoint, maintenanceMethods.status, {}, options);
    return {
      header: headerOf(response.header),
      version: response.version,
      dbSize: int64ToNumber(response.dbSize),
      dbSizeInUse: int64ToNumber(response.dbSizeInUse),
      leader: memberId(int64ToBigInt(response.leader)),
      term: term(int64ToNumber(response.raftTerm)),
      index: int64ToNumber(response.raftIndex),
      appliedIndex: int64ToNumber(response.raftAppliedIndex),
      learner: response.isLearner,
      errors: response.errors,
      alarms: response.errors.flatMap(alarmIn),
      ...(response.downgradeInfo?.enabled === true && { downgradeTarget: response.downgradeInfo.targetVersion ?? '' }),
    };
  }

  /** Ids of all leases. etcd does not record who granted them. */
  async leases(options?: CallOptions): Promise<readonly LeaseId[]> {
    const { leases } = await this.#calls.anywhere(leaseMethods.leaseLeases, {}, 'repeatable', options);
    return leases.map(({ ID }) => leaseId(int64ToBigInt(ID)));
  }

  /** Undefined when the lease has expired or never existed. */
  async lease(id: LeaseId, options?: CallOptions): Promise<LeaseInfo | undefined> {
    const request = { ID: bigIntToLong(id), keys: true };
    const response = await this.#calls.anywhere(leaseMethods.leaseTimeToLive, request, 'repeatable', options);
    const ttlSeconds = int64ToNumber(response.TTL);
    return ttlSeconds < 0 ? undefined : { id, ttlSeconds, keys: response.keys };
  }

  async memberList(options?: CallOptions & { readonly serializable?: boolean }): Promise<readonly MemberInfo[]> {
    const response = await this.#calls.anywhere(
      clusterMethods.memberList,
      { linearizable: options?.serializable !== true },
      'repeatable',
      options,
    );
    return response.members.map((member) => ({
      id: memberId(int64ToBigInt(member.ID)),
      name: member.name ?? '',
      peerUrls: member.peerURLs ?? [],
      clientUrls: member.clientURLs ?? [],
      learner: member.isLearner ?? false,
    }));
  }

  /** Adds a member to the cluster, before it is started. */
  async memberAdd(peerUrls: readonly string[], learner: boolean, options?: CallOptions): Promise<MemberId> {
    const request = { peerURLs: [...peerUrls], isLearner: learner };
    const { member } = await this.#calls.anywhere(clusterMethods.memberAdd, request, 'once', options);
    return memberId(int64ToBigInt(member?.ID));
  }

  async memberRemove(id: MemberId, options?: CallOptions): Promise<void> {
    await this.#calls.anywhere(clusterMethods.memberRemove, { ID: bigIntToLong(id) }, 'once', options);
  }

  /** Changes a member's peer URLs. */
  async memberUpdate(id: MemberId, peerUrls: readonly string[], options?: CallOptions): Promise<void> {
    const request = { ID: bigIntToLong(id), peerURLs: [...peerUrls] };
    await this.#calls.anywhere(clusterMethods.memberUpdate, request, 'repeatable', options);
  }

  /**
   * Promotes a learner to voter.
   * @param endpoint - the leader's endpoint, because followers of etcd 3.4 do not forward the request
   * @throws {@link ClusterError} `learner-not-ready` while it is behind the leader
   */
  async memberPromote(endpoint: string, id: MemberId, options?: CallOptions): Promise<void> {
    await this.#calls.at(endpoint, clusterMethods.memberPromote, { ID: bigIntToLong(id) }, options);
  }

  /**
   * Transfers the leadership to a voter.
   * @param endpoint - the leader's endpoint
   * @internal
   */
  async moveLeader(endpoint: string, id: MemberId, options?: CallOptions): Promise<void> {
    await this.#calls.at(endpoint, maintenanceMethods.moveLeader, { targetID: bigIntToLong(id) }, options);
  }

  /**
   * Downloads one member's store as a file that etcd's tools can restore: the database, followed by its SHA-256.
   * `timeoutMs` applies to each piece; the first one is sent after the member has written the whole file.
   */
  async *snapshot(endpoint: string, options?: CallOptions): AsyncGenerator<SnapshotChunk> {
    const messages = this.#calls.streamAt(endpoint, maintenanceMethods.snapshot, {}, options);
    for await (const { blob, remainingBytes, version } of messages) {
      yield { bytes: blob, remaining: int64ToNumber(remainingBytes), version };
    }
  }

  /** Returns a member's unused space to its file system. The member answers no other request meanwhile. */
  async defragment(endpoint: string, options?: CallOptions): Promise<void> {
    await this.#calls.at(endpoint, maintenanceMethods.defragment, {}, options);
  }

  /** Clears an alarm of `MemberStatus.alarms`. A member raises it again if its cause remains. */
  async disarm({ member, kind }: RaisedAlarm, options?: CallOptions): Promise<void> {
    const action = etcdserverpb.AlarmRequest.AlarmAction.DEACTIVATE;
    const request = { action, memberID: bigIntToLong(member), alarm: etcdserverpb.AlarmType[kind] };
    await this.#calls.anywhere(maintenanceMethods.alarm, request, 'repeatable', options);
  }

  /** The cluster's active alarms. Unlike a member's status, this request passes through the Raft log. */
  async alarms(options?: CallOptions): Promise<readonly RaisedAlarm[]> {
    const request = { action: etcdserverpb.AlarmRequest.AlarmAction.GET };
    const { alarms } = await this.#calls.anywhere(maintenanceMethods.alarm, request, 'repeatable', options);
    return alarms.map(({ memberID, alarm }) => ({
      member: memberId(int64ToBigInt(memberID)),
      kind: alarm === etcdserverpb.AlarmType.CORRUPT ? 'CORRUPT' : 'NOSPACE',
    }));
  }

  /** Makes etcd convert its data for the previous minor version, such as `3.5`. */
  async enableDowngrade(version: string, options?: CallOptions): Promise<void> {
    const request = { action: etcdserverpb.DowngradeRequest.DowngradeAction.ENABLE, version };
    await this.#calls.anywhere(maintenanceMethods.downgrade, request, 'repeatable', options);
  }

  async cancelDowngrade(options?: CallOptions): Promise<void> {
    const request = { action: etcdserverpb.DowngradeRequest.DowngradeAction.CANCEL };
    await this.#calls.anywhere(maintenanceMethods.downgrade, request, 'repeatable', options);
  }

  /** Checksum of one member's keys and their history up to a revision, which is equal on all members. */
  async hashKeys(endpoint: string, at?: Revision, options?: CallOptions): Promise<HashKvResult> {
    const response = await this.#calls.at(endpoint, maintenanceMethods.hashKV, { revision: at ?? 0 }, options);
    const { hash, compactRevision, header } = response;
    return { hash, compactRevision: int64ToNumber(compactRevision), header: headerOf(header) };
  }

  /** Queries gRPC's health service of one member, which does not check the quorum. */
  async health(endpoint: string, options?: CallOptions): Promise<Health> {
    const { status } = await this.#calls.at(endpoint, healthMethods.check, { service: '' }, options);
    return healths[status] ?? 'unknown';
  }

  close(): void {
    this.#calls.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }
}

/** @see EtcdClient.connect */
export const connect = (options: ConnectOptions): EtcdClient => EtcdClient.connect(options);
