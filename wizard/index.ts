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
  type EtcdClient,
  everything,
  type KeyRange,
  type KeyValue,
  keysWithPrefix,
  type Operation,
  type Permission,
  putOperation,
} from '#cluster';
export {
  type Authority,
  type Certified,
  type CertifyRequest,
  type CreateAuthorityOptions,
  type CustomProfile,
  type Issued,
  type IssueRequest,
  type KeyType,
  type LeafProfile,
  PkiError,
  type PkiErrorCode,
  parseCertificateRequest,
} from '#pki';
export {
  type CertificateUnits,
  environmentFile,
  type MemberUnit,
  type StaticPod,
  TemplateError,
  type TemplateErrorCode,
  type TlsSecret,
  type Variables,
} from '#templates';
export { createAuthority, openAuthority } from './library/authority.ts';
export { connect, deleteOperation, rangeOperation } from './library/client.ts';
export { openCluster } from './library/open.ts';
export { certificateUnits, memberUnit, staticPod, tlsSecret } from './library/templates.ts';
export type { ClientKit, Cluster, ClusterStatus, OpenClusterOptions } from './library/types.ts';
export type { Change } from './operations/edits/change.ts';
export { WizardError } from './util/errors/errors.ts';
