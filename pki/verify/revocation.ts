// Reads and checks revocation lists.

import { command } from '../commands.ts';
import { PkiError } from '../errors.ts';
import { readBytes } from '../files/read-files.ts';
import type { LedgerEntry, RevocationEntry } from '../ledger/entry.ts';
import {
  type Certificate,
  haveSameKey,
  isSignedBy,
  rememberSignature,
  toX509Certificate,
} from '../x509/certificate.ts';
import { DerError, derTags, readChildren, readValue, tryParseDer } from '../x509/der.ts';
import { findExtension } from '../x509/extensions.ts';
import { type RevocationListFields, readRevocationListFields } from '../x509/fields.ts';
import { decodeToDer, parsePemBlocks } from '../x509/pem.ts';
import { reasonCodes, revocationReasons } from '../x509/revocation-reasons.ts';
import { pssAlgorithm, verifyPssSignature, verifySignature } from '../x509/signature-algorithms.ts';
import { TextCache } from '../x509/text-cache.ts';
import { errorFinding, type Finding } from './finding.ts';

/** The size limit for a revocation list, in bytes. It is enough for about a million entries. */
const maxListSize = 67_108_864;

const reasons: readonly string[] = [
  'unspecified',
  'keyCompromise',
  'cACompromise',
  'affiliationChanged',
  'superseded',
  'cessationOfOperation',
  'certificateHold',
  '',
  'removeFromCRL',
  'privilegeWithdrawn',
  'aACompromise',
];

/**
 * A verified revocation list. `revoked` maps each serial (lower-case hexadecimal) to a text with the time and reason.
 */
export interface ParsedCrl {
  readonly path: string;
  readonly signers: readonly Certificate[];
  readonly revoked: ReadonlyMap<string, string>;
}

/**
 * Reads a revocation list in PEM or DER. If a PEM file has the lists of several CAs, the result has the fields of the
 * first list and the entries of all lists.
 * @throws {@link PkiError} `list-unreadable` if the file is not a revocation list, or a file error such as
 *   `file-missing`.
 */
export const readRevocationList = async (path: string): Promise<RevocationListFields> => merged(await readLists(path));

type Lists = readonly [RevocationListFields, ...RevocationListFields[]];

function merged([first, ...more]: Lists): RevocationListFields {
  if (more.length === 0) return first;
  const entries = [first, ...more].flatMap(({ revoked = [] }) => revoked);
  return { ...first, revoked: [...new Map(entries.map((entry) => [entry.serial, entry])).values()] };
}

/**
 * Parses another tool's revocation lists into ledger entries, by serial.
 * @param signer - If given, lists that this CA did not sign are skipped.
 * @throws {@link PkiError} `list-unreadable` if the content is not a revocation list.
 */
export function parseRevocations(bytes: Buffer, path: string, signer?: Certificate): Map<string, RevocationEntry> {
  const lists = parseLists(bytes, path).filter((list) => signer === undefined || hasSigned(signer, list));
  const entries = lists.flatMap(({ revoked = [] }) => revoked);
  return new Map(
    entries.map(({ serial, revokedAt, extensions }) => {
      const code = reasonOf(findExtension({ extensions }, 'reasonCode')?.value);
      const reason = revocationReasons.find((each) => reasonCodes[each] === code) ?? 'unspecified';
      return [serial, { at: (revokedAt.date ?? new Date(0)).toISOString(), reason, by: path }];
    }),
  );
}

/** A command reads a list several times, in both encodings, and it may have thousands of entries. */
const parsedLists = new TextCache<RevocationListFields>(2 * 1024 ** 2);

const fieldsOf = (der: Buffer): RevocationListFields =>
  parsedLists.getOrCompute(der.toString('latin1'), () => readRevocationListFields(der));

const readLists = async (path: string): Promise<Lists> => parseLists(await readBytes(path, maxListSize), path);

function parseLists(bytes: Buffer, path: string): Lists {
  const code = 'list-unreadable';
  if (bytes.length > maxListSize) throw new PkiError(code, `${path} has more than ${maxListSize} bytes`, { path });
  const wanted = { code, what: 'revocation list', labels: ['X509 CRL', 'CRL'], where: path } as const;
  const blocks = parsePemBlocks(bytes, wanted);
  const onlyLists = blocks.every(({ label }) => wanted.labels.some((each) => each === label));
  const [first = decodeToDer(bytes, wanted), ...more] = onlyLists ? blocks.map(({ der }) => der) : [];
  try {
    return [fieldsOf(first), ...more.map(fieldsOf)];
  } catch (cause) {
    if (!(cause instanceof DerError)) throw cause;
    throw new PkiError(code, `${path} is not a revocation list: ${cause.message}`, { path, cause });
  }
}

/** Checks a revocation list. The result includes `list` only if the file is readable and signed by trusted CAs. */
export async function inspectCrl(
  path: string,
  trusted: readonly Certificate[],
  now: Date,
): Promise<{ readonly findings: Finding[]; readonly list?: ParsedCrl }> {
  const renew = `create a new one: ${command('cert crl --renew')}`;
  let lists: Lists;
  try {
    lists = await readLists(path);
  } catch (error) {
    if (!(error instanceof PkiError)) throw error;
    return { findings: [errorFinding(path, 'list-unreadable', error.message, renew)] };
  }
  if (!lists.every((list) => trusted.some((each) => hasSigned(each, list)))) {
    const names = trusted.map(({ commonName }) => commonName).join(', ');
    return { findings: [errorFinding(path, 'list-forged', `not signed by ${names}`, renew)] };
  }
  const fields = merged(lists);
  const signers = trusted.filter((each) => lists.some((list) => hasSigned(each, list)));
  const due = fields.nextUpdate?.date;
  const overdue = due !== undefined && now >= due;
  return {
    findings: overdue
      ? [errorFinding(path, 'list-overdue', `a newer list was due at ${due.toISOString()}`, renew)]
      : [],
    list: {
      path,
      signers,
      revoked: new Map((fields.revoked ?? []).map((each) => [each.serial, revocationText(each)])),
    },
  };
}

