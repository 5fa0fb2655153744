// A certificate authority (CA): a folder with the signing certificate (a root, or an intermediate below one), its key,
// the ledger of issued certificates and the revocation list.

import assert from 'node:assert';
import type { KeyObject } from 'node:crypto';
import { command } from '../commands.js';
import { PkiError } from '../errors.js';
import { listFolder } from '../files/read-files.js';
import { quote } from '../files/text.js';
import { createFolderWithFiles, type NewFile, privateMode, publicMode } from '../files/write-files.js';
import { refuseCompromisedKey } from '../ledger/compromised-keys.js';
import type { LedgerEntry } from '../ledger/entry.js';
import { currentUsername, Ledger, type LedgerContents } from '../ledger/ledger.js';
import type { PendingCrl } from '../ledger/revocations.js';
import { assertCsrAllowed, type CertifyRequest, csrNotes } from '../policy/csr-policy.js';
import {
  computeValidity,
  fitToConstraints,
  intermediateCaFindings,
  type LeafRequest,
  organizationOf,
  rejectRequest,
  requestFindings,
} from '../policy/policy.js';
import type { RevocationList } from '../signing/revocation-list.js';
import type { Issuer } from '../signing/signer.js';
import { loadSigningModule } from '../signing.js';
import { type AuthorityKey, authorityKeyType, isOnToken } from '../token/key.js';
import { canSignAuthorities } from '../verify/chain.js';
import { type AuthorityChain, type Certificate, parseCertificate, pemOf, rootOf } from '../x509/certificate.js';
import { defaultKeyType, generateKey, type KeyType, keyFromPem, keyToPem } from '../x509/keys.js';
import { clientCaProfile, profileName, profiles, reservedMemberNames, resolveProfile } from '../x509/profiles.js';
import { type NewAuthority, type NewAuthorityOptions, newAuthority, publicKeyFields } from './create.js';
import {
  type AuthorityMaterial,
  authorityAbsentError,
  authorityFiles,
  authorityState,
  readAuthorityMaterial,
} from './folder.js';
import { type Certified, signLeaf, toCertified } from './leaf.js';
import { keyFileContent } from './opened-key.js';
import { checkPassphrase } from './passphrase.js';
import { signStandIn } from './stand-in.js';

export interface CreateAuthorityOptions extends NewAuthorityOptions {
  /** Must be missing or empty. */
  readonly folder: string;
  /** Encrypts the key. Without a passphrase the key is stored unencrypted. */
  readonly passphrase?: string | undefined;
}

export interface IssueRequest extends LeafRequest {
  /** The type of a new key. */
  readonly keyType: KeyType;
  /** An existing key to certify instead of a new one. */
  readonly keyPem?: string | undefined;
  readonly now: Date;
}

export interface Issued extends Certified {
  /** PKCS#8. */
  readonly keyPem: string;
}

/** Options for an intermediate CA that issues client certificates only. */
export interface IntermediateCaOptions {
  readonly commonName: string;
  readonly days: number;
  /** The type of a new key. */
  readonly keyType: KeyType;
  /** The domain of the name that identifies peers, which this CA must not sign. */
  readonly peerDomain?: string | undefined;
  readonly keyPem?: string | undefined;
  readonly now: Date;
}

/** Options in which these fields may be omitted. */
type WithDefaults<Options, Field extends keyof Options> = Omit<Options, Field> & Partial<Pick<Options, Field>>;

/** By default, a certificate is valid from now, for the usual time of its profile. */
const validityOf = ({ profile, days, now }: { profile: LeafRequest['profile']; days?: number; now?: Date }) => ({
  days: days ?? resolveProfile(profile).daysDefault,
  now: now ?? new Date(),
});

/**
 * Issues certificates. The CA's key never leaves this object. Every method that certifies a key throws PkiError
 * `key-compromised` if the key was revoked as compromised.
 */
