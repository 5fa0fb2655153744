import type { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { remoteAddressOf, remoteHostPort } from '../address.ts';
import type { Logger } from '../logger.ts';
import { turnBudget } from '../turn-budget.ts';
import {
  type CertificateId,
  cachedPeerChain,
  isMemberChain,
  isSignedChain,
  mayBeMemberCertificate,
  peerCertificateOf,
  profileOf,
  toCertificateId,
} from './certificate-id.ts';
import { type CertificateRules, hasAllowedName, matchesRemoteAddress, systemResolver } from './certificate-rules.ts';
import type { TlsMaterial } from './material.ts';

interface AdmissionOptions {
  readonly material: TlsMaterial;
  readonly rules: CertificateRules;
  readonly logger: Logger;
  /** Whether only members are accepted. Certificates that quorate issued for another purpose are then refused. */
  readonly forMembers?: boolean;
  /**
   * Called when a certificate chain was lost (see certificate-id.ts), so that the chains of later connections are
   * cached.
   */
  readonly onLostChain?: () => void;
}

/** Why a connection with a valid certificate is rejected or closed. */
export interface CertificateRejection {
  readonly reason: string;
  readonly hint: string;
  /** Identifies the certificate in the log. */
  readonly subject: string;
  readonly serial: string;
}

/** Number of connections checked before other work runs. */
const sweepBatch = 200;

/** How often connections are checked for expired certificates. */
const expiryMs = 1000;

/**
 * Decides on connections after the TLS handshake, by the other side's certificate: whether it is revoked, has an
 * allowed name, and matches the address it comes from. Accepted connections are closed when their certificate is
 * revoked later or expires, or when its CA is no longer trusted; etcd keeps such connections.
 *
 * OpenSSL could check revocation lists itself, but would then reject every certificate once a list is outdated.
 */
export class TlsAdmissionControl {
  readonly #options: AdmissionOptions;
  readonly #material: TlsMaterial;
  /** Accepted connections with their certificate chains. */
  readonly #inside = new Map<TLSSocket, readonly CertificateId[]>();
  readonly #verified = new WeakSet<readonly CertificateId[]>();
  readonly #stop: () => void;
  readonly #timer: NodeJS.Timeout;
  #holders: ReadonlySet<string>;

  constructor(options: AdmissionOptions) {
    const { material } = options;
    this.#options = options;
    this.#material = material;
    this.#holders = holdersOf(material.pair.authorities);
    this.#stop = material.onChange(() => void this.#lookAgain());
    this.#timer = setInterval(() => this.#endExpired(), expiryMs).unref();
  }

  /**
   * Returns undefined when the connection is accepted; it is then monitored. Synchronous unless names must be resolved.
   */
  decide(socket: TLSSocket): CertificateRejection | undefined | Promise<CertificateRejection | undefined> {
    const certificate = peerCertificateOf(socket);
    // Already closed.
    if (certificate === undefined) return undefined;
    const chain = this.#completed(cachedPeerChain(socket), certificate);
    if (chain === undefined) {
      this.#options.onLostChain?.();
      const hint = `Node ${process.version} lost it (nodejs/node#65579); connect again, from now on chains are kept`;
      return { reason: 'the issuers of its certificate are unknown', hint, ...describe(certificate) };
    }
    const refusal =
      this.#distrust(chain) ??
      this.#misused(certificate, chain) ??
      this.#forbidden(certificate) ??
      this.#unsigned(chain);
    if (refusal !== undefined) return refusal;
    this.#watch(socket, chain);
    return this.#options.rules.fromItsAddress ? this.#misplaced(socket, certificate) : undefined;
  }

  /**
   * Adds the issuing CA when it is trusted. Returns undefined when an intermediate certificate is missing, although
   * Node has verified the chain.
   */
  #completed(chain: readonly CertificateId[], certificate: X509Certificate): readonly CertificateId[] | undefined {
    const [own, ...more] = chain;
    if (own === undefined || more.length > 0 || this.#holders.has(own.holder)) return chain;
    const issuers = this.#material.pair.authorities.filter((each) => certificate.verify(each.publicKey));
    return issuers.length === 0 ? undefined : [own, ...issuers.map(toCertificateId)];
  }

  close(): void {
    this.#stop();
    clearInterval(this.#timer);
    this.#inside.clear();
  }

  #watch(socket: TLSSocket, chain: readonly CertificateId[]): void {
    if (socket.destroyed) return;
    this.#inside.set(socket, chain);
    socket.once('close', () => this.#inside.delete(socket));
  }

  #distrust(chain: readonly CertificateId[]): CertificateRejection | undefined {
    const revoked = this.#material.pair.revocation?.revokedOf(chain);
    if (revoked === undefined) return undefined;
    const whose = revoked === chain[0] ? 'its certificate was' : 'a CA of its certificate was';
    const hint = `issue a new certificate; revocation list: ${this.#material.files.crl}`;
    return { reason: `${whose} revoked`, hint, subject: revoked.subject, serial: revoked.serial };
  }

  /**
   * Verifies the chain's signatures, because a decoy certificate in the chain could hide a revoked CA. The check is
   * skipped if nothing is revoked, to save its cost.
   */
  #unsigned(chain: readonly CertificateId[]): CertificateRejection | undefined {
    const { revocation, authorities } = this.#material.pair;
    const [own] = chain;
    if (own === undefined || !revocation?.size || this.#verified.has(chain)) return undefined;
    if (isSignedChain(chain, authorities)) {
      this.#verified.add(chain);
      return undefined;
    }
    const hint = 'send the certificate with the intermediate CAs that signed it, and no others';
    return { reason: 'its chain does not lead to a trusted CA', hint, subject: own.subject, serial: own.serial };
  }

  #misused(certificate: X509Certificate, chain: readonly CertificateId[]): CertificateRejection | undefined {
    if (!this.#options.forMembers) return undefined;
    const { certificate: own, authorities } = this.#material.pair;
    const hint = 'issue one for a member: quorate cert issue peer NAME';
    if (!mayBeMemberCertificate(certificate, own)) {
      const reason = `its certificate has the profile ${profileOf(certificate) ?? 'client'}, but members need the profile peer`;
      return { reason, hint, ...describe(certificate) };
    }
    if (isMemberChain(chain, authorities)) return undefined;
    return {
      reason: 'its certificate was issued by a CA that is not trusted for peer certificates',
      hint,
      ...describe(certificate),
    };
  }

  #forbidden(certificate: X509Certificate): CertificateRejection | undefined {
    const { allowed } = this.#options.rules;
    if (allowed === undefined || hasAllowedName(certificate, allowed)) return undefined;
    const what = allowed.kind === 'common-names' ? 'CN is' : 'names are';
    return {
      reason: `its certificate's ${what} not allowed`,
      hint: `allowed: ${allowed.names.join(', ')}`,
      ...describe(certificate),
    };
  }

  #misplaced(
    socket: TLSSocket,
    certificate: X509Certificate,
  ): CertificateRejection | undefined | Promise<CertificateRejection | undefined> {
    const address = remoteAddressOf(socket);
    const verdict = matchesRemoteAddress(certificate, address, systemResolver);
    const refusal: CertificateRejection = {
      reason: `it connects from ${address}, which its certificate does not contain: ${certificate.subjectAltName}`,
      hint: `issue a certificate that contains ${address}, or behind NAT start with --peer-skip-client-san-verification`,
      ...describe(certificate),
    };
    if (typeof verdict === 'boolean') return verdict ? undefined : refusal;
    return verdict.then((isRight) => (isRight ? undefined : refusal));
  }

  async #lookAgain(): Promise<void> {
    const holders = holdersOf(this.#material.pair.authorities);
    const withdrawn = [...this.#holders].some((holder) => !holders.has(holder));
    this.#holders = holders;
    let looked = 0;
    for (const [socket, chain] of this.#inside) {
      if (++looked % sweepBatch === 0) await turnBudget.nextStep();
      const refusal = this.#distrust(chain) ?? (withdrawn ? this.#orphaned(chain) : undefined) ?? this.#unsigned(chain);
      if (refusal !== undefined) this.#end(socket, refusal);
    }
  }

  // A new certificate of the same CA, with the same name and key, counts as the same CA.
  #orphaned(chain: readonly CertificateId[]): CertificateRejection | undefined {
    const [own] = chain;
    if (own === undefined || chain.some(({ holder }) => this.#holders.has(holder))) return undefined;
    const hint = 'issue a certificate from a trusted CA';
    return { reason: 'its CA is no longer trusted', hint, subject: own.subject, serial: own.serial };
  }

  #endExpired(): void {
    const now = this.#material.now().getTime();
    for (const [socket, chain] of this.#inside) {
      const ended = chain.find(({ endsAt }) => endsAt < now);
      if (ended === undefined) continue;
      const reason = `${ended === chain[0] ? 'its certificate' : 'a CA of its certificate'} has expired`;
      const { subject, serial } = ended;
      this.#end(socket, { reason, hint: 'renew the certificate and connect again', subject, serial });
    }
  }

  #end(socket: TLSSocket, refusal: CertificateRejection): void {
    this.#options.logger.warn('closed a connection', { 'remote-addr': remoteHostPort(socket), ...refusal });
    socket.destroy();
  }
}

function describe(certificate: X509Certificate): { readonly subject: string; readonly serial: string } {
  const { subject, serial } = toCertificateId(certificate);
  return { subject, serial };
}

const holdersOf = (authorities: readonly X509Certificate[]): ReadonlySet<string> =>
  new Set(authorities.map((authority) => toCertificateId(authority).holder));
