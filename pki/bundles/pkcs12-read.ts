// Reads PKCS #12 (RFC 7292), and explains why a file can't be used.

import { createPrivateKey, type KeyObject } from 'node:crypto';
import { quote as shellWord } from 'shlex';
import { PkiError } from '../errors.ts';
import { type Certificate, keyMatchesCertificate, parseCertificate } from '../x509/certificate.ts';
import { parsePkcs12 } from './pkcs12-parse.ts';

export interface Pkcs12Contents {
  readonly key: KeyObject;
  /** All certificates in the file, starting with the certificate for `key`. */
  readonly certificates: readonly [Certificate, ...Certificate[]];
}

/** Enough for millions of iterations, also on a busy machine. */
const defaultTimeoutMs = 30_000;

/**
 * Without a MAC, an incorrect password shows as bad padding or, once in 256 times, as invalid ASN.1. A password with a
 * null character is an invalid argument.
 */
const passwordErrors = /^ERR_(OSSL_(PKCS12_MAC_VERIFY_FAILURE|BAD_DECRYPT|ASN1_)|INVALID_ARG_VALUE)/;

/** The object identifiers of keyBag and pkcs8ShroudedKeyBag, in DER. */
const keyBagTypes = /060b2a864886f70d010c0a010[12]/g;

/**
 * Of several keys, OpenSSL returns the first, which may be another CA's. They can be counted without the password,
 * because programs encrypt each key, but not the bag around it.
 */
const countKeyBags = (bytes: Buffer): number => bytes.toString('hex').match(keyBagTypes)?.length ?? 0;

export async function readPkcs12(
  bytes: Buffer,
  where: string,
  password: string | undefined,
  timeoutMs = defaultTimeoutMs,
): Promise<Pkcs12Contents> {
  const parsed = await parsePkcs12(bytes, password ?? '', timeoutMs);
  if (parsed.outcome === 'failed') throw explainFailure(parsed, where, password);
  if (parsed.outcome === 'timeout') {
    const hint = 'export it again, with fewer iterations for its password';
    throw new PkiError('key-unreadable', `${where} was not decrypted within ${timeoutMs / 1000} s`, { where, hint });
  }
  const hint = 'export the CA again, with its certificate and its private key';
  const keyCount = parsed.keyPem === undefined ? 0 : countKeyBags(bytes);
  if (parsed.keyPem === undefined || keyCount > 1)
    throw new PkiError('key-unreadable', `${where} contains ${keyCount} private keys instead of one`, { where, hint });
  const key = createPrivateKey(parsed.keyPem);
  const certificates = parsed.certificates.map((each) => parseCertificate(Buffer.from(each, 'base64'), where));
  // Take the certificate that expires last, because the backup of a renewed CA has several for its key.
  const [own] = certificates
    .filter((each) => keyMatchesCertificate(key, each))
    .sort((a, b) => b.notAfter.getTime() - a.notAfter.getTime());
  if (own === undefined)
    throw new PkiError('certificate-unreadable', `${where} contains no certificate for its key`, { where, hint });
  return { key, certificates: [own, ...certificates.filter((each) => each !== own)] };
}

function explainFailure(
  { code, message }: { readonly code: string; readonly message: string },
  where: string,
  password: string | undefined,
): PkiError {
  // Node.js quotes a password that is an invalid argument.
  const cause = new Error(code === 'ERR_INVALID_ARG_VALUE' ? code : message);
  if (passwordErrors.test(code)) {
    const details = { where, secret: 'password', cause };
    const hint = 'enter it at a terminal, or use --password-fd N or --password-env NAME';
    return password === undefined
      ? new PkiError('passphrase-needed', `${where} is encrypted, and there is no password`, { ...details, hint })
      : new PkiError('passphrase-wrong', `incorrect password for ${where}`, {
          ...details,
          hint: 'use the password that was chosen when the file was exported',
        });
  }
  if (code === 'ERR_CRYPTO_UNSUPPORTED_OPERATION') {
    const hint = `convert it, and use ca.pem as certificate and key: openssl pkcs12 -legacy -in ${shellWord(where)} -out ca.pem`;
    const what = `${where} is encrypted with an unsupported algorithm, such as RC2`;
    return new PkiError('key-unreadable', what, { where, hint, cause });
  }
  const hint = 'copy it again in binary mode, or export it again';
  return new PkiError('key-unreadable', `${where} is a damaged PKCS#12 file`, { where, hint, cause });
}
