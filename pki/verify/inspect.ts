// Checks a certificate file, its key and its chain.

import type { KeyPairPaths } from '../bundles/key-pair.ts';
import { PkiError } from '../errors.ts';
import { readText } from '../files/read-files.ts';
import { buildChain, parseCertificates, readCertificateBytes, trustAnchorComment } from '../x509/bundle.ts';
import { type Certificate, issuersOf, parseCertificate } from '../x509/certificate.ts';
import { type ChainOptions, chainFindings, leafOf } from './chain.ts';
import {
  authorityUsageFindings,
  type CertificateExpectations,
  issuerUsageFindings,
  nameFindings,
  restrictsUsages,
  strengthFindings,
  subjectFindings,
  usageFindings,
} from './content.ts';
import { dateFindings, daysLeft } from './dates.ts';
import { errorFinding, type Finding } from './finding.ts';
import {
  keyFindings,
  keyPermissionFindings,
  serverPemFindings,
  unreadableFileFinding,
  writableFindings,
} from './key-file.ts';
import {
  acceptRecordedSignature,
  type LedgerLookup,
  ledgerFindings,
  type ParsedCrl,
  revocationFindings,
  revokedIssuerFindings,
} from './revocation.ts';

export interface InspectCertificateOptions extends CertificateExpectations {
  readonly certificate: string;
  /** The private key file. Absent if the key is kept elsewhere. */
  readonly key?: string | undefined;
  /** The file with the trusted CAs. If undefined, the chain is not checked. */
  readonly ca: string | undefined;
  readonly list?: ParsedCrl | undefined;
  readonly register?: LedgerLookup | undefined;
  readonly now: Date;
}

/**
 * Returns all findings about a certificate's file, key and chain. If there is no problem, it returns a single `valid`
 * finding with the number of days left.
 */
export async function inspectCertificate(options: InspectCertificateOptions): Promise<Finding[]> {
  const { certificate, key, ca, now } = options;
  const { findings, served, trusted } = await readChainAndCa(certificate, ca);
  const leaf = served === undefined ? undefined : leafOf(served);
  if (served !== undefined && leaf !== undefined) {
    acceptRecordedSignature(leaf, options.register);
    findings.push(...servedChainFindings({ served, path: certificate, trusted, caPath: ca ?? '', now }, options));
    findings.push(...(await writableFindings(certificate)));
  }
  if (key !== undefined) findings.push(...(await keyFindings(leaf, key)));
  return findings.length > 0 || leaf === undefined ? findings : [validCertificateFinding(leaf, certificate, now)];
}

/**
 * Checks a chain that is already parsed, such as one that a server presented: its dates, issuers, revocation, usages,
 * names and key strength.
 */
export function servedChainFindings(
  chain: Omit<ChainOptions, 'trusted'> & { readonly trusted: readonly ChainOptions['served'][number][] | undefined },
  expected: CertificateExpectations & Pick<InspectCertificateOptions, 'list' | 'register'>,
): Finding[] {
  const { served, path, trusted, now } = chain;
  const leaf = leafOf(served);
  const issuers = (): readonly Certificate[] => {
    const toRoot = issuersOf(leaf, [...served, ...(trusted ?? [])]);
    // If the root is missing, end the chain at any trusted CA.
    const toAnchor = toRoot === undefined ? buildChain(leaf, served, trusted ?? []) : undefined;
    return toRoot ?? (toAnchor === undefined ? [] : [...toAnchor.intermediates, toAnchor.authority]);
  };
  // Finding the issuers verifies signatures, which is slow for thousands of certificates. Skip it unless a CA restricts
  // usages.
  const hasRestrictedCa = [...served, ...(trusted ?? [])].some(restrictsUsages);
  const revoked = revocationFindings(leaf, path, expected.list);
  return [
    ...dateFindings(leaf, path, now),
    ...(trusted === undefined ? [] : chainFindings({ ...chain, trusted })),
    ...revoked,
    ...(expected.list?.revoked.size ? revokedIssuerFindings(issuers(), path, expected.list) : []),
    // Skip the ledger if the revocation list already reported the certificate, so that it is reported only once.
    ...(revoked.length > 0 ? [] : ledgerFindings(leaf, path, expected.register)),
    ...usageFindings(leaf, path, expected.use),
    ...(hasRestrictedCa ? issuerUsageFindings(leaf, issuers(), path, expected.use) : []),
    ...(expected.use === 'authority' ? [] : nameFindings(leaf, path, expected, issuers)),
    ...(leaf.isAuthority || expected.use === 'client' ? [] : subjectFindings(leaf, path, issuers)),
    ...served.flatMap((each) => strengthFindings(each, path)),
  ];
}

/**
 * Checks each certificate in a CA file on its own, without building a chain. Of the key files, only the permissions are
 * checked, because the keys may be encrypted.
 */