export class Authority implements AuthorityChain {
  readonly certificate: Certificate;
  /** All certificates of this CA, including its own. */
  readonly ledger: Ledger;
  readonly issuers: readonly Certificate[];
  /** @internal Compromised keys that the ledger may lack, such as those of earlier CAs. If it fails, nothing is issued. */
  otherCompromisedKeys: (() => Promise<ReadonlySet<string>>) | undefined;
  readonly #key: AuthorityKey;

  /** @internal Use openAuthority or createAuthority. */
  constructor(parts: AuthorityMaterial, ledger: Ledger) {
    this.certificate = parts.certificate;
    this.issuers = parts.issuers;
    this.#key = parts.key;
    this.ledger = ledger;
  }

  /** Closes the ledger. Must not be called while certificates are being issued. */
  close(): Promise<void> {
    if (isOnToken(this.#key)) this.#key.close();
    return this.ledger.close();
  }

  /**
   * Generates a key, by default of the CA's type, unless one is given, and issues a certificate for it. The certificate
   * is then in the ledger, but not in a file yet. Calls may run concurrently.
   * @throws PkiError `request-refused` with every reason, `key-unreadable`, or a file error
   */
  async issue(wanted: WithDefaults<IssueRequest, 'now' | 'days' | 'keyType'>): Promise<Issued> {
    const request = fitToConstraints({ ...wanted, ...validityOf(wanted) }, this);
    const { keyPem, keyType = authorityKeyType(this.#key) ?? defaultKeyType, now } = request;
    const given = keyPem === undefined ? undefined : keyFromPem(keyPem, 'the key to be certified');
    const reasons = requestFindings(request, this, now, given);
    if (reasons.length > 0) rejectRequest(`${profileName(request.profile)} ${quote(request.commonName)}`, reasons);
    const key = given ?? (await generateKey(keyType));
    return { ...(await this.#certify(request, now, key)), keyPem: keyToPem(key) };
  }

  /**
   * Certifies the key of a CSR. Everything but the key comes from `request`, not from the CSR.
   * @throws PkiError `request-refused` with every reason, including those about the CSR
   */
  async certify(wanted: WithDefaults<CertifyRequest, 'now' | 'days'>): Promise<Certified> {
    const request = fitToConstraints({ ...wanted, ...validityOf(wanted) }, this);
    const { csr, now } = request;
    assertCsrAllowed(request, this.certificate, this.issuers);
    const certified = await this.#certify(request, now, csr.publicKey);
    return {
      ...certified,
      notes: [
        ...csrNotes(csr, resolveProfile(request.profile), organizationOf(request), request.names),
        ...certified.notes,
      ],
    };
  }

  /**
   * Certifies the key of an earlier certificate again. The caller must have verified that certificate.
   * @throws PkiError `request-refused` with every reason
   */
  async recertify(wanted: LeafRequest, key: KeyObject, now: Date): Promise<Certified> {
    const request = fitToConstraints(wanted, this);
    const reasons = requestFindings(request, this, now, key);
    if (reasons.length > 0) rejectRequest(`${profileName(request.profile)} ${quote(request.commonName)}`, reasons);
    return this.#certify(request, now, key);
  }

  /** @internal A certificate with which to try whether servers reject this revoked one. It is not recorded again. */
  standInFor(revoked: Pick<LedgerEntry, 'serial' | 'subject' | 'notAfter'>, key: KeyObject): Promise<string> {
    assert(this.ledger.revocationOf(revoked.serial), 'a serial number is only used twice if it is revoked');
    return signStandIn(this, this.#issuer, revoked, key);
  }

  /** @internal Used by renewRevocationList, which writes the files. */
  async signRevocationList({ revocations, number, updates }: PendingCrl): Promise<RevocationList> {
    const { signRevocationList } = await loadSigningModule();
    return signRevocationList(this.#issuer, revocations, number, updates);
  }

  /**
   * Issues an intermediate CA restricted to client certificates: verifiers reject any server or peer certificate that
   * it signs. Its key can be kept on another machine. Uses the existing key, if one is given.
   * @throws PkiError `request-refused` with every reason, such as that this CA may not sign other CAs
   */
  async delegate({ commonName, days, keyType, keyPem, peerDomain, now }: IntermediateCaOptions): Promise<Issued> {
    const reasons = intermediateCaFindings(
      { commonName, days },
      { ...this.certificate, signsAuthorities: canSignAuthorities(this) },
      now,
    );
    if (reasons.length > 0) rejectRequest(`the CA ${quote(commonName)}`, reasons);
    const key = keyPem === undefined ? await generateKey(keyType) : keyFromPem(keyPem, 'the key of the CA');
    const serial = await this.#reserveSerial(key, commonName, now);
    const granted = {
      serial,
      commonName,
      names: [],
      ...publicKeyFields(key),
      ...computeValidity(now, days, this.certificate),
    };
    const { signCertificate } = await loadSigningModule();
    const pem = await signCertificate(
      { ...granted, profile: clientCaProfile, excluded: reservedMemberNames(peerDomain) },
      this.#issuer,
    );
    return { ...(await this.#record('intermediate', toCertified(this, pem), now)), keyPem: keyToPem(key) };
  }

  /** Every new certificate gets its serial here. @throws PkiError `key-compromised` */
  async #reserveSerial(key: KeyObject, commonName: string, now: Date): Promise<string> {
    const name = commonName || 'this request';
    if (this.otherCompromisedKeys !== undefined) refuseCompromisedKey(await this.otherCompromisedKeys(), key, name);
    refuseCompromisedKey(this.ledger.compromisedKeys(), key, name);
    return this.ledger.reserve(now);
  }

  /** Signs a request that the policy allows. */
  async #certify(request: LeafRequest, now: Date, key: KeyObject): Promise<Certified> {
    const serial = await this.#reserveSerial(key, request.commonName, now);
    const certified = await signLeaf({ ...this.#issuer, chain: this }, { request, serial, now, key });
    return this.#record(profileName(request.profile), certified, now);
  }

  async #record(profile: string, certified: Certified, now: Date): Promise<Certified> {
    const { certificatePem } = certified;
    const entry = ledgerEntry(profile, parseCertificate(certificatePem, 'the new certificate'));
    await this.ledger.record(entry, derOfPem(certificatePem), now);
    return certified;
  }

  get #issuer(): Issuer {
    return { certificatePem: this.certificate.pem, key: this.#key };
  }
}

interface AuthorityContents {
  readonly files: readonly [NewFile, ...NewFile[]];
  readonly ledger: LedgerContents;
}

/**
 * Creates a CA and its folder in one step. After an error there is no folder.
 * @throws PkiError `authority-exists`, `request-refused` with every reason, `passphrase-refused`, or a file error
 */
export async function createAuthority(
  options: WithDefaults<CreateAuthorityOptions, 'now' | 'days' | 'keyType'>,
): Promise<Authority> {
  const { folder, passphrase, now = new Date(), days = profiles.root.daysDefault, keyType = defaultKeyType } = options;
  if (passphrase !== undefined) checkPassphrase(passphrase);
  await rejectExistingAuthority(folder);
  const made = await newAuthority({ ...options, now, days, keyType });
  await writeAuthority(folder, made, now, passphrase);
  if (isOnToken(made.key)) made.key.close();
  return openAuthority(folder, options.token?.pin ?? passphrase);
}

/** Creates the folder of a CA, completely or not at all. */
export async function writeAuthority(
  folder: string,
  made: NewAuthority,
  now: Date,
  passphrase?: string,
): Promise<void> {
  const { files, ledger } = await buildAuthorityFiles(made, now);
  const { key, rootKey } = made;
  const keys = [
    { name: authorityFiles.key, content: await keyFileContent(key, passphrase), mode: privateMode },
    ...(rootKey === undefined ? [] : await rootFiles(rootOf(made), rootKey, passphrase)),
  ];
  await createFolderWithFiles(folder, [...keys, ...files], (staging) => Ledger.create(staging, ledger));
}

/** Returns the files of a CA except its keys, the certificate first. */
export async function buildAuthorityFiles(made: Omit<NewAuthority, 'rootKey'>, now: Date): Promise<AuthorityContents> {
  const { certificate, issuers, key } = made;
  const updates = { thisUpdate: now, nextUpdate: certificate.notAfter };
  const { signRevocationList } = await loadSigningModule();
  const crl = await signRevocationList({ certificatePem: certificate.pem, key }, [], 1, updates);
  const files = [
    { name: authorityFiles.certificate, content: pemOf([certificate, ...issuers]), mode: publicMode },
    { name: authorityFiles.crlPem, content: crl.pem, mode: publicMode },
    { name: authorityFiles.crlDer, content: crl.der, mode: publicMode },
  ] as const;
  const first = [
    ...issuers.map((each) => ['root', each] as const),
    [issuers.length === 0 ? 'root' : 'intermediate', certificate] as const,
  ];
  const signed = { by: currentUsername(), at: now.toISOString() };
  const entries = first.map(([profile, each]) => ({
    entry: { ...ledgerEntry(profile, each), ...signed },
    der: derOfPem(each.pem),
  }));
  return { files, ledger: { entries, updates } };
}

const rootFiles = async (root: Certificate, key: KeyObject, passphrase?: string): Promise<NewFile[]> => [
  { name: authorityFiles.rootKey, content: await keyFileContent(key, passphrase), mode: privateMode },
  { name: authorityFiles.rootCertificate, content: root.pem, mode: publicMode },
];

/**
 * @param passphrase ignored if the key is not encrypted
 * @throws PkiError `authority-absent`, `authority-broken`, `passphrase-needed`, `passphrase-wrong`, `ledger-damaged`,
 * or a file error
 */
export async function openAuthority(folder: string, passphrase?: string): Promise<Authority> {
  const parts = await readAuthorityMaterial(folder, passphrase);
  if (parts === undefined) throw authorityAbsentError(folder);
  return new Authority(parts, await Ledger.open(folder));
}

/**
 * Opens only the ledger, for queries. This needs no key.
 * @throws PkiError `authority-absent`, `ledger-damaged`, or a file error
 */
export async function openLedger(folder: string): Promise<Ledger> {
  const present = await listFolder(folder);
  if (!present.includes(authorityFiles.ledger)) throw authorityAbsentError(folder);
  return Ledger.open(folder);
}

export async function rejectExistingAuthority(folder: string): Promise<void> {
  const existing = await authorityState(folder);
  if (existing.state === 'absent') return;
  if (existing.state !== 'whole') throw existing.error;
  const hint = `a CA is never overwritten: use it, or choose another folder; ${command('cert rotate-ca --cert FILE --key FILE')} replaces the CA of a cluster`;
  const { commonName } = existing.certificate;
  throw new PkiError('authority-exists', `${folder} already contains the CA ${commonName}`, { folder, hint });
}

export const derOfPem = (pem: string): Buffer => Buffer.from(pem.replace(/-----[^-]*-----/g, ''), 'base64');

export function ledgerEntry(profile: string, certificate: Certificate): Omit<LedgerEntry, 'by' | 'at'> {
  const { serial, commonName, organization, names, notBefore, notAfter, fingerprint } = certificate;
  return {
    serial,
    profile,
    subject: commonName,
    ...(organization === undefined ? {} : { organization }),
    names: names.map(({ value }) => value),
    notBefore: notBefore.toISOString(),
    notAfter: notAfter.toISOString(),
    fingerprint,
  };
}
