// A certificate authority (CA): a folder with the signing certificate (a root, or an intermediate below one), its key,
// the ledger of issued certificates and the revocation list.

import assert from 'node:assert';
import type { KeyObject } from 'node:crypto';
import { command } from '../commands.ts';
import { PkiError } from '../errors.ts';
import { listFolder } from '../files/read-files.ts';
import { quote } from '../files/text.ts';
import { createFolderWithFiles, type NewFile, privateMode, publicMode } from '../files/write-files.ts';
import { refuseCompromisedKey } from '../ledger/compromised-keys.ts';
import type { LedgerEntry } from '../ledger/entry.ts';
import { currentUsername, Ledger, type LedgerContents } from '../ledger/ledger.ts';
import type { PendingCrl } from '../ledger/revocations.ts';
import { newSerial } from '../ledger/serials.ts';
import { assertCsrAllowed, type CertifyRequest, csrNotes } from '../policy/csr-policy.ts';
import {
  computeValidity,
  fitToConstraints,
  intermediateCaFindings,
  type LeafRequest,
  organizationOf,
  rejectRequest,
  requestFindings,
} from '../policy/policy.ts';
import type { RevocationList } from '../signing/revocation-list.ts';
import type { Issuer } from '../signing/signer.ts';
import { loadSigningModule } from '../signing.ts';
import { type AuthorityKey, authorityKeyType, isOnToken } from '../token/key.ts';
import { canSignAuthorities } from '../verify/chain.ts';
import { type AuthorityChain, type Certificate, parseCertificate, pemOf, rootOf } from '../x509/certificate.ts';
import { defaultKeyType, generateKey, type KeyType, keyFromPem, keyToPem } from '../x509/keys.ts';
import { clientCaProfile, profileName, profiles, reservedMemberNames, resolveProfile } from '../x509/profiles.ts';
import { type NewAuthority, type NewAuthorityOptions, newAuthority, publicKeyFields } from './create.ts';
import {
  type AuthorityMaterial,
  authorityAbsentError,
  authorityFiles,
  authorityState,
  readAuthorityMaterial,
} from './folder.ts';
import { type Certified, signLeaf, toCertified } from './leaf.ts';
import { keyFileContent } from './opened-key.ts';
import { checkPassphrase } from './passphrase.ts';
import { signStandIn } from './stand-in.ts';

export interface CreateAuthorityOptions extends NewAuthorityOptions {
  /** The folder for the new CA. It must be missing or empty. */
  readonly folder: string;
  /** The passphrase that encrypts the key. Without one, the key is stored unencrypted. */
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
  /** The private key, in PKCS#8. */
  readonly keyPem: string;
}

/** Options for an intermediate CA that issues client certificates only. */
export interface IntermediateCaOptions {
  readonly commonName: string;
  readonly days: number;
  /** The type of a new key. */
  readonly keyType: KeyType;
  /** The domain that is appended to the peer name, which identifies members. The new CA may not sign that name. */
  readonly peerDomain?: string | undefined;
  readonly keyPem?: string | undefined;
  readonly now: Date;
}

/** Makes the given fields of an options type optional. */
type WithDefaults<Options, Field extends keyof Options> = Omit<Options, Field> & Partial<Pick<Options, Field>>;

/** Fills in the defaults of a request: the current time, and the default lifetime of its profile. */
const validityOf = ({ profile, days, now }: { profile: LeafRequest['profile']; days?: number; now?: Date }) => ({
  days: days ?? resolveProfile(profile).daysDefault,
  now: now ?? new Date(),
});

/**
 * A CA that issues certificates and records them in its ledger. The CA's key never leaves this object. Every method
 * that certifies a key throws a {@link PkiError} `key-compromised` if that key was revoked as compromised.
 */
export class Authority implements AuthorityChain {
  readonly certificate: Certificate;
  /** The record of all certificates that this CA has issued, and of the CA's own certificates. */
  readonly ledger: Ledger;
  readonly issuers: readonly Certificate[];
  /**
   * Returns the ids of compromised keys that the ledger may lack, such as those revoked by earlier CAs. If this
   * function fails, nothing is issued.
   * @internal
   */
  otherCompromisedKeys: (() => Promise<ReadonlySet<string>>) | undefined;
  /**
   * Returns the latest time at which a certificate for this request may expire, if there is one. If this function
   * fails, nothing is issued.
   * @internal
   */
  latestExpiry: ((request: LeafRequest, now: Date) => Promise<Date | undefined>) | undefined;
  readonly #key: AuthorityKey;

