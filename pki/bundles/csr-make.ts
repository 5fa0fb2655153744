// Creates certificate signing requests (PKCS #10, RFC 2986).
import type { KeyObject } from 'node:crypto';
import { fieldFindings, normalizeSubjectNames, rejectRequest, subjectAttributeProblems } from '../policy/policy.ts';
import { loadSigningModule } from '../signing.ts';
import { describeKey, keyTypeOf } from '../x509/keys.ts';

export interface NewCertificateRequest {
  /** The private key that signs the CSR. Only its public key is included in the CSR. */
  readonly key: KeyObject;
  readonly commonName: string;
  /** Subject alternative names as text. */
  readonly names?: readonly string[];
}

/**
 * Creates a CSR for a key.
 * @returns The CSR in PEM.
 * @throws {@link PkiError} `request-refused` if the common name or the key type is invalid. The message lists every
 *   reason.
 */
export async function createCertificateRequest(request: NewCertificateRequest): Promise<string> {
  const { key, commonName, names = [] } = request;
  const unsupported = keyTypeOf(key) === undefined ? [`keys of type ${describeKey(key)} are not supported`] : [];
  const reasons = [
    ...fieldFindings('commonName', subjectAttributeProblems(commonName)),
    ...fieldFindings('key', unsupported),
  ];
  if (reasons.length > 0) rejectRequest(JSON.stringify(commonName), reasons);
  return (await loadSigningModule()).createCsr({ commonName, names: normalizeSubjectNames(names) }, key);
}