export async function inspectAuthority(ca: string, keys: readonly string[], now: Date): Promise<Finding[]> {
  const { findings, trusted = [] } = await readChainAndCa(ca, ca);
  // The same file was read twice: drop the second, identical finding.
  findings.splice(1);
  for (const each of trusted) {
    // A trusted certificate needs no issuer.
    const chain = { served: [each] as const, path: ca, trusted: undefined, caPath: ca, now };
    findings.push(...servedChainFindings(chain, { use: 'authority' }));
    if (each.isAuthority) continue;
    const hint = 'only use CA certificates as trusted certificates';
    findings.push(errorFinding(ca, 'wrong-usage', `${each.commonName} is not a CA certificate`, hint));
  }
  if (trusted.length > 0) findings.push(...(await writableFindings(ca)));
  for (const key of keys) findings.push(...(await keyPermissionFindings(key)));
  const [first] = trusted;
  if (findings.length === 0 && first !== undefined) findings.push(validCertificateFinding(first, ca, now));
  return [...findings, ...trusted.flatMap((each) => authorityUsageFindings(each, ca))];
}

// The following functions check a certificate and its key before a program starts with them.

/**
 * Reads the first certificate of a PEM file.
 * @throws {@link PkiError} `certificate-unreadable` if there is none, or a file error such as `file-missing`.
 */
export async function readCertificate(path: string): Promise<Certificate> {
  return parseCertificate(await readText(path), path);
}

export interface InspectOptions extends KeyPairPaths {
  /** The file with one or more trusted CA certificates. */
  readonly ca: string;
  readonly now: Date;
}

/**
 * Returns all problems that prevent the use of a key pair. If there are none, it returns a single `valid` finding with
 * the number of days left. Problems with the files are returned as findings rather than thrown.
 */
export async function inspectKeyPair(options: InspectOptions): Promise<Finding[]> {
  const inspect = await keyPairInspector(options.ca, options.now);
  return inspect(options);
}

/**
 * Returns a function that works like `inspectKeyPair`, for checking many key pairs while reading the CA file only once.
 */
export async function keyPairInspector(ca: string, now: Date): Promise<(paths: KeyPairPaths) => Promise<Finding[]>> {
  const caFile = await readFile(ca, 'authority');
  return ({ certificate, key }) => inspectWithCa({ certificate, key, ca, now }, caFile);
}

async function inspectWithCa(
  { certificate, key, ca, now }: InspectOptions,
  caFile: CertificateFile,
): Promise<Finding[]> {
  const { certificates: served, findings } = await readFile(certificate, 'certificate');
  const trusted = caFile.certificates;
  findings.push(...caFile.findings);
  const leaf = served === undefined ? undefined : leafOf(served);
  if (leaf !== undefined)
    findings.push(...dateFindings(leaf, certificate, now), ...nameFindings(leaf, certificate, {}));
  if (served !== undefined && trusted !== undefined) {
    findings.push(...chainFindings({ served, path: certificate, trusted, caPath: ca, now }));
  }
  findings.push(...(await keyFindings(leaf, key)));
  return findings.length > 0 || leaf === undefined ? findings : [validCertificateFinding(leaf, certificate, now)];
}

export function validCertificateFinding(leaf: Certificate, path: string, now: Date): Finding {
  const left = daysLeft(leaf, now);
  return { code: 'valid', severity: 'info', message: `valid for ${left} more days`, path, daysLeft: left };
}

interface Served {
  readonly findings: Finding[];
  /** Undefined if the file cannot be read; `findings` has the reason. */
  readonly served?: ChainOptions['served'];
  readonly trusted?: readonly Certificate[];
}

/** Reads a certificate file and its CA file. */
export async function readChainAndCa(certificate: string, ca: string | undefined): Promise<Served> {
  const [served, trusted] = await Promise.all([
    readFile(certificate, 'certificate'),
    ca === undefined ? undefined : readFile(ca, 'authority'),
  ]);
  return {
    findings: [...served.findings, ...(trusted?.findings ?? [])],
    ...(served.certificates && { served: served.certificates }),
    ...(trusted?.certificates && { trusted: trusted.certificates }),
  };
}

interface CertificateFile {
  readonly certificates?: ChainOptions['served'];
  readonly findings: Finding[];
}

async function readFile(path: string, what: 'certificate' | 'authority'): Promise<CertificateFile> {
  try {
    const bytes = await readCertificateBytes(path);
    const isForEtcd = what === 'certificate' || !bytes.includes(trustAnchorComment);
    return {
      certificates: parseCertificates(bytes, path),
      findings: isForEtcd ? serverPemFindings(bytes, path, what) : [],
    };
  } catch (error) {
    if (error instanceof PkiError) return { findings: [unreadableFileFinding(error, path, what)] };
    throw error;
  }
}
