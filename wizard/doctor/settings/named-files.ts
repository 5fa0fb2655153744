// Checks the certificates, keys and revocation lists that a member's settings name, if they are on this machine.

import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import {
  type Certificate,
  type CertificateUse,
  type Finding,
  inspectCertificate,
  PkiError,
  pathExists,
  publicKeyOf,
  readBytes,
  readCertificates,
  readRevocationList,
} from '#pki';
import { withRepairHints } from '../../certificates/verify/repair.ts';
import { isUnspecified } from '../../plan/address.ts';
import { suiteKindOf, worksWithKey } from '../../plan/cipher-suites.ts';
import { isReleaseBefore } from '../../plan/etcd-flags.ts';
import { isReadDenied } from '../../util/file-access.ts';
import { quoteValue } from '../../util/format.ts';
import { caFileFindings } from '../ca-file.ts';
import { isOfOtherCa } from '../connection.ts';
import {
  type DoctorFinding,
  doctorErrorFinding,
  doctorInfoFinding,
  doctorSkippedFinding,
  doctorWarningFinding,
  toDoctorFindings,
} from '../finding.ts';
import { type ConfiguredMember, isSecure, type TlsFlagPrefix, tlsFlagPrefixes, urlsOf } from './member.ts';
import { findIssuerFile, findSeparateCa, withOpenIssuer } from './separate-ca.ts';
import type { SourceFiles } from './sources/files.ts';
import type { ProcessLaunch } from './sources/launch.ts';
import { loadsCertificates } from './start.ts';
import { isResolved } from './values.ts';

/** A certificate as a command line names it. */
export interface ConfiguredCertificate {
  readonly flag: string;
  readonly caFlag: string;
  readonly use: CertificateUse;
  readonly certificate: string;
  readonly key: string | undefined;
  readonly ca: string | undefined;
  readonly names?: readonly string[];
}

export const localPath = (path: string | undefined, { locate }: ProcessLaunch): string | undefined =>
  path === undefined || !isResolved(path) ? undefined : locate(path);

/** Undefined as well if this process may not read the file. That is no fault: the member may run as another user. */
export function readablePath(path: string | undefined, launch: ProcessLaunch): string | undefined {
  const local = localPath(path, launch);
  return local === undefined || isReadDenied(local) ? undefined : local;
}

function unreadFileFinding(path: string, check: string, launch: ProcessLaunch): DoctorFinding {
  const local = localPath(path, launch);
  return local !== undefined && isReadDenied(local)
    ? doctorSkippedFinding(local, check, 'permission denied', 'run doctor as root')
    : doctorSkippedFinding(path, check, 'not on this machine');
}

export interface FileCheckOptions {
  readonly dir?: string | undefined;
  readonly now: Date;
}

/**
 * Whether the files of a certificate have to be on this machine: the service is installed here, or some of the files
 * exist.
 */
async function areExpectedHere(paths: readonly string[], { isInstalled }: ProcessLaunch): Promise<boolean> {
  const [certificate = ''] = paths;
  const beside = paths.filter((path) => dirname(path) === dirname(certificate));
  // Units create their files in /run when they start.
  return (
    (isInstalled && !certificate.startsWith('/run/')) || (await Promise.all(beside.map(pathExists))).includes(true)
  );
}

export async function certificateFindings(
  named: ConfiguredCertificate,
  launch: ProcessLaunch,
  files: SourceFiles,
  options: FileCheckOptions,
): Promise<DoctorFinding[]> {
  const [certificate, key, ca] = [named.certificate, named.key, named.ca].map((path) => readablePath(path, launch));
  const paths = [certificate, key, ca].filter((path) => path !== undefined);
  if (certificate === undefined && localPath(named.certificate, launch) !== undefined)
    return [unreadFileFinding(named.certificate, 'certificate, key and CA', launch)];
  if (certificate === undefined || !(await areExpectedHere(paths, launch)))
    return [doctorInfoFinding('files-elsewhere', launch.where, `${named.certificate} is not on this machine`)];
  const irregular = await irregularFiles(paths);
  if (irregular.length > 0) return irregular;
  for (const path of paths) if (await pathExists(path)) files.noteRead(path);
  const findings = await inspectLocalCertificate({ ...named, certificate, key, ca }, options);
  if (named.key !== undefined && key === undefined) findings.push(unreadFileFinding(named.key, 'the key', launch));
  if (ca !== undefined) findings.push(...(await caFileFindings(ca)));
  else if (named.ca !== undefined) findings.push(unreadFileFinding(named.ca, 'the CA and the chains', launch));
  else findings.push(doctorSkippedFinding(certificate, 'its chain', 'no CA file is set'));
  if (named.use === 'server' && named.names?.length === 0)
    findings.push(
      doctorSkippedFinding(certificate, 'whether it has the names that clients use', 'no URL names a host'),
    );
  return findings;
}