  /**
   * Call `openAuthority` or `createAuthority` instead of this constructor.
   * @internal
   */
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
   * Issues a certificate for `keyPem`, or else for a new key, which by default has the same type as the CA's key. The
   * certificate is recorded in the ledger, but not written to a file. Calls may run concurrently.
   * @throws {@link PkiError} `request-refused` if the policy rejects the request. The message lists every reason.
   * @throws {@link PkiError} `key-unreadable` if `keyPem` cannot be parsed, or a file error if the ledger cannot be
   *   written.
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
   * Issues a certificate for the key in a CSR. Everything but the key comes from the other fields of `wanted`.
   * @throws {@link PkiError} `request-refused` if the policy rejects the request or the CSR. The message lists every
   *   reason.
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
   * Issues a new certificate for the key of an earlier one. The caller must have verified the earlier certificate.
   * @throws {@link PkiError} `request-refused` if the policy rejects the request. The message lists every reason.
   */
  async recertify(wanted: LeafRequest, key: KeyObject, now: Date): Promise<Certified> {
    const request = fitToConstraints(wanted, this);
    const reasons = requestFindings(request, this, now, key);
    if (reasons.length > 0) rejectRequest(`${profileName(request.profile)} ${quote(request.commonName)}`, reasons);
    return this.#certify(request, now, key);
  }

  /**
   * Signs a stand-in for a revoked certificate: a certificate with the same serial, for testing whether servers reject
   * that serial. The stand-in is not recorded in the ledger.
   * @internal
   */
  standInFor(revoked: Pick<LedgerEntry, 'serial' | 'subject' | 'notAfter'>, key: KeyObject): Promise<string> {
    assert(this.ledger.revocationOf(revoked.serial), 'a serial number is only used twice if it is revoked');
    return signStandIn(this, this.#issuer, revoked, key);
  }

  /**
   * Signs a client certificate without a common name that lasts five minutes, for testing what etcd's HTTP gateway lets
   * such certificates do. It is not recorded in the ledger, so its key must not be stored.
   * @internal
   */
  signGatewayProbe(key: KeyObject, now: Date): Promise<string> {
    const notAfter = new Date(now.getTime() + 300_000).toISOString();
    return signStandIn(this, this.#issuer, { serial: newSerial(now), subject: '', notAfter }, key);
  }

  /**
   * Signs a revocation list. It is called by `renewRevocationList`, which writes the files.
   * @internal
   */
  async signRevocationList({ revocations, number, updates }: PendingCrl): Promise<RevocationList> {
    const { signRevocationList } = await loadSigningModule();
    return signRevocationList(this.#issuer, revocations, number, updates);
  }

  /**
   * Issues an intermediate CA that is restricted to client certificates, so that its key can be kept on another
   * machine. Verifiers reject any server or peer certificate that it signs. A new key is generated unless `keyPem` is
   * given.
   * @throws {@link PkiError} `request-refused` with every reason, for example if this CA may not sign other CAs.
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

  /**
   * Checks the key and reserves a serial. Every new certificate gets its serial here, so none can skip the check.
   * @throws {@link PkiError} `key-compromised` if the key was revoked as compromised.
   */
  async #reserveSerial(key: KeyObject, commonName: string, now: Date): Promise<string> {
    const name = commonName || 'this request';
    if (this.otherCompromisedKeys !== undefined) refuseCompromisedKey(await this.otherCompromisedKeys(), key, name);
    refuseCompromisedKey(this.ledger.compromisedKeys(), key, name);
    return this.ledger.reserve(now);
  }

  /** Signs a request that the policy allows. */
  async #certify(wanted: LeafRequest, now: Date, key: KeyObject): Promise<Certified> {
    const limit = await this.latestExpiry?.(wanted, now);
    const request =
      limit === undefined || (wanted.notAfter && wanted.notAfter < limit) ? wanted : { ...wanted, notAfter: limit };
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
 * Creates a CA and its folder atomically, so that an error leaves no incomplete folder.
 * @throws {@link PkiError} `authority-exists` if the folder already has a CA.
 * @throws {@link PkiError} `request-refused` if the name or lifetime is invalid. The message lists every reason.
 * @throws {@link PkiError} `passphrase-refused` if the passphrase is not acceptable, or a file error.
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

/**
 * Builds the files of a new CA, apart from its keys, and the first content of its ledger. The certificate comes first.
 */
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
 * Opens the CA in a folder, with its key and its ledger.
 * @param passphrase - The key's passphrase or the token's PIN. Ignored if the key is not encrypted.
 * @throws {@link PkiError} `authority-absent` or `authority-broken` if the CA is missing or unusable.
 * @throws {@link PkiError} `passphrase-needed` or `passphrase-wrong` if the passphrase is missing or incorrect.
 * @throws {@link PkiError} `ledger-damaged` or a file error if the ledger cannot be opened.
 */
export async function openAuthority(folder: string, passphrase?: string): Promise<Authority> {
  const parts = await readAuthorityMaterial(folder, passphrase);
  if (parts === undefined) throw authorityAbsentError(folder);
  return new Authority(parts, await Ledger.open(folder));
}

/**
 * Opens only the ledger of a CA, for queries. This does not need the CA's key.
 * @throws {@link PkiError} `authority-absent` if the folder has no ledger.
 * @throws {@link PkiError} `ledger-damaged` or a file error if the ledger cannot be opened.
 */
export async function openLedger(folder: string): Promise<Ledger> {
  const present = await listFolder(folder);
  if (!present.includes(authorityFiles.ledger)) throw authorityAbsentError(folder);
  return Ledger.openEvenIfReadOnly(folder);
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
