import { stat } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import {
  type Certificate,
  type CertificateUse,
  inspectCertificate,
  isTaken,
  PkiError,
  publicKeyOf,
  readBytes,
  readCertificates,
} from '#pki';
import { mapConcurrent } from '../../concurrent.js';
import { isUnspecified } from '../../plan/address.js';
import { quoted } from '../../shown.js';
import { type DoctorFinding, error, fromVerified, warning } from '../finding.js';
import { hostOf, isFrom, type Settings, urlsOf, type Written } from './read.js';

// Checks the certificates, keys and revocation lists that settings refer to, if they exist on this machine.

interface Named {
  readonly title: string;
  readonly use: CertificateUse;
  readonly certificate: string;
  readonly key: string | undefined;
  readonly ca: string;
  readonly names: readonly string[];
}

function namedBy(settings: Settings, prefix: '' | 'peer-', use: CertificateUse, urlFlags: readonly string[]): Named[] {
  const [certificate, key, ca] = ['cert-file', 'key-file', 'trusted-ca-file'].map((flag) =>
    settings.get(prefix + flag),
  );
  if (certificate === undefined || ca === undefined) return [];
  const names = new Set(urlFlags.flatMap((flag) => urlsOf(settings.get(flag)).map(hostOf)));
  const title = `certificate of --${prefix}cert-file`;
  return [
    { title, use, certificate, key, ca, names: [...names].filter((name) => name !== '' && !isUnspecified(name)) },
  ];
}

/** Ignores missing files: the settings may be for another machine. */
export async function namedFileFindings(written: Written, now: Date): Promise<DoctorFinding[]> {
  const { settings } = written;
  const named = [
    ...namedBy(settings, '', 'server', ['listen-client-urls', 'advertise-client-urls']),
    ...namedBy(settings, 'peer-', 'peer', ['initial-advertise-peer-urls']),
  ];
  const [found, lists, proxy] = await Promise.all([
    mapConcurrent(named, (each) => certificateFindings(each, written, now)),
    listFindings(written),
    proxyFindings(written),
  ]);
  return [...found.flat(), ...lists, ...proxy];
}

async function certificateFindings(
  { title, key, ...files }: Named,
  written: Written,
  now: Date,
): Promise<DoctorFinding[]> {
  const { certificate } = files;
  if (!isAbsolute(certificate) || !(await isTaken(certificate))) return [];
  const irregular = await irregularFiles([certificate, key, files.ca]);
  if (irregular.length > 0) return irregular;
  // Additional names in the certificate may be for other purposes.
  const findings = (await inspectCertificate({ ...files, key, now })).filter(({ code }) => code !== 'names-surplus');
  return [...fromVerified([{ title, where: certificate, findings }]), ...(await suiteFindings(certificate, written))];
}

/** Finds devices and pipes, which could be read forever. */
async function irregularFiles(paths: readonly (string | undefined)[]): Promise<DoctorFinding[]> {
  const checked = paths.map(async (path) => {
    const found = path === undefined || !isAbsolute(path) ? undefined : await stat(path).catch(() => undefined);
    return path === undefined || found === undefined || found.isFile()
      ? []
      : [error('certificate-unreadable', path, `${quoted(path)} is not a regular file`)];
  });
  return (await Promise.all(checked)).flat();
}

const derLists = [3, 6] as const;
/** The first line of a list in PEM. RFC 7468 allows other text before it. */
const pemStart = Buffer.from('-----BEGIN X509 CRL-----');

/** Finds revocation lists in PEM, which only etcd up to 3.5 reads. If the file is missing, its name decides. */
async function listFindings({ settings, where, etcd }: Written): Promise<DoctorFinding[]> {
  const named = ['client-crl-file', 'peer-crl-file'].flatMap((flag) => {
    const path = settings.get(flag);
    return path === undefined ? [] : [{ flag, path }];
  });
  const found = await mapConcurrent(named, async ({ flag, path }) => {
    const irregular = await irregularFiles([path]);
    if (irregular.length > 0) return irregular;
    const bytes = isAbsolute(path) && (await isTaken(path)) ? await readBytes(path, listBytesMax) : undefined;
    if (bytes === undefined ? !/\.(pem|crl)$/.test(path) : !bytes.includes(pemStart)) return [];
    const say = bytes !== undefined && etcd !== undefined && isFrom(etcd, derLists) ? error : warning;
    return [
      say('list-format', where, `--${flag}=${path}`, 'use the list in DER, which every etcd reads: pki/ca.crl.der'),
    ];
  });
  return found.flat();
}

const listBytesMax = 64 * 1024;

/** Finds TLS 1.2 suites that don't match the type of the key, which is part of their names. */
async function suiteFindings(certificate: string, { settings, where }: Written): Promise<DoctorFinding[]> {
  const suites = settings.get('cipher-suites')?.split(',') ?? [];
  const kinds = new Set(suites.flatMap((suite) => /_(ECDSA|RSA)_WITH_/.exec(suite)?.[1] ?? []));
  if (kinds.size === 0) return [];
  const kind = await keyKindOf(certificate);
  if (kind === undefined || kinds.has(kind)) return [];
  const what = `all --cipher-suites are for ${[...kinds].join()} keys, but ${certificate} has an ${kind} key`;
  return [error('suites-key', where, what, `use suites with ${kind} in their names, or remove --cipher-suites`)];
}

/** Finds a gRPC proxy whose certificate has a common name: all its clients would sign in as that user. */
async function proxyFindings({ settings, text, where }: Written): Promise<DoctorFinding[]> {
  const path = /\bgrpc-proxy\b/.test(text) ? settings.get('cert') : undefined;
  if (path === undefined || !isAbsolute(path) || (await irregularFiles([path])).length > 0) return [];
  const { commonName = '' } = (await readIfThere(path)) ?? {};
  if (commonName === '') return [];
  const what = `the certificate of etcd grpc-proxy, ${path}, has the common name ${quoted(commonName)}`;
  return [error('proxy-named', where, what)];
}

/** The key type as in the names of cipher suites; undefined if the file can't be read, which another check reports. */
async function keyKindOf(path: string): Promise<'RSA' | 'ECDSA' | undefined> {
  const certificate = await readIfThere(path);
  const key = certificate && publicKeyOf(certificate);
  if (key === undefined) return undefined;
  return key.asymmetricKeyType === 'rsa' ? 'RSA' : 'ECDSA';
}

/** The first certificate of a file; undefined if it can't be read, which another check reports. */
async function readIfThere(path: string): Promise<Certificate | undefined> {
  try {
    return (await readCertificates(path))[0];
  } catch (cause) {
    if (cause instanceof PkiError) return undefined;
    throw cause;
  }
}
