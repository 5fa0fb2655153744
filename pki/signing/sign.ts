// All signing operations, and the only entry point to the X.509 library.

import type { CrlValidity, Revocation } from '../ledger/revocations.ts';
import { type AuthorityKey, isOnToken } from '../token/key.ts';
import { toPem } from '../x509/pem.ts';
import {
  buildCertificate,
  buildSubjectName,
  type CertificateTemplate,
  nameExtensions,
  type Subject,
  type Usages,
  usageExtensions,
} from './certificate.ts';
import { buildCrl, type RevocationList } from './revocation-list.ts';
import { type Issuer, openSigner, type Signer, toSigningKey, toSigningKeyPair } from './signer.ts';
import { x509 } from './x509.ts';

const signers = new Map<string, Promise<Signer>>();

function signerOf(issuer: Issuer): Promise<Signer> {
  // A key on a token is not cached, because each login opens a new session.
  if (isOnToken(issuer.key)) return openSigner(issuer);
  const opened = signers.get(issuer.certificatePem) ?? openSigner(issuer);
  signers.set(issuer.certificatePem, opened);
  return opened;
}

/**
 * Signs a certificate. If `issuer` is only a key, the certificate is self-signed with that key.
 * @returns The certificate in PEM.
 */
export async function signCertificate(grant: CertificateTemplate, issuer: Issuer | AuthorityKey): Promise<string> {
  if (!('certificatePem' in issuer)) return buildCertificate(grant, await toSigningKey(issuer));
  const signer = await signerOf(issuer);
  return buildCertificate(grant, signer, signer);
}

export const signRevocationList = async (
  issuer: Issuer,
  revocations: readonly Revocation[],
  number: number,
  updates: CrlValidity,
): Promise<RevocationList> => buildCrl(await signerOf(issuer), revocations, number, updates);

/**
 * Creates a certificate signing request (PKCS #10, RFC 2986).
 * @param wanted - The usages and name constraints to request in addition to the names.
 * @returns The CSR in PEM.
 */
export async function createCsr(subject: Subject, key: AuthorityKey, wanted?: Usages): Promise<string> {
  const { keys, algorithm, crypto } = await toSigningKeyPair(key);
  const usages = wanted === undefined ? [] : usageExtensions(wanted);
  const made = await x509.Pkcs10CertificateRequestGenerator.create(
    {
      name: buildSubjectName(subject),
      extensions: [...usages, ...nameExtensions(subject)],
      signingAlgorithm: algorithm,
      keys,
    },
    crypto,
  );
  return toPem('CERTIFICATE REQUEST', new Uint8Array(made.rawData));
}
