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
} from './authority/authority.ts';
export { ClientAuthority, type ClientCertificateRequest, recordIssued } from './authority/client-authority.ts';
export { type FoundCertificate, recordFound } from './authority/earlier.ts';
export {
  type AuthorityState,
  authorityFiles,
  authorityPendingError,
  authorityState,
  readRootPem,
} from './authority/folder.ts';
export { isCreatedByQuorate, validateAuthorityChain, withOwnCertificateFirst } from './authority/foreign-authority.ts';
export {
  type AuthorityCsrOptions,
  authorityNotes,
  createAuthorityCsr,
  emptyCrlNote,
  type ImportOptions,
  type InstallOptions,
  importAuthority,
  installAuthority,
} from './authority/import.ts';
export { changePassphrase, type PassphraseChange } from './authority/key.ts';
export type { Certified } from './authority/leaf.ts';
export { openAuthorityKey } from './authority/opened-key.ts';
export { passphraseProblems } from './authority/passphrase.ts';
export { type RenewCrlOptions, renewRevocationList } from './authority/revocation-list.ts';
export { type ClientFilePaths, type ClientFiles, readClientFiles } from './bundles/client-files.ts';
export { createCertificateRequest, type NewCertificateRequest } from './bundles/csr-make.ts';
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
} from './bundles/key-pair.ts';
export {
  createPkcs12,
  createTruststore,
  openPkcs12,
  type Pkcs12Options,
  pkcs12PasswordProblem,
  type TruststoreOptions,
} from './bundles/pkcs12.ts';
export { type OutputFile, type WriteOutputOptions, writeOutputFiles } from './bundles/place.ts';
export { type ErrorDetails, PkiError, type PkiErrorCode } from './errors.ts';
export { ignoreMissing } from './files/file-errors.ts';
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
} from './files/read-files.ts';
export { removeStaleTempFiles } from './files/temporary-files.ts';
export { decodeText, decodeTextLossy, hasUtf16Bom, invisibleCharacters } from './files/text.ts';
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
} from './files/write-files.ts';
export { refuseCompromisedKey } from './ledger/compromised-keys.ts';
export { loadLedgerEngine } from './ledger/engine.ts';
export {
  type CertificateState,
  certificateStates,
  type LedgerEntry,
  type RevocationEntry,
  type SerialReservation,
  stateOf,
} from './ledger/entry.ts';
export { currentUsername, Ledger, withUsername } from './ledger/ledger.ts';
export type { LedgerQuery, LedgerSortOrder } from './ledger/query.ts';
export type { CrlState } from './ledger/revocations.ts';
export { newSerial, parseSerial } from './ledger/serials.ts';
export {
  certificateLintRules,
  type LintFinding,
  type LintResult,
  lintBytes,
  lintFile,
} from './lint/lint.ts';
export { crlRules as listLintRules } from './lint/list-rules.ts';
export { assertCsrAllowed, type CertifyRequest, csrNotes } from './policy/csr-policy.ts';
export {
  constraintFindings,
  type FieldFinding,
  findPeerDomain,
  fitToConstraints,
  isCutShort,
  type LeafRequest,
  requireValidAuthority,
} from './policy/policy.ts';
export { authorityPublicKey, checkTokenLogin } from './token/key.ts';
export { isTokenUri, tokenUriProblems } from './token/uri.ts';
export { canSignAuthorities, missingPathLengths } from './verify/chain.ts';
export { authorityUsageFindings, type CertificateExpectations, type CertificateUse } from './verify/content.ts';
export { daysLeft, earlyRenewalTime, renewalTime } from './verify/dates.ts';
export { type Finding, type FindingCode, findingImpacts } from './verify/finding.ts';
export {
  inspectAuthority,
  inspectCertificate,
  inspectKeyPair,
  keyPairInspector,
  readCertificate,
  servedChainFindings,
} from './verify/inspect.ts';
export { type IgnoredFile, Inventory, type InventoryFile } from './verify/inventory.ts';
export { crlNumberOf, isNewerCrl } from './verify/newer-list.ts';
export {
  acceptRecordedSignature,
  inspectCrl,
  type LedgerLookup,
  type ParsedCrl,
  parseRevocations,
  readRevocationList,
} from './verify/revocation.ts';
export {
  type Bundle,
  type BundlePaths,
  parseCertificates,
  parseServedChain,
  readBundle,
  readCertificates,
  toTrustAnchorPem,
  trustAnchorsOf,
} from './x509/bundle.ts';
export type { Certificate } from './x509/certificate.ts';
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
} from './x509/certificate.ts';
export { isPkcs12 } from './x509/contents.ts';
export { type CertificateRequest, maxCsrBytes, parseCertificateRequest, subjectValues } from './x509/csr.ts';
export { certificateFieldsOf } from './x509/fields.ts';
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
} from './x509/keys.ts';
export {
  looksLikeHost,
  parseSubtree,
  permitsName,
  permittedSubtreeIds,
  type Subtree,
  subtreeId,
} from './x509/name-constraints.ts';
export { checkName, type NameKind, type SubjectName } from './x509/names.ts';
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
} from './x509/profiles.ts';
export { type RevocationReason, revocationReasons } from './x509/revocation-reasons.ts';
