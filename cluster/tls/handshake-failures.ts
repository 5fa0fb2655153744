import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';

// Explains why a handshake failed. Codes are Node's error codes, OpenSSL's reasons (ssl/ssl_err.c) and verification
// results (X509_STORE_CTX_get_error(3)).

const verification: Readonly<Record<string, string>> = {
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'its certificate was issued by a CA that is not trusted here',
  UNABLE_TO_GET_ISSUER_CERT: 'its certificate was issued by a CA that is not trusted here',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'its certificate was issued by a CA that is not trusted here',
  SELF_SIGNED_CERT_IN_CHAIN: 'its certificate was issued by a CA that is not trusted here',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'its certificate is self-signed and not trusted here',
  CERT_SIGNATURE_FAILURE: 'its certificate was signed by another CA of the same name',
  CERT_HAS_EXPIRED: 'its certificate has expired',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet; check the clocks',
  CERT_REVOKED: 'its certificate was revoked',
  INVALID_PURPOSE: 'its certificate is not for this use (extendedKeyUsage)',
  EE_KEY_TOO_SMALL: 'the key of its certificate is too short: RSA needs 2048 bits',
  CA_MD_TOO_WEAK: 'its certificate is signed with SHA-1 or MD5, which can be forged',
  INVALID_CA: 'its certificate was signed by a certificate that is not a CA',
};

export const handshakeTimeoutReason = 'it did not finish the handshake in time';

const protocol: Readonly<Record<string, string>> = {
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE: 'it sent no certificate',
  ERR_SSL_TLSV1_ALERT_UNKNOWN_CA: 'it does not trust the CA of our certificate',
  ERR_SSL_SSLV3_ALERT_BAD_CERTIFICATE: 'it refused our certificate',
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_UNKNOWN: 'it refused our certificate',
  ERR_SSL_SSLV3_ALERT_CERTIFICATE_EXPIRED: 'it considers our certificate expired',
  ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED: 'it requires a certificate, but we sent none',
  ERR_SSL_HTTP_REQUEST: 'it spoke plain HTTP to an https port',
  ERR_SSL_WRONG_VERSION_NUMBER: 'it does not speak TLS',
  ERR_SSL_UNSUPPORTED_PROTOCOL: 'it offers only TLS versions that are too old',
  ERR_SSL_NO_SHARED_CIPHER: 'both sides have no cipher suite in common',
  ERR_SSL_NO_APPLICATION_PROTOCOL: 'it speaks neither HTTP/2 nor HTTP/1.1',
  ERR_TLS_HANDSHAKE_TIMEOUT: handshakeTimeoutReason,
  ERR_TLS_CERT_ALTNAME_INVALID: 'its certificate does not contain the host name that was used',
};

const hangUps = new Set(['ECONNRESET', 'EPIPE']);

/** Clients that disconnect during the handshake, such as load balancer checks, are not worth a warning. */
export const isHangUp = (error: NodeJS.ErrnoException, socket?: TLSSocket): boolean =>
  hangUps.has(error.code ?? '') && !socket?.authorizationError;

/**
 * Describes a failed handshake, for clients and servers. On a server, `socket` tells why the client's certificate was
 * rejected.
 */
export function describeHandshakeFailure(error: NodeJS.ErrnoException, socket?: TLSSocket): string {
  const verified = socket?.authorizationError;
  const code = typeof verified === 'string' ? verified : (error.code ?? '');
  return verification[code] ?? protocol[code] ?? (typeof verified === 'string' ? verified : error.message);
}

/**
 * With TLS 1.2, OpenSSL also finds no shared cipher suite if the client does not offer the curve of the server's key
 * (RFC 8422, section 5.1).
 * @param certificate - the server's, in PEM
 * @returns undefined for other failures and other types of keys
 */
export function describeCurveFailure({ code }: NodeJS.ErrnoException, certificate: string): string | undefined {
  if (code !== 'ERR_SSL_NO_SHARED_CIPHER') return undefined;
  const curve = new X509Certificate(certificate).toLegacyObject().nistCurve;
  return curve && `${protocol[code]}, or it uses TLS 1.2 without offering ${curve}, the curve of our certificate`;
}