/** @param local - with the paths on this machine */
async function inspectLocalCertificate(
  local: ConfiguredCertificate,
  { dir, now }: FileCheckOptions,
): Promise<DoctorFinding[]> {
  const { flag, use, certificate, key, ca, names } = local;
  const inspect = (signer: string | undefined) =>
    inspectCertificate({ certificate, key, ca: signer, use, now, ...(names && { names }) });
  let found = await inspect(ca);
  let separateCa: string | undefined;
  if (ca !== undefined && use !== 'peer' && found.some(isOfOtherCa)) {
    separateCa = await findSeparateCa(certificate, ca);
    found = separateCa === undefined ? found.map((each) => withOpenIssuer(each, ca)) : await inspect(separateCa);
  }
  if (use === 'server' || use === 'peer') {
    const signer = separateCa ?? ca ?? (await findIssuerFile(certificate));
    const files = key === undefined ? undefined : { certificate, key };
    const current = await readCertificateIfPresent(certificate);
    if (signer !== undefined)
      found = await withRepairHints(found, { hosts: names ?? [], ca: signer, dir, profile: use, current, files });
  }
  // Additional names in the certificate may be for other purposes.
  const findings = found.filter(({ code }) => code !== 'names-surplus' && code !== 'authority-unreadable');
  const title = `certificate of --${flag}`;
  const what = `${title}: signed by ${separateCa}, which is separate from the CA of clients`;
  return [
    ...toDoctorFindings([{ title, where: certificate, findings }]),
    ...unreadableCaFindings(local, found),
    ...(separateCa !== undefined && use === 'server' ? [doctorInfoFinding('separate-ca', certificate, what)] : []),
  ];
}

function unreadableCaFindings({ caFlag, ca = '' }: ConfiguredCertificate, found: readonly Finding[]): DoctorFinding[] {
  const hint = `set --${caFlag} to the CA's certificate, in PEM`;
  const findings = found.filter(({ code }) => code === 'authority-unreadable').map((each) => ({ hint, ...each }));
  return toDoctorFindings([{ title: `CA of --${caFlag}`, where: ca, findings }]);
}

function namedBy(member: ConfiguredMember, prefix: TlsFlagPrefix): ConfiguredCertificate | undefined {
  const [certificate, key, ca] = ['cert-file', 'key-file', 'trusted-ca-file'].map((flag) =>
    member.settings.get(prefix + flag),
  );
  if (certificate === undefined || !loadsCertificates(member, prefix)) return undefined;
  const urls =
    prefix === ''
      ? urlsOf(member, 'listen-client-urls', 'advertise-client-urls')
      : urlsOf(member, 'initial-advertise-peer-urls');
  const hosts = urls.filter(isSecure).map(({ host }) => host);
  const names = [...new Set(hosts)].filter((name) => name !== '' && isResolved(name) && !isUnspecified(name));
  return {
    flag: `${prefix}cert-file`,
    caFlag: `${prefix}trusted-ca-file`,
    use: prefix === '' ? 'server' : 'peer',
    certificate,
    key,
    ca,
    names,
  };
}

export async function referencedFileFindings(
  member: ConfiguredMember,
  files: SourceFiles,
  options: FileCheckOptions,
): Promise<DoctorFinding[]> {
  const findings = [
    ...(await listFindings(member)),
    ...(await unreadableListFindings(member)),
    ...(await dataFolderFindings(member)),
    ...unexaminedFileFindings(member),
  ];
  for (const named of tlsFlagPrefixes.map((prefix) => namedBy(member, prefix))) {
    if (named === undefined) continue;
    findings.push(
      ...(await certificateFindings(named, member.launch, files, options)),
      ...(await keyTypeFindings(named.certificate, member)),
      ...(await suiteFindings(named.certificate, member)),
    );
  }
  return findings;
}

/** Names the files of the settings that no check opens. */
function unexaminedFileFindings(member: ConfiguredMember): DoctorFinding[] {
  const flagsOf = (prefix: TlsFlagPrefix): string[] =>
    ['cert-file', 'key-file', 'trusted-ca-file'].map((flag) => prefix + flag);
  const examined = tlsFlagPrefixes.filter((prefix) => namedBy(member, prefix) !== undefined).flatMap(flagsOf);
  const known = tlsFlagPrefixes.flatMap(flagsOf);
  return [...member.settings]
    .filter(([flag]) => flag.endsWith('-file') && !/(config|crl)-file$/.test(flag) && !examined.includes(flag))
    .map(([flag, path]) =>
      doctorSkippedFinding(
        path,
        'contents',
        known.includes(flag) ? 'its port has no certificate or no https:// URL' : `no check for --${flag}`,
      ),
    );
}

/** Finds devices and pipes, which could be read forever. */
export async function irregularFiles(paths: readonly string[]): Promise<DoctorFinding[]> {
  const checked = paths.map(async (path) =>
    (await stat(path).catch(() => undefined))?.isFile() === false
      ? [doctorErrorFinding('certificate-unreadable', path, `${quoteValue(path)} is not a regular file`)]
      : [],
  );
  return (await Promise.all(checked)).flat();
}

/** The first line of a list in PEM. RFC 7468 allows other text before it. */
const pemStart = Buffer.from('-----BEGIN X509 CRL-----');
const maxListBytes = 64 * 1024;