type Revoked = NonNullable<RevocationListFields['revoked']>[number];

function revocationText({ revokedAt, extensions }: Revoked): string {
  const reason = reasons[reasonOf(findExtension({ extensions }, 'reasonCode')?.value)] ?? '';
  return `${revokedAt.date?.toISOString() ?? revokedAt.text}${reason === '' ? '' : ` (${reason})`}`;
}

/** Decodes a CRLReason, which is an ENUMERATED of one octet. Returns -1 if it is absent or malformed. */
function reasonOf(value: Buffer | undefined): number {
  if (value === undefined) return -1;
  try {
    return readValue(value).content[0] ?? -1;
  } catch {
    return -1;
  }
}

function hasSigned({ pem }: Certificate, { algorithm, signed, signature }: RevocationListFields): boolean {
  try {
    const { publicKey } = toX509Certificate(pem, 'the authority');
    if (algorithm.oid !== pssAlgorithm) return verifySignature(algorithm.oid, publicKey, signed, signature);
    const [, parameters] = readChildren(readValue(algorithm.whole), derTags.sequence, 'the signature algorithm');
    return (
      publicKey.asymmetricKeyType === 'rsa' && verifyPssSignature(parameters, publicKey, signed, signature) === true
    );
  } catch {
    return false;
  }
}

/** Whether `authority` signed a revocation list in DER. False if the list is damaged. */
export function isCrlSignedBy(der: Buffer, authority: Certificate): boolean {
  const fields = tryParseDer(() => readRevocationListFields(der));
  return fields !== undefined && hasSigned(authority, fields);
}

export function revocationFindings({ serial }: Certificate, path: string, list: ParsedCrl | undefined): Finding[] {
  const when = list?.revoked.get(serial);
  if (when === undefined) return [];
  return [
    errorFinding(path, 'revoked', `revoked at ${when} according to ${list?.path}`, 'issue it again with a new key'),
  ];
}

/**
 * Reports the intermediate CAs of a chain that the list revokes, such as a CA that a rotation has replaced.
 * @param issuers - The CAs above the leaf, with the root last.
 */
export function revokedIssuerFindings(issuers: readonly Certificate[], path: string, list: ParsedCrl): Finding[] {
  // Check only the CAs below the list's signer. A CA revokes neither itself nor its issuers, and their serials may
  // coincide with serials that it has assigned.
  const signer = issuers.findIndex((issuer) => list.signers.some((each) => haveSameKey(each, issuer)));
  return issuers.slice(0, signer === -1 ? issuers.length - 1 : signer).flatMap(({ serial, commonName }) => {
    const when = list.revoked.get(serial);
    if (when === undefined) return [];
    const message = `its CA ${commonName} was revoked at ${when} according to ${list.path}`;
    return [errorFinding(path, 'revoked', message, 'replace it with a certificate of the current CA')];
  });
}

// Checks a certificate against the ledger of its CA.

/** A ledger and its CA. */
export interface LedgerLookup {
  /** The ledger's CA certificates. Certificates of other CAs are not checked. */
  readonly authorities: readonly Certificate[];
  find(serial: string): Pick<LedgerEntry, 'fingerprint' | 'revocation'> | undefined;
}

/**
 * Spares later checks the verification of a leaf's signature, if the ledger has exactly this certificate. A ledger has
 * only leaves of its own CA and of the portal's, which has another name. It is the CA's ledger if it has that CA too.
 */
export function acceptRecordedSignature(leaf: Certificate, register: LedgerLookup | undefined): void {
  const ca = register?.authorities[0];
  if (ca === undefined || leaf.isAuthority || leaf.issuer !== ca.commonName) return;
  const isRecorded = ({ serial, fingerprint }: Certificate): boolean =>
    register?.find(serial)?.fingerprint === fingerprint;
  if (isRecorded(leaf) && isRecorded(ca)) rememberSignature(leaf, ca);
}

export function ledgerFindings(leaf: Certificate, path: string, register: LedgerLookup | undefined): Finding[] {
  if (register === undefined || !register.authorities.some((each) => isSignedBy(leaf, each))) return [];
  const entry = register.find(leaf.serial);
  if (entry?.fingerprint === leaf.fingerprint) {
    const { revocation } = entry;
    if (revocation === undefined) return [];
    const message = `revoked at ${revocation.at} (${revocation.reason}) according to the ledger`;
    return [errorFinding(path, 'revoked', message, 'issue it again with a new key')];
  }
  const what = entry === undefined ? 'does not contain its serial' : 'has another certificate with its serial';
  const hint = `find out who signed it; if that is impossible, replace the CA: ${command('cert rotate-ca')}`;
  return [errorFinding(path, 'not-in-ledger', `signed by the CA, but the ledger ${what} (${leaf.serial})`, hint)];
}
