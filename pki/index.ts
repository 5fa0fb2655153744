// The public interface of the pki wing.
export {
  Authority,
  type CreateAuthorityOptions,
  createAuthority,
  type Delegation,
  type Issued,
  type IssueRequest,
  openAuthority,
  openLedger,
} from './authority/authority.js';
export { ClientAuthority, type ClientRequest, recordIssued } from './authority/client-authority.js';
export {
  type AuthorityState,
  authorityFiles,
  authorityState,
  authorityWaiting,
  readTrust,
} from './authority/folder.js';
export {
  type AuthorityRequest,
  type ImportOptions,
  type InstallOptions,
  importAuthority,
  installAuthority,
  requestAuthority,
} from './authority/import.js';
export { changePassphrase, type PassphraseChange } from './authority/key.js';
export type { Certified } from './authority/leaf.js';
export { openAuthorityKey } from './authority/opened-key.js';
export { passphraseReasons } from './authority/passphrase.js';
export { type RenewListOptions, renewRevocationList } from './authority/revocation-list.js';
export { type ClientFilePaths, type ClientFiles, readClientFiles } from './bundles/client-files.js';
export { makeCertificateRequest, type NewCertificateRequest } from './bundles/csr-make.js';
export {
  type ExistingKeyPair,
  type KeyPair,
  type KeyPairPaths,
  keyPairFindings,
  observeCertified,
  observeKeyPair,
  readKeyIfPresent,
  readPrivateKey,
  replaceKeyPair,
  writeKeyPair,
  writeNewCertificate,
  writeRequest,
} from './bundles/key-pair.js';
export {
  makePkcs12,
  makeTruststore,
  type Pkcs12Options,
  pkcs12PasswordProblem,
  type TruststoreOptions,
} from './bundles/pkcs12.js';
export { type PlacedFile, type PlaceOptions, placeFiles } from './bundles/place.js';
export { type ErrorDetails, PkiError, type PkiErrorCode } from './errors.js';
export {
  changeTimeOf,
  isFolder,
  isSpecial,
  isTaken,
  listFolder,
  modeOf,
  readBytes,
  readText,
  readTextIfPresent,
  textSizeMax,
} from './files/read-files.js';
export { sweepFolder } from './files/temporary-files.js';
export { decodeText, isMarkedUtf16, unseen } from './files/text.js';
export {
  makeFolder,
  privateMode,
  publicMode,
  replaceFile,
  setMode,
  syncFolder,
  writeNew,
} from './files/write-files.js';
export {
  type CertificateState,
  certificateStates,
  type LedgerEntry,
  type Reservation,
  type RevocationEntry,
  stateOf,
} from './ledger/entry.js';
export { Ledger, operator } from './ledger/ledger.js';
export type { LedgerOrder, LedgerQuery } from './ledger/query.js';
export type { ListState } from './ledger/revocations.js';
export { newSerial, parseSerial } from './ledger/serials.js';
export {
  certificateLintRules,
  type Linted,
  type LintFinding,
  lintBytes,
  lintFile,
} from './lint/lint.js';
export { listRules as listLintRules } from './lint/list-rules.js';
export { assertCertifiable, type CertifyRequest, csrNotes } from './policy/csr-policy.js';
export type { FieldFinding, Request } from './policy/policy.js';
export { isTokenUri, tokenUriReasons } from './token/uri.js';
export type { CertificateUse, Expected } from './verify/content.js';
export { daysLeft, earlyRenewalTime, renewalTime } from './verify/dates.js';
export { type Finding, type FindingCode, findingReasons } from './verify/finding.js';
export {
  inspectAuthority,
  inspectCertificate,
  inspectKeyPair,
  readCertificate,
  servedFindings,
} from './verify/inspect.js';
export { Inventory, type InventoryFile } from './verify/inventory.js';
export { inspectList, type ReadList, type Register, readRevocationList } from './verify/revocation.js';
export { anchorsOf, type Bundle, type BundlePaths, parseServed, readBundle, readCertificates } from './x509/bundle.js';
export type { Certificate } from './x509/certificate.js';
export {
  type AuthorityChain,
  dayMs,
  intermediatesOf,
  isKeyOf,
  isRoot,
  parseCertificate,
  pemOf,
  publicKeyOf,
  rootOf,
  signedBy,
} from './x509/certificate.js';
export { type CertificateRequest, parseCertificateRequest, requestSizeMax, subjectValues } from './x509/csr.js';
export {
  generateKey,
  type KeyType,
  keyFingerprint,
  keyToPem,
  keyTypeOf,
  keyTypes,
  spokenFingerprint,
} from './x509/keys.js';
export { looksLikeHost, parseSubtree, type Subtree } from './x509/name-constraints.js';
export { checkName, type NameKind, type SubjectName } from './x509/names.js';
export {
  type CustomProfile,
  type ExtendedUsage,
  isLeafProfile,
  type LeafProfile,
  leafDaysMax,
  leafProfiles,
  type Profile,
  type ProfileChoice,
  peerName,
  profileName,
  profileOf,
  profileReasons,
  profiles,
} from './x509/profiles.js';
export { type RevocationReason, revocationReasons } from './x509/revocation-reasons.js';