/** Finds revocation lists in PEM, which only etcd up to 3.5 reads. If the file is missing, its name decides. */
async function listFindings({ settings, where, release, launch }: ConfiguredMember): Promise<DoctorFinding[]> {
  const checked = ['client-crl-file', 'peer-crl-file'].map(async (flag) => {
    const path = settings.get(flag);
    if (path === undefined || launch.program !== 'etcd') return [];
    const local = readablePath(path, launch);
    const irregular = await irregularFiles(local === undefined ? [] : [local]);
    if (irregular.length > 0) return irregular;
    const bytes = local !== undefined && (await pathExists(local)) ? await readBytes(local, maxListBytes) : undefined;
    if (bytes === undefined ? !/\.(pem|crl)$/.test(path) : !bytes.includes(pemStart)) return [];
    const report =
      bytes !== undefined && release !== undefined && !isReleaseBefore(release, [3, 6])
        ? doctorErrorFinding
        : doctorWarningFinding;
    return [
      report('list-format', where, `--${flag}=${path}`, 'use the list in DER, which every etcd reads: pki/ca.crl.der'),
    ];
  });
  return (await Promise.all(checked)).flat();
}

/** The key types and curves that Go loads. etcd starts with a weak key, but not with any other type. */
const loadableKeys = ['rsa', 'ed25519', 'secp224r1', 'prime256v1', 'secp384r1', 'secp521r1'];

async function keyTypeFindings(path: string, { where, launch }: ConfiguredMember): Promise<DoctorFinding[]> {
  const certificate = await readCertificateIfPresent(readablePath(path, launch));
  const key = certificate && publicKeyOf(certificate);
  const type = key?.asymmetricKeyDetails?.namedCurve ?? key?.asymmetricKeyType;
  if (launch.program !== 'etcd' || type === undefined || loadableKeys.includes(type)) return [];
  const hint = 'issue it again with an ECDSA P-384 (secp384r1) or RSA key';
  return [doctorErrorFinding('settings-refused', where, `etcd can't load the ${type} key of ${path}`, hint)];
}

/** Finds TLS 1.2 suites that don't match the type of the key, which is part of their names. */
async function suiteFindings(path: string, { settings, where, launch }: ConfiguredMember): Promise<DoctorFinding[]> {
  // The suites of TLS 1.3 work with any key.
  const suites = (settings.get('cipher-suites')?.split(',') ?? []).filter((suite) => suite.includes('_WITH_'));
  const certificate = suites.length === 0 ? undefined : await readCertificateIfPresent(readablePath(path, launch));
  const type = certificate && publicKeyOf(certificate)?.asymmetricKeyType;
  if (type === undefined || suites.some((suite) => worksWithKey(suite, type))) return [];
  const kind = suiteKindOf(type);
  const what = `none of the --cipher-suites works with the ${kind} key of ${path}`;
  return [
    doctorErrorFinding('suites-key', where, what, `use suites with ${kind} in their names, or remove --cipher-suites`),
  ];
}

/** The first certificate of a file; undefined if it can't be read. */
export async function readCertificateIfPresent(path: string | undefined): Promise<Certificate | undefined> {
  if (path === undefined || (await irregularFiles([path])).length > 0) return undefined;
  try {
    return (await readCertificates(path))[0];
  } catch (cause) {
    if (cause instanceof PkiError) return undefined;
    throw cause;
  }
}

/** The serial numbers in a revocation list; undefined if it can't be read. */
export async function readListIfPresent(path: string | undefined): Promise<ReadonlySet<string> | undefined> {
  if (path === undefined || (await irregularFiles([path])).length > 0) return undefined;
  try {
    return new Set((await readRevocationList(path)).revoked?.map(({ serial }) => serial));
  } catch (cause) {
    if (cause instanceof PkiError) return undefined;
    throw cause;
  }
}

/** etcd starts without reading its lists. They are expected on this machine if the port's certificate is. */
async function unreadableListFindings({ settings, launch, where }: ConfiguredMember): Promise<DoctorFinding[]> {
  const findings: DoctorFinding[] = [];
  for (const prefix of tlsFlagPrefixes) {
    const flag = `${prefix || 'client-'}crl-file`;
    const named = settings.get(flag);
    const [list, certificate] = [flag, `${prefix}cert-file`].map((name) => readablePath(settings.get(name), launch));
    if (named === undefined || (await readListIfPresent(list)) !== undefined) continue;
    if (list === undefined || certificate === undefined || !(await pathExists(certificate))) {
      findings.push(unreadFileFinding(named, 'the revocation list', launch));
      continue;
    }
    const what = `--${flag}=${settings.get(flag)} is missing, or is not a revocation list`;
    findings.push(doctorErrorFinding('list-unreadable', where, what, 'create it with your CA: openssl ca -gencrl'));
  }
  return findings;
}

async function dataFolderFindings({ settings, launch, where }: ConfiguredMember): Promise<DoctorFinding[]> {
  const path = localPath(settings.get('data-dir'), launch);
  const isFile = path !== undefined && (await stat(path).catch(() => undefined))?.isFile();
  return isFile ? [doctorErrorFinding('settings-refused', where, `--data-dir=${path} is a file`, 'use a folder')] : [];
}
