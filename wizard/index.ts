// The public API of the `quorate` package: clusters, certificate issuance, member configuration, and a store client.
export {
  type Access,
  type Answered,
  type Bytes,
  type CallOptions,
  type ClientTls,
  ClusterError,
  type ClusterErrorCode,
  type Compare,
  type ConnectOptions,
  connect,
  deleteOperation,
  type EtcdClient,
  everything,
  type KeyRange,
  type KeyValue,
  keysWithPrefix,
  type Operation,
  type Permission,
  putOperation,
  rangeOperation,
} from '#cluster';
export {
  type Authority,
  type Certified,
  type CertifyRequest,
  type CreateAuthorityOptions,
  type CustomProfile,
  createAuthority,
  type Issued,
  type IssueRequest,
  type KeyType,
  type LeafProfile,
  openAuthority,
  PkiError,
  type PkiErrorCode,
  parseCertificateRequest,
} from '#pki';
export {
  type CertificateUnits,
  certificateUnits,
  environmentFile,
  type MemberUnit,
  memberUnit,
  type StaticPod,
  staticPod,
  TemplateError,
  type TemplateErrorCode,
  type TlsSecret,
  tlsSecret,
  type Variables,
} from '#templates';
export { WizardError } from './errors/errors.js';
export { openCluster } from './library/open.js';
export type { ClientKit, Cluster, ClusterStatus, OpenClusterOptions } from './library/types.js';
export type { Change } from './operations/apply/change.js';
