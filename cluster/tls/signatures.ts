import { createHash, X509Certificate } from 'node:crypto';

/** This many results take about 2 MB. */
const defaultMaxResults = 10_000;

/**
 * Caches whether a CA's key has signed a certificate, because verifying takes over a millisecond with P-384. The result
 * for two given certificates never changes, so the cache stays valid when the TLS files change. Trust, revocation and
 * expiry can change, and are not cached here.
 */
export class SignatureCache {
  /** By the digests of the certificate and its issuer, oldest first. */
  readonly #results = new Map<string, boolean>();
  readonly #maxResults: number;

  constructor(maxResults = defaultMaxResults) {
    this.#maxResults = maxResults;
  }

  /** Both certificates are in DER. */
  isSignedBy(certificate: Buffer, issuer: Buffer): boolean {
    const pair = digestOf(certificate) + digestOf(issuer);
    const known = this.#results.get(pair);
    if (known !== undefined) return known;
    const isSigned = new X509Certificate(certificate).verify(new X509Certificate(issuer).publicKey);
    const [oldest] = this.#results.keys();
    if (oldest !== undefined && this.#results.size >= this.#maxResults) this.#results.delete(oldest);
    this.#results.set(pair, isSigned);
    return isSigned;
  }
}

const digestOf = (certificate: Buffer): string => createHash('sha256').update(certificate).digest('base64');
