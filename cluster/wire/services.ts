import { etcdserverpb, grpc, v3electionpb, v3lockpb } from './generated/messages.js';
import { bidirectionalMethod, serverStreamMethod, unaryMethod } from './method.ts';

// The methods of etcd's services (etcd 3.7) and of gRPC's health service.

const pb = etcdserverpb;
const health = grpc.health.v1;

export const kvMethods = {
  range: unaryMethod('/etcdserverpb.KV/Range', pb.RangeRequest, pb.RangeResponse),
  rangeStream: serverStreamMethod('/etcdserverpb.KV/RangeStream', pb.RangeRequest, pb.RangeStreamResponse),
  put: unaryMethod('/etcdserverpb.KV/Put', pb.PutRequest, pb.PutResponse),
  deleteRange: unaryMethod('/etcdserverpb.KV/DeleteRange', pb.DeleteRangeRequest, pb.DeleteRangeResponse),
  txn: unaryMethod('/etcdserverpb.KV/Txn', pb.TxnRequest, pb.TxnResponse),
  compact: unaryMethod('/etcdserverpb.KV/Compact', pb.CompactionRequest, pb.CompactionResponse),
};

export const watchMethods = {
  watch: bidirectionalMethod('/etcdserverpb.Watch/Watch', pb.WatchRequest, pb.WatchResponse),
};

export const leaseMethods = {
  leaseGrant: unaryMethod('/etcdserverpb.Lease/LeaseGrant', pb.LeaseGrantRequest, pb.LeaseGrantResponse),
  leaseRevoke: unaryMethod('/etcdserverpb.Lease/LeaseRevoke', pb.LeaseRevokeRequest, pb.LeaseRevokeResponse),
  leaseKeepAlive: bidirectionalMethod(
    '/etcdserverpb.Lease/LeaseKeepAlive',
    pb.LeaseKeepAliveRequest,
    pb.LeaseKeepAliveResponse,
  ),
  leaseTimeToLive: unaryMethod(
    '/etcdserverpb.Lease/LeaseTimeToLive',
    pb.LeaseTimeToLiveRequest,
    pb.LeaseTimeToLiveResponse,
  ),
  leaseLeases: unaryMethod('/etcdserverpb.Lease/LeaseLeases', pb.LeaseLeasesRequest, pb.LeaseLeasesResponse),
};

export const clusterMethods = {
  memberAdd: unaryMethod('/etcdserverpb.Cluster/MemberAdd', pb.MemberAddRequest, pb.MemberAddResponse),
  memberRemove: unaryMethod('/etcdserverpb.Cluster/MemberRemove', pb.MemberRemoveRequest, pb.MemberRemoveResponse),
  memberUpdate: unaryMethod('/etcdserverpb.Cluster/MemberUpdate', pb.MemberUpdateRequest, pb.MemberUpdateResponse),
  memberList: unaryMethod('/etcdserverpb.Cluster/MemberList', pb.MemberListRequest, pb.MemberListResponse),
  memberPromote: unaryMethod('/etcdserverpb.Cluster/MemberPromote', pb.MemberPromoteRequest, pb.MemberPromoteResponse),
};

export const maintenanceMethods = {
  alarm: unaryMethod('/etcdserverpb.Maintenance/Alarm', pb.AlarmRequest, pb.AlarmResponse),
  status: unaryMethod('/etcdserverpb.Maintenance/Status', pb.StatusRequest, pb.StatusResponse),
  defragment: unaryMethod('/etcdserverpb.Maintenance/Defragment', pb.DefragmentRequest, pb.DefragmentResponse),
  hash: unaryMethod('/etcdserverpb.Maintenance/Hash', pb.HashRequest, pb.HashResponse),
  hashKV: unaryMethod('/etcdserverpb.Maintenance/HashKV', pb.HashKVRequest, pb.HashKVResponse),
  snapshot: serverStreamMethod('/etcdserverpb.Maintenance/Snapshot', pb.SnapshotRequest, pb.SnapshotResponse),
  moveLeader: unaryMethod('/etcdserverpb.Maintenance/MoveLeader', pb.MoveLeaderRequest, pb.MoveLeaderResponse),
  downgrade: unaryMethod('/etcdserverpb.Maintenance/Downgrade', pb.DowngradeRequest, pb.DowngradeResponse),
};

