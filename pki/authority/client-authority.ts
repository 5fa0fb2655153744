// An intermediate CA that issues client certificates only. It has no ledger: the caller records what it issues.

import type { KeyObject } from 'node:crypto';
import type { Ledger } from '../ledger/ledger.ts';
import { newSerial } from '../ledger/serials.ts';
import { fieldFindings, rejectRequest, requestFindings } from '../policy/policy.ts';
import { parseCertificates } from '../x509/bundle.ts';
import { type Certificate, parseCertificate, pemOf } from '../x509/certificate.ts';
import { defaultKeyType, type KeyType, keyFromPem, keyProblems, keyTypeOf } from '../x509/keys.ts';
import { derOfPem, ledgerEntry } from './authority.ts';
import { type Certified, signLeaf } from './leaf.ts';

const minutesPerDay = 24 * 60;

export interface ClientCertificateRequest {
  readonly commonName: string;
  readonly organization?: string;
  readonly key: KeyObject;
  readonly days: number;
  /** Limits the lifetime to this many minutes, if that is shorter than `days`. */
  readonly minutes?: number | undefined;
  readonly now: Date;
}

export class ClientAuthority {
  readonly certificate: Certificate;
  /** The intermediate CAs above this one, without the root. */
  readonly issuers: readonly Certificate[];
  /** What a client presents after its own certificate. */
  readonly chainPem: string;
  readonly keyType: KeyType;
  readonly #key: KeyObject;

  /**
   * Takes the CA's certificate followed by its intermediates, and its private key, both in PEM.
   * @throws {@link PkiError} `certificate-unreadable` or `key-unreadable` if either cannot be parsed.
   */
  constructor(certificatePem: string, keyPem: string) {
    const chain = parseCertificates(Buffer.from(certificatePem), 'the CA for client certificates');
    [this.certificate] = chain;
    this.issuers = chain.slice(1);
    this.chainPem = pemOf(chain);
    this.#key = keyFromPem(keyPem, 'the key of the CA for client certificates');
    this.keyType = keyTypeOf(this.#key) ?? defaultKeyType;
  }

  /**
   * Checks that a client's key is acceptable for a certificate.
   * @throws {@link PkiError} `request-refused` if the key is too weak or of an unsupported type.
   */
  checkKey(key: KeyObject): void {
    const reasons = fieldFindings('key', keyProblems(key));
    if (reasons.length > 0) rejectRequest('this key', reasons);
  }

  /**
   * Issues a client certificate for `key`.
   * @throws {@link PkiError} `request-refused` if the policy rejects the request. The message lists every reason.
   */
  async issue({ key, now, minutes, ...subject }: ClientCertificateRequest): Promise<Certified> {
    const request = { ...subject, profile: 'client', names: [] } as const;
    const reasons = requestFindings(request, this, now, key);
    if (reasons.length > 0) rejectRequest(`the client ${JSON.stringify(subject.commonName)}`, reasons);
    const { certificate } = this;
    // The last issuer stands for the root and is never presented. The real root is not known here, so this CA's own
    // certificate takes its place.
    const chain = { certificate, issuers: [...this.issuers, certificate] };
    const issuer = { certificatePem: certificate.pem, key: this.#key, chain };
    const days = Math.min(request.days, (minutes ?? Number.POSITIVE_INFINITY) / minutesPerDay);
    return signLeaf(issuer, { request: { ...request, days }, serial: newSerial(now), now, key });
  }
}

/** Records certificates issued by a client CA in the ledger of its parent CA. Existing entries are kept. */
export async function recordIssued(
  ledger: Ledger,
  issued: readonly { readonly serial: string; readonly certificate: string }[],
  now: Date,
): Promise<void> {
  const missing = issued.filter(({ serial }) => ledger.find(serial) === undefined);
  const entries = missing.map(({ certificate: pem }) => ({
    entry: ledgerEntry('client', parseCertificate(pem, 'a certificate of the portal')),
    der: derOfPem(pem),
  }));
  await ledger.adoptAll(entries, now);
}
