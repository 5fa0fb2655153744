// Lists the certificates to verify, with what the plan expects of them.

import { readdir } from 'node:fs/promises';
import { basename, dirname, extname, join, resolve } from 'node:path';
import {
  authorityFiles,
  type CertificateUse,
  type Expected,
  isFolder,
  listFolder,
  peerName,
  readCertificates,
} from '#pki';
import { memberNames } from '../../artifacts/members.js';
import { mapConcurrent } from '../../concurrent.js';
import type { Plan } from '../../plan/plan.js';
import { pkiFolder } from '../../workspace/layout.js';
import { trustFileOf } from '../../workspace/rotation-stage.js';
import { type OtherFiles, sourceAt } from '../export/source.js';
import { plannedCertificates } from '../planned.js';

/** Which command creates it: apply, for a name in the plan; `cert issue`, for a profile; or another tool. */
type Maker = { readonly plan: string } | { readonly profile: string } | 'other';

/** A certificate in a file. */
export interface Subject extends Expected {
  /** `server certificate of m1` */
  readonly title: string;
  readonly maker: Maker;
  readonly certificate: string;
  readonly key?: string | undefined;
  readonly ca: string;
}

const markDomain = peerName.slice(peerName.indexOf('.') + 1);

/** The certificates of members and users in the plan. */
export const planSubjects = (plan: Plan, dir: string): Subject[] =>
  plannedCertificates(plan, dir).map(({ name, ...planned }) => {
    const { use, commonName } = planned;
    const member = plan.members.find((each) => use !== 'client' && each.name === commonName);
    return {
      ...planned,
      maker: { plan: name },
      title: `${use === 'client' ? '' : `${use} `}certificate of ${commonName}`,
      ...(member === undefined || use === 'client' ? {} : { names: memberNames(plan, member, use) }),
      ...(use === 'peer' ? {} : { forbiddenDomain: markDomain }),
    };
  });

const uses: Readonly<Record<string, CertificateUse>> = { server: 'server', peer: 'peer', client: 'client' };

/** The certificates made by `cert issue`, which may have any names. */
export async function issuedSubjects(dir: string): Promise<Subject[]> {
  const profiles = await listFolder(join(dir, 'issued'));
  const ca = await trustFileOf(dir);
  const subjects = await Promise.all(
    profiles.map(async (profile) => {
      const folder = join(dir, 'issued', profile);
      const files = await listFolder(folder).catch(() => []);
      const certificates = files.filter((file) => file.endsWith('.crt'));
      return certificates.map((file) => issuedSubject(join(folder, file), profile, files, ca));
    }),
  );
  return subjects.flat();
}

function issuedSubject(certificate: string, profile: string, files: readonly string[], ca: string): Subject {
  const name = basename(certificate, '.crt');
  const use = uses[profile];
  return {
    title: `${profile} certificate of ${name}`,
    maker: { profile },
    certificate,
    key: files.includes(`${name}.key`) ? join(dirname(certificate), `${name}.key`) : undefined,
    ca,
    ...(use === undefined ? {} : { use }),
    ...(profile === 'peer' ? {} : { forbiddenDomain: markDomain }),
  };
}

/** The files of the CA in DIR. */
export function authorityPaths(dir: string) {
  const at = (file: string): string => join(dir, pkiFolder, file);
  const { certificate, key, rootKey, crlPem, crlDer } = authorityFiles;
  return { certificate: at(certificate), keys: [at(key), at(rootKey)], lists: [at(crlPem), at(crlDer)] } as const;
}

/** The copies of the CA certificate. */
export const trustPaths = (plan: Plan, dir: string): string[] => [
  ...new Set(plannedCertificates(plan, dir).map(({ ca }) => ca)),
];

// Finds the certificates and revocation lists in the paths given on the command line.

const certificateFile = /\.(crt|pem|cer|der)$/i;
const listFile = /\.crl(\.der|\.pem)?$/i;

/** Whether a file contains CA certificates only. */
const hasOnlyAuthorities = async (path: string): Promise<boolean> =>
  (await readCertificates(path).catch(() => undefined))?.every(({ isAuthority }) => isAuthority) === true;

interface Collected {
  readonly subjects: readonly Subject[];
  readonly authorities: readonly string[];
  readonly lists: readonly string[];
}

/** Searches folders recursively. Certificates of the plan are checked against it. */
export async function collect(
  paths: readonly string[],
  known: readonly Subject[],
  dir: string,
  others: OtherFiles,
): Promise<Collected> {
  const files = (await mapConcurrent(paths, filesOf)).flat();
  const lists = files.filter((path) => listFile.test(path));
  const rest = files.filter((path) => !lists.includes(path));
  const isCa = await mapConcurrent(rest, hasOnlyAuthorities);
  const authorities = rest.filter((_, index) => isCa[index]);
  const certificates = rest.filter((path) => !authorities.includes(path));
  const subjects = await mapConcurrent(
    certificates,
    async (path) => known.find((each) => each.certificate === path) ?? subjectAt(path, dir, others),
  );
  return { subjects, authorities, lists };
}

async function filesOf(path: string): Promise<string[]> {
  const absolute = resolve(path);
  if (!(await isFolder(absolute))) return [absolute];
  const entries = await readdir(absolute, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => !entry.isDirectory() && (certificateFile.test(entry.name) || listFile.test(entry.name)))
    .map((entry) => join(entry.parentPath, entry.name))
    .filter((file) => !/\.key\.pem$/.test(file))
    .sort();
}

async function subjectAt(path: string, dir: string, others: OtherFiles): Promise<Subject> {
  const { name, paths } = await sourceAt(path, dir, others);
  return { ...paths, title: `certificate ${name}${extname(path)}`, maker: 'other' };
}
