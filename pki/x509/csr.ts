// Parses certificate signing requests (CSRs; PKCS #10, RFC 2986): the subject, the extensions and the public key. It
// also checks that the request was signed with the matching private key.
import { createPublicKey, type KeyObject } from 'node:crypto';
import { PkiError } from '../errors.ts';
import { type RequestedExtensions, readRequestedExtensions } from './csr-extensions.ts';
import {
  contextTag,
  DerError,
  type DerValue,
  derTags,
  expectTag,
  readChildren,
  readDerString,
  readOid,
  readValue,
} from './der.ts';
import { decodeToDer, toPem } from './pem.ts';
import {
  pssAlgorithm,
  signatureAlgorithms,
  verifyPssSignature,
  verifySignature,
  weakSignatureAlgorithms,
} from './signature-algorithms.ts';

/** A field of the subject, unchanged. */
interface SubjectField {
  /** The short name, such as `CN` or `O`, or else the object identifier in dotted decimals. */
  readonly name: string;
  readonly value: string;
}

/** The content of a CSR. What is granted is decided by the policy. */
export interface CertificateRequest extends RequestedExtensions {
  /** The source of the CSR, for messages. */
  readonly where: string;
  /** The whole CSR in PEM, even if it was read from DER. */
  readonly pem: string;
  readonly publicKey: KeyObject;
  readonly subject: readonly SubjectField[];
  /** Names of attributes other than extensions, such as challengePassword, without their values. */
  readonly otherAttributes: readonly string[];
  /** Why the signature does not prove possession of the private key. Undefined if the signature is valid. */
  readonly unproven: string | undefined;
}

/** The size limit for a CSR. It is larger than any CSR that the policy could accept. */
export const maxCsrBytes = 65_536;

const subjectNames: Readonly<Record<string, string>> = {
  '2.5.4.3': 'CN',
  '2.5.4.5': 'serialNumber',
  '2.5.4.6': 'C',
  '2.5.4.7': 'L',
  '2.5.4.8': 'ST',
  '2.5.4.10': 'O',
  '2.5.4.11': 'OU',
  '1.2.840.113549.1.9.1': 'emailAddress',
  '0.9.2342.19200300.100.1.1': 'UID',
  '0.9.2342.19200300.100.1.25': 'DC',
};

const attributeNames: Readonly<Record<string, string>> = {
  '1.2.840.113549.1.9.2': 'unstructuredName',
  '1.2.840.113549.1.9.7': 'challengePassword',
};

const extensionRequest = '1.2.840.113549.1.9.14';

/**
 * Parses a CSR in PEM or DER, as written by openssl, certtool, step or Quorate.
 * @param where - The source of the CSR, for messages.
 * @throws {@link PkiError} `request-unreadable` if the input is too large or is not a well-formed CSR.
 */
export function parseCertificateRequest(bytes: Buffer, where: string): CertificateRequest {
  if (bytes.length > maxCsrBytes) {
    const what = `${where} is too large: a certificate request has at most ${maxCsrBytes} bytes`;
    const hint = 'check that this is the right file, or ask for fewer names';
    throw new PkiError('request-unreadable', what, { where, bytes: bytes.length, hint });
  }
  const labels = ['CERTIFICATE REQUEST', 'NEW CERTIFICATE REQUEST'] as const;
  const encoded = decodeToDer(bytes, { code: 'request-unreadable', what: 'certificate request', labels, where });
  try {
    return { where, pem: toPem(labels[0], encoded), ...fromDer(encoded) };
  } catch (cause) {
    if (!(cause instanceof DerError)) throw cause;
    const hint = 'create a new one: quorate user request NAME';
    const what = `${where} is not a certificate request: ${cause.message}`;
    throw new PkiError('request-unreadable', what, { where, hint, cause });
  }
}

function fromDer(encoded: Buffer): Omit<CertificateRequest, 'where' | 'pem'> {
  const [info, algorithm, signature, ...rest] = readChildren(readValue(encoded), derTags.sequence, 'the request');
  if (rest.length > 0) throw new DerError('data follows its signature');
  const [version, subject, key, attributes, ...more] = readChildren(info, derTags.sequence, 'the signed part');
  if (expectTag(version, derTags.integer, 'the version').content.toString('hex') !== '00') {
    throw new DerError('its version is not 1');
  }
  if (more.length > 0) throw new DerError('data follows its attributes');
  const publicKey = publicKeyOf(expectTag(key, derTags.sequence, 'the public key'));
  const signed = expectTag(info, derTags.sequence, 'the signed part').whole;
  return {
    publicKey,
    subject: subjectOf(subject),
    ...attributesOf(attributes),
    unproven: signatureProblem(algorithm, signature, publicKey, signed),
  };
}

