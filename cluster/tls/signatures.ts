import { createHash, X509Certificate } from 'node:crypto';

/** About 2 MB. */
const defaultMaxResults = 10_000;

/**
 * Remembers whether a CA's key has signed a certificate, because that takes over a millisecond with P-384. The answer
 * for the same two certificates never changes, so nothing has to be forgotten when the TLS files do. Whether a
 * certificate is trusted, revoked or expired does change, and is not stored here.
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
