import type { X509Certificate } from 'node:crypto';
import { statSync } from 'node:fs';
import { isIP } from 'node:net';
import { connect, type SecureContext, type SecureContextOptions, type TLSSocket } from 'node:tls';
import type { Address } from '../address.ts';
import { ClusterError } from '../errors.ts';
import type { Logger } from '../logger.ts';
import { readTlsPair, type TlsFiles, type TlsPair } from './pair.ts';
import { cipherMismatch, defaultTlsProtocol, type TlsProtocol } from './protocol.ts';

interface TlsMaterialOptions {
  readonly logger: Logger;
  /** How often the files are checked, besides at every handshake. */
  readonly pollMs?: number;
  readonly protocol?: TlsProtocol;
  readonly now?: () => Date;
}

/**
 * A certificate with its key, CAs and revocation lists, reloaded when the files change. New files are used from the
 * next handshake on, without a restart, including the CAs (etcd reads those only once, see its issue 11555).
 * `TlsAdmissionControl` decides what the change means for open connections. Unusable files, such as a half-written
 * pair, are logged once, and the last valid ones stay in use.
 */
export class TlsMaterial {
  readonly files: TlsFiles;
  readonly #logger: Logger;
  readonly #protocol: TlsProtocol;
  readonly now: () => Date;
  readonly #listeners = new Set<() => void>();
  readonly #timer: NodeJS.Timeout;
  #pair: TlsPair;
  #state: string;
  #broken: { readonly reason: string; told: boolean } | undefined;

  /** @throws {@link ClusterError} `certificate-refused` */
  constructor(files: TlsFiles, options: TlsMaterialOptions) {
    this.files = files;
    this.#logger = options.logger;
    this.#protocol = options.protocol ?? defaultTlsProtocol;
    this.now = options.now ?? (() => new Date());
    this.#state = stateOf(files);
    this.#pair = readTlsPair(files, this.#protocol);
    this.#warn();
    this.#timer = setInterval(() => this.#poll(), options.pollMs ?? 250).unref();
  }

  /** Options for `tlsServer.setSecureContext`. */
  get options(): SecureContextOptions {
    return this.#pair.options;
  }

  /** The context for new outgoing connections. */
  get context(): SecureContext {
    return this.#pair.context;
  }

  /** The files as they are used now. */
  get pair(): TlsPair {
    return this.#pair;
  }

  /** Opens an outgoing connection with the newest files. */
  connect({ host, port }: Address): TLSSocket {
    this.refresh();
    // An IP address must not be sent as server name (RFC 6066 3), but is still checked against the certificate.
    const servername = isIP(host) === 0 ? { servername: host } : {};
    return connect({ host, port, secureContext: this.context, ALPNProtocols: ['http/1.1'], ...servername });
  }

  /** Calls back after new files were loaded. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Like `onChange`, but only if the certificate itself has changed. */
  onNewCertificate(listener: () => void): () => void {
    let known = this.#pair.certificate.fingerprint256;
    return this.onChange(() => {
      const previous = known;
      known = this.#pair.certificate.fingerprint256;
      if (known !== previous) listener();
    });
  }

  /**
   * Loads the files if they have changed and are valid. Costs one `stat` per file, which is cheap enough for every
   * handshake.
   */
  refresh(): void {
    const state = stateOf(this.files);
    if (state === this.#state) return;
    this.#state = state;
    try {
      const pair = readTlsPair(this.files, this.#protocol);
      this.#broken = undefined;
      if (pair.content !== this.#pair.content) this.#take(pair);
    } catch (error) {
      if (!(error instanceof ClusterError)) throw error;
      // A read may fail for reasons that `stat` does not show, such as too many open files: try again next time.
      if (error.cause instanceof Error && 'syscall' in error.cause) this.#state = '';
      if (this.#broken?.reason !== error.message) this.#broken = { reason: error.message, told: false };
    }
  }

  close(): void {
    clearInterval(this.#timer);
    this.#listeners.clear();
  }

  #take(pair: TlsPair): void {
    this.#pair = pair;
    this.#logger.info('TLS files changed, using the new ones', {
      ...this.files,
      serial: pair.certificate.serialNumber,
      ...(pair.revocation === undefined ? {} : { revoked: pair.revocation.size }),
      'valid-to': pair.certificate.validTo,
    });
    this.#warn();
    for (const listener of this.#listeners) listener();
  }

  // Files are replaced one after another, so a problem is only logged if it persists until the next check.
  #poll(): void {
    const before = this.#broken;
    this.refresh();
    if (this.#broken === undefined || this.#broken !== before || before.told) return;
    before.told = true;
    this.#logger.warn('TLS files changed but cannot be used, keeping the old ones', { reason: before.reason });
  }

  #warn(): void {
    for (const warning of tlsWarnings(this.files, this.#pair, this.#protocol, this.now())) this.#logger.warn(warning);
  }
}

// A string that changes whenever one of the files does. It includes the inode and the change time, which also reveal
// renames and changed symbolic links.
function stateOf(files: TlsFiles): string {
  return [files.cert, files.key, files.ca, files.crl].map((file) => (file === undefined ? '' : fileState(file))).join();
}

function fileState(file: string): string {
  try {
    const stat = statSync(file, { bigint: true });
    return `${stat.ino}:${stat.size}:${stat.mtimeNs}:${stat.ctimeNs}`;
  } catch {
    // Reading the file reports the reason.
    return 'unavailable';
  }
}

function tlsWarnings(files: TlsFiles, pair: TlsPair, protocol: TlsProtocol, now: Date): readonly string[] {
  const named = (file: string | undefined) => (certificate: X509Certificate) => ({ file, certificate });
  const all = [named(files.cert)(pair.certificate), ...pair.authorities.map(named(files.ca))];
  return [
    ...all.flatMap(({ file, certificate }) => {
      if (new Date(certificate.validTo) < now) return [`${file}: expired on ${certificate.validTo}`];
      if (new Date(certificate.validFrom) > now) return [`${file}: not valid before ${certificate.validFrom}`];
      return [];
    }),
    ...cipherWarnings(files, pair, protocol),
    ...crlWarnings(files, pair, now),
  ];
}

function cipherWarnings(files: TlsFiles, { certificate }: TlsPair, protocol: TlsProtocol): readonly string[] {
  const mismatch = cipherMismatch(protocol, certificate.publicKey);
  return mismatch === undefined ? [] : [`${files.cert}: ${mismatch.text}`];
}

// As in etcd, an outdated list still applies, but lacks later revocations.
function crlWarnings(files: TlsFiles, { revocation }: TlsPair, now: Date): readonly string[] {
  const due = revocation?.nextUpdate;
  if (due === undefined || due > now) return [];
  return [
    `${files.crl}: a newer list was due on ${due.toISOString()}; the old one still applies, but should be replaced`,
  ];
}