function publicKeyOf({ whole }: DerValue): KeyObject {
  try {
    return createPublicKey({ key: whole, format: 'der', type: 'spki' });
  } catch (cause) {
    throw new DerError('its public key cannot be read', { cause });
  }
}

function subjectOf(value: DerValue | undefined): SubjectField[] {
  return readChildren(value, derTags.sequence, 'the subject').flatMap((part) =>
    readChildren(part, derTags.set, 'a part of the subject').map((field) => {
      const [oid, text] = readChildren(field, derTags.sequence, 'a field of the subject');
      const type = readOid(oid, "a subject field's type");
      const name = subjectNames[type] ?? type;
      return { name, value: readDerString(text, `${name} of the subject`) };
    }),
  );
}

function attributesOf(value: DerValue | undefined): RequestedExtensions & Pick<CertificateRequest, 'otherAttributes'> {
  // Some programs omit the set of attributes if it is empty.
  const all = value === undefined ? [] : readChildren(value, contextTag(0, true), 'the attributes');
  const attributes = all.map((attribute) => {
    const [oid, values] = readChildren(attribute, derTags.sequence, 'an attribute');
    return { oid: readOid(oid, "an attribute's type"), values };
  });
  const requests = attributes.filter(({ oid }) => oid === extensionRequest);
  if (requests.length > 1) throw new DerError('it has two lists of extensions');
  const otherAttributes = attributes
    .filter(({ oid }) => oid !== extensionRequest)
    .map(({ oid }) => attributeNames[oid] ?? oid);
  const [request] = requests;
  if (request === undefined) return { ...readRequestedExtensions(undefined), otherAttributes };
  const lists = readChildren(request.values, derTags.set, 'the requested extensions');
  if (lists.length !== 1) throw new DerError('it has two lists of extensions');
  return { ...readRequestedExtensions(lists[0]), otherAttributes };
}

/**
 * Checks the proof of possession: a CSR must be signed with its own private key (RFC 2986 4.2). Returns what is wrong
 * with the signature, or undefined if it is valid.
 */
function signatureProblem(
  algorithm: DerValue | undefined,
  signature: DerValue | undefined,
  key: KeyObject,
  signed: Buffer,
): string | undefined {
  const [type, parameters, ...more] = readChildren(algorithm, derTags.sequence, 'the signature algorithm');
  const oid = readOid(type, 'the signature algorithm');
  const [unused, ...octets] = expectTag(signature, derTags.bitString, 'the signature').content;
  const bytes = Buffer.from(octets);
  const weak = weakSignatureAlgorithms[oid];
  if (weak !== undefined) return `it is signed with ${weak}, which can be forged: sign it with SHA-256`;
  const isPss = oid === pssAlgorithm;
  const keyType = isPss ? 'rsa' : signatureAlgorithms[oid]?.[0];
  if (keyType === undefined) return `its signature algorithm is not supported (${oid})`;
  if (more.length > 0 || (!isPss && parameters !== undefined && parameters.whole.toString('hex') !== '0500')) {
    throw new DerError('its signature algorithm has invalid parameters');
  }
  if (keyType !== key.asymmetricKeyType) {
    return `its signature algorithm is for keys of type ${keyType}, but its key is of type ${key.asymmetricKeyType}`;
  }
  const holds = isPss ? verifyPssSignature(parameters, key, signed, bytes) : verifySignature(oid, key, signed, bytes);
  if (holds === undefined) return 'it is signed with RSA-PSS and a weak or unknown digest: sign it with SHA-256';
  return unused === 0 && holds
    ? undefined
    : 'its signature is invalid: the request was changed, or signed with another key';
}

/** The values of a field of the subject, in order. */
export const subjectValues = ({ subject }: Pick<CertificateRequest, 'subject'>, name: string): string[] =>
  subject.filter((field) => field.name === name).map(({ value }) => value);
