// The public interface of the pki module.
export {
  Authority,
  type CreateAuthorityOptions,
  createAuthority,
  type IntermediateCaOptions,
  type Issued,
  type IssueRequest,
  openAuthority,
  openLedger,
} from './authority/authority.js';
export { ClientAuthority, type ClientCertificateRequest, recordIssued } from './authority/client-authority.js';
export { type FoundCertificate, recordFound } from './authority/earlier.js';
export {
  type AuthorityState,
  authorityFiles,
  authorityPendingError,
  authorityState,
  readRootPem,
} from './authority/folder.js';
export { isCreatedByQuorate, validateAuthorityChain, withOwnCertificateFirst } from './authority/foreign-authority.js';
export {
  type AuthorityCsrOptions,
  authorityNotes,
  createAuthorityCsr,
  emptyCrlNote,
  type ImportOptions,
  type InstallOptions,
  importAuthority,
  installAuthority,
} from './authority/import.js';
export { changePassphrase, type PassphraseChange } from './authority/key.js';
export type { Certified } from './authority/leaf.js';
export { openAuthorityKey } from './authority/opened-key.js';
export { passphraseProblems } from './authority/passphrase.js';
export { type RenewCrlOptions, renewRevocationList } from './authority/revocation-list.js';
export { type ClientFilePaths, type ClientFiles, readClientFiles } from './bundles/client-files.js';
export { createCertificateRequest, type NewCertificateRequest } from './bundles/csr-make.js';
export {
  type ExistingKeyPair,
  type KeyPair,
  type KeyPairPaths,
  keyPairFindings,
  readExistingCertificateAndCsr,
  readExistingKeyPair,
  readKeyIfPresent,
  readPrivateKey,
  replaceKeyPair,
  writeKeyAndCsr,
  writeKeyPair,
  writeNewCertificate,
} from './bundles/key-pair.js';
export {
  createPkcs12,
  createTruststore,
  openPkcs12,
  type Pkcs12Options,
  pkcs12PasswordProblem,
  type TruststoreOptions,
} from './bundles/pkcs12.js';
export { type OutputFile, type WriteOutputOptions, writeOutputFiles } from './bundles/place.js';
export { type ErrorDetails, PkiError, type PkiErrorCode } from './errors.js';
export { ignoreMissing } from './files/file-errors.js';
export {
  changeTimeOf,
  isFolder,
  isNonRegularFile,
  listFolder,
  listSubfolders,
  maxTextSize,
  modeOf,
  pathExists,
  readBytes,
  readText,
  readTextIfPresent,
  readWholeFile,
} from './files/read-files.js';
export { removeStaleTempFiles } from './files/temporary-files.js';
export { decodeText, decodeTextLossy, hasUtf16Bom, invisibleCharacters } from './files/text.js';
export {
  checkFreeSpace,
  ensureFolder,
  privateMode,
  publicMode,
  removeIfPresent,
  replaceFile,
  setMode,
  syncFolder,
  writeNewFile,
} from './files/write-files.js';
export { refuseCompromisedKey } from './ledger/compromised-keys.js';
export {
  type CertificateState,
  certificateStates,
  type LedgerEntry,
  type RevocationEntry,
  type SerialReservation,
  stateOf,
} from './ledger/entry.js';
export { currentUsername, Ledger } from './ledger/ledger.js';
export type { LedgerQuery, LedgerSortOrder } from './ledger/query.js';
export type { CrlState } from './ledger/revocations.js';
export { newSerial, parseSerial } from './ledger/serials.js';
export {
  certificateLintRules,
  type LintFinding,
  type LintResult,
  lintBytes,
  lintFile,
} from './lint/lint.js';
export { crlRules as listLintRules } from './lint/list-rules.js';
export { assertCsrAllowed, type CertifyRequest, csrNotes } from './policy/csr-policy.js';
export {
  constraintFindings,
  type FieldFinding,
  findPeerDomain,
  fitToConstraints,
  isCutShort,
  type LeafRequest,
  requireValidAuthority,
} from './policy/policy.js';
export { authorityPublicKey, checkTokenLogin } from './token/key.js';
export { isTokenUri, tokenUriProblems } from './token/uri.js';
export { canSignAuthorities, missingPathLengths } from './verify/chain.js';
export { authorityUsageFindings, type CertificateExpectations, type CertificateUse } from './verify/content.js';
export { daysLeft, earlyRenewalTime, renewalTime } from './verify/dates.js';
export { type Finding, type FindingCode, findingImpacts } from './verify/finding.js';
export {
  inspectAuthority,
  inspectCertificate,
  inspectKeyPair,
  keyPairInspector,
  readCertificate,
  servedChainFindings,
} from './verify/inspect.js';
export { type IgnoredFile, Inventory, type InventoryFile } from './verify/inventory.js';
export { crlNumberOf, isNewerCrl } from './verify/newer-list.js';
export {
  acceptRecordedSignature,
  inspectCrl,
  type LedgerLookup,
  type ParsedCrl,
  parseRevocations,
  readRevocationList,
} from './verify/revocation.js';
export {
  type Bundle,
  type BundlePaths,
  parseCertificates,
  parseServedChain,
  readBundle,
  readCertificates,
  toTrustAnchorPem,
  trustAnchorsOf,
} from './x509/bundle.js';
export type { Certificate } from './x509/certificate.js';
export {
  type AuthorityChain,
  certificateKeyType,
  certificatesOf,
  dayMs,
  haveSameKey,
  intermediatesOf,
  isKeyPair,
  isRoot,
  isSignedBy,
  issuersOf,
  keyMatchesCertificate,
  parseCertificate,
  pemOf,
  publicKeyOf,
  rootOf,
} from './x509/certificate.js';
export { isPkcs12 } from './x509/contents.js';
export { type CertificateRequest, maxCsrBytes, parseCertificateRequest, subjectValues } from './x509/csr.js';
export { certificateFieldsOf } from './x509/fields.js';
export {
  classicalKeyTypes,
  defaultKeyType,
  generateKey,
  isMlDsa,
  type KeyType,
  keyFingerprint,
  keyFromPem,
  keyIdOf,
  keyToPem,
  keyTypeOf,
  keyTypes,
  mlDsaKeyTypes,
  mlDsaRequirement,
  shortFingerprint,
  supportsMlDsa,
} from './x509/keys.js';
export {
  looksLikeHost,
  parseSubtree,
  permitsName,
  permittedSubtreeIds,
  type Subtree,
  subtreeId,
} from './x509/name-constraints.js';
export { checkName, type NameKind, type SubjectName } from './x509/names.js';
export {
  type CustomProfile,
  type ExtendedUsage,
  isLeafProfile,
  isPeerName,
  type LeafProfile,
  leafProfiles,
  maxLeafDays,
  type Profile,
  type ProfileChoice,
  peerName,
  peerNameIn,
  profileName,
  profileProblems,
  profiles,
  resolveProfile,
} from './x509/profiles.js';
export { type RevocationReason, revocationReasons } from './x509/revocation-reasons.js';
