// Finds certificates that OpenSSL accepts but Go's crypto/x509 rejects. etcd, etcdctl and Kubernetes are written in Go.

import { type Certificate, isSignedBy } from '../x509/certificate.ts';
import { derTags, readChildren, readOid, readValue, tryParseDer } from '../x509/der.ts';
import { type CertificateFields, certificateFieldsOf } from '../x509/fields.ts';
import {
  hasUsualPssParameters,
  pssAlgorithm,
  signatureAlgorithms,
  weakSignatureAlgorithms,
} from '../x509/signature-algorithms.ts';
import { errorFinding, type Finding } from './finding.ts';
import { type Obstacle, parserObstacle } from './go-parser.ts';

function signatureObstacle({ algorithm: { oid, whole } }: CertificateFields): Obstacle | undefined {
  // Weak algorithms have their own finding.
  if (oid in signatureAlgorithms || oid in weakSignatureAlgorithms) return undefined;
  if (oid !== pssAlgorithm) return { what: `the signature algorithm ${oid}`, remedy: 'SHA-256, SHA-384 or SHA-512' };
  const [, parameters] = readChildren(readValue(whole), derTags.sequence, 'the signature algorithm');
  if (hasUsualPssParameters(parameters)) return undefined;
  return {
    what: 'an RSA-PSS signature with an unusual salt length or digest',
    remedy: 'a salt as long as the digest (openssl: -sha256 -sigopt rsa_pss_saltlen:digest)',
  };
}

/** Reports a negative serial number, which Go rejects since 1.23. */
function serialObstacle({ serial: [first = 0] }: CertificateFields): Obstacle | undefined {
  return first < 0x80 ? undefined : { what: 'a negative serial number', remedy: 'a positive serial number' };
}

const ecPublicKey = '1.2.840.10045.2.1';

function curveObstacle({ publicKey }: CertificateFields): Obstacle | undefined {
  const [algorithm] = readChildren(readValue(publicKey), derTags.sequence, 'the public key');
  const [oid, parameters] = readChildren(algorithm, derTags.sequence, 'the key algorithm');
  if (readOid(oid, 'the key algorithm') !== ecPublicKey || parameters?.tag !== derTags.sequence) return undefined;
  return { what: 'explicit curve parameters', remedy: 'a named curve (openssl ec -param_enc named_curve)' };
}

export function goSupportFindings(certificate: Certificate, path: string): Finding[] {
  const obstacle = tryParseDer(() => {
    const fields = certificateFieldsOf(certificate);
    const ofSignature = signatureObstacle(fields);
    // A root's signature algorithm does not matter, because nothing verifies that signature.
    if (ofSignature !== undefined && !isSignedBy(certificate, certificate)) return ofSignature;
    return serialObstacle(fields) ?? curveObstacle(fields) ?? parserObstacle(fields);
  });
  if (obstacle === undefined) return [];
  const message = `Go clients such as etcdctl can't verify ${certificate.commonName}, which has ${obstacle.what}`;
  return [
    errorFinding(path, 'unsupported-by-go', message, `have that certificate issued again with ${obstacle.remedy}`),
  ];
}
