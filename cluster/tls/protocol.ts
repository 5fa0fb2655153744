import { constants, type KeyObject } from 'node:crypto';
import { DEFAULT_CIPHERS, type SecureContextOptions, type SecureVersion } from 'node:tls';

export interface TlsProtocol {
  readonly minVersion: SecureVersion;
  /** Default: the newest version available. */
  readonly maxVersion?: SecureVersion;
  /** In order of preference; empty for OpenSSL's defaults. */
  readonly cipherSuites: readonly CipherSuite[];
}

export const defaultTlsProtocol: TlsProtocol = { minVersion: 'TLSv1.2', cipherSuites: [] };

/**
 * OpenSSL's security level for 112 bits: RSA keys of at least 2048 bits and no SHA-1 signatures, on both sides. Builds
 * of Node.js with the system's OpenSSL may have another default.
 */
const strength = '@SECLEVEL=2';

export function protocolOptions({ minVersion, maxVersion, cipherSuites }: TlsProtocol): SecureContextOptions {
  return {
    minVersion,
    ...(maxVersion === undefined ? {} : { maxVersion }),
    ciphers: `${cipherSuites.map(({ openssl }) => openssl).join(':') || DEFAULT_CIPHERS}:${strength}`,
    // Disables session resumption and renegotiation, which could introduce a certificate that `TlsAdmissionControl` has
    // not checked.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
}

/**
 * Checks whether the cipher suites fit the certificate, since each TLS 1.2 suite works with only one type of key. In
 * the result, `never` means that no client could connect.
 */
export function cipherMismatch(
  { minVersion, maxVersion, cipherSuites }: TlsProtocol,
  key: KeyObject,
): { readonly never: boolean; readonly text: string } | undefined {
  const kind = key.asymmetricKeyType?.startsWith('rsa') ? 'rsa' : 'ecdsa';
  const matters = cipherSuites.length > 0 && minVersion !== 'TLSv1.3';
  if (!matters || cipherSuites.some((suite) => suite.kind === kind)) return undefined;
  const text = `none of the --cipher-suites works with its ${kind === 'rsa' ? 'RSA' : 'elliptic-curve'} key`;
  return maxVersion === 'TLSv1.2' ? { never: true, text } : { never: false, text: `${text}: only TLS 1.3 can be used` };
}

// Maps Go's (IANA's) names of cipher suites to OpenSSL's. Go also lists RC4 and 3DES, which current OpenSSL versions
// lack.

/** TLS 1.2 suites by the type of the certificate's key. */
const ofTls12: Readonly<Record<'rsa' | 'ecdsa', Readonly<Record<string, string>>>> = {
  rsa: {
    TLS_RSA_WITH_AES_128_CBC_SHA: 'AES128-SHA',
    TLS_RSA_WITH_AES_256_CBC_SHA: 'AES256-SHA',
    TLS_RSA_WITH_AES_128_CBC_SHA256: 'AES128-SHA256',
    TLS_RSA_WITH_AES_128_GCM_SHA256: 'AES128-GCM-SHA256',
    TLS_RSA_WITH_AES_256_GCM_SHA384: 'AES256-GCM-SHA384',
    TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA: 'ECDHE-RSA-AES128-SHA',
    TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA: 'ECDHE-RSA-AES256-SHA',
    TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256: 'ECDHE-RSA-AES128-SHA256',
    TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256: 'ECDHE-RSA-AES128-GCM-SHA256',
    TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384: 'ECDHE-RSA-AES256-GCM-SHA384',
    TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305: 'ECDHE-RSA-CHACHA20-POLY1305',
    TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-RSA-CHACHA20-POLY1305',
  },
  ecdsa: {
    TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA: 'ECDHE-ECDSA-AES128-SHA',
    TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA: 'ECDHE-ECDSA-AES256-SHA',
    TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256: 'ECDHE-ECDSA-AES128-SHA256',
    TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256: 'ECDHE-ECDSA-AES128-GCM-SHA256',
    TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384: 'ECDHE-ECDSA-AES256-GCM-SHA384',
    TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305: 'ECDHE-ECDSA-CHACHA20-POLY1305',
    TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256: 'ECDHE-ECDSA-CHACHA20-POLY1305',
  },
};

/** TLS 1.3 suites, which work with any key. OpenSSL uses the same names. */
const ofTls13: ReadonlySet<string> = new Set([
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
]);

type CipherKind = 'tls1.3' | 'rsa' | 'ecdsa';

export interface CipherSuite {
  readonly name: string;
  readonly kind: CipherKind;
  readonly openssl: string;
}

/** Finds a suite by Go's name; undefined when there is none. */
export function cipherSuite(name: string): CipherSuite | undefined {
  if (ofTls13.has(name)) return { name, kind: 'tls1.3', openssl: name };
  for (const kind of ['rsa', 'ecdsa'] as const) {
    const openssl = Object.hasOwn(ofTls12[kind], name) ? ofTls12[kind][name] : undefined;
    if (openssl !== undefined) return { name, kind, openssl };
  }
  return undefined;
}

export const cipherSuiteNames: readonly string[] = [
  ...ofTls13,
  ...Object.keys(ofTls12.ecdsa),
  ...Object.keys(ofTls12.rsa),
];