export const authMethods = {
  authEnable: unaryMethod('/etcdserverpb.Auth/AuthEnable', pb.AuthEnableRequest, pb.AuthEnableResponse),
  authDisable: unaryMethod('/etcdserverpb.Auth/AuthDisable', pb.AuthDisableRequest, pb.AuthDisableResponse),
  authStatus: unaryMethod('/etcdserverpb.Auth/AuthStatus', pb.AuthStatusRequest, pb.AuthStatusResponse),
  authenticate: unaryMethod('/etcdserverpb.Auth/Authenticate', pb.AuthenticateRequest, pb.AuthenticateResponse),
  userAdd: unaryMethod('/etcdserverpb.Auth/UserAdd', pb.AuthUserAddRequest, pb.AuthUserAddResponse),
  userGet: unaryMethod('/etcdserverpb.Auth/UserGet', pb.AuthUserGetRequest, pb.AuthUserGetResponse),
  userList: unaryMethod('/etcdserverpb.Auth/UserList', pb.AuthUserListRequest, pb.AuthUserListResponse),
  userDelete: unaryMethod('/etcdserverpb.Auth/UserDelete', pb.AuthUserDeleteRequest, pb.AuthUserDeleteResponse),
  userChangePassword: unaryMethod(
    '/etcdserverpb.Auth/UserChangePassword',
    pb.AuthUserChangePasswordRequest,
    pb.AuthUserChangePasswordResponse,
  ),
  userGrantRole: unaryMethod(
    '/etcdserverpb.Auth/UserGrantRole',
    pb.AuthUserGrantRoleRequest,
    pb.AuthUserGrantRoleResponse,
  ),
  userRevokeRole: unaryMethod(
    '/etcdserverpb.Auth/UserRevokeRole',
    pb.AuthUserRevokeRoleRequest,
    pb.AuthUserRevokeRoleResponse,
  ),
  roleAdd: unaryMethod('/etcdserverpb.Auth/RoleAdd', pb.AuthRoleAddRequest, pb.AuthRoleAddResponse),
  roleGet: unaryMethod('/etcdserverpb.Auth/RoleGet', pb.AuthRoleGetRequest, pb.AuthRoleGetResponse),
  roleList: unaryMethod('/etcdserverpb.Auth/RoleList', pb.AuthRoleListRequest, pb.AuthRoleListResponse),
  roleDelete: unaryMethod('/etcdserverpb.Auth/RoleDelete', pb.AuthRoleDeleteRequest, pb.AuthRoleDeleteResponse),
  roleGrantPermission: unaryMethod(
    '/etcdserverpb.Auth/RoleGrantPermission',
    pb.AuthRoleGrantPermissionRequest,
    pb.AuthRoleGrantPermissionResponse,
  ),
  roleRevokePermission: unaryMethod(
    '/etcdserverpb.Auth/RoleRevokePermission',
    pb.AuthRoleRevokePermissionRequest,
    pb.AuthRoleRevokePermissionResponse,
  ),
};

export const lockMethods = {
  lock: unaryMethod('/v3lockpb.Lock/Lock', v3lockpb.LockRequest, v3lockpb.LockResponse),
  unlock: unaryMethod('/v3lockpb.Lock/Unlock', v3lockpb.UnlockRequest, v3lockpb.UnlockResponse),
};

export const electionMethods = {
  campaign: unaryMethod('/v3electionpb.Election/Campaign', v3electionpb.CampaignRequest, v3electionpb.CampaignResponse),
  proclaim: unaryMethod('/v3electionpb.Election/Proclaim', v3electionpb.ProclaimRequest, v3electionpb.ProclaimResponse),
  leader: unaryMethod('/v3electionpb.Election/Leader', v3electionpb.LeaderRequest, v3electionpb.LeaderResponse),
  observe: serverStreamMethod(
    '/v3electionpb.Election/Observe',
    v3electionpb.LeaderRequest,
    v3electionpb.LeaderResponse,
  ),
  resign: unaryMethod('/v3electionpb.Election/Resign', v3electionpb.ResignRequest, v3electionpb.ResignResponse),
};

export const healthMethods = {
  check: unaryMethod('/grpc.health.v1.Health/Check', health.HealthCheckRequest, health.HealthCheckResponse),
  list: unaryMethod('/grpc.health.v1.Health/List', health.HealthListRequest, health.HealthListResponse),
  watch: serverStreamMethod('/grpc.health.v1.Health/Watch', health.HealthCheckRequest, health.HealthCheckResponse),
};
