// Resolves the command-line argument WHAT to the files of a certificate.

import { basename, dirname, extname, join, resolve } from 'node:path';
import {
  authorityFiles,
  type Bundle,
  type BundlePaths,
  Inventory,
  type InventoryFile,
  listSubfolders,
  pathExists,
  profiles,
  readBundle,
  readCertificates,
} from '#pki';
import { issuedFolder, pkiFolder } from '../../dir/layout.ts';
import { trustBundlePath } from '../../dir/rotation-stage.ts';
import { caFileForClients } from '../../dir/trusted-cas.ts';
import { hasCluster, type Plan, usersOf } from '../../plan/plan.ts';
import { WizardError } from '../../util/errors/errors.ts';
import { command } from '../../util/errors/hints.ts';
import { didYouMean } from '../../util/nearest.ts';
import { plannedCertificates } from '../planned.ts';
import { toSafeFileName } from '../typed-names.ts';
import { type ExportedFile, type KubeadmUse, kubeadmFiles } from './formats.ts';

/** A certificate to export. */
export interface CertificateSource {
  /** File name without extension. */
  readonly name: string;
  readonly paths: BundlePaths;
}

/** Files that are used instead of the usual ones. */
export interface KeyAndCaPaths {
  readonly key: string | undefined;
  readonly ca: string | undefined;
}

/** Whether WHAT is a path, not a name in the plan. */
export const looksLikePath = (what: string): boolean => /^[./~]|\.(crt|pem|cer|der|p7b|crl|key)$/.test(what);

/**
 * Finds the key and the CA of a certificate by their content. Failing that it takes those with the usual names, and
 * last the CA of DIR, so that checks can say why they do not match.
 */
export async function sourceWithKeyAndCa(
  file: InventoryFile,
  inventory: Inventory,
  dir: string,
  others: KeyAndCaPaths,
): Promise<CertificateSource> {
  const { path: certificate } = file;
  const name = basename(certificate, extname(certificate));
  const beside = async (...names: readonly string[]): Promise<string | undefined> => {
    for (const path of names.map((each) => join(dirname(certificate), each))) if (await pathExists(path)) return path;
    return undefined;
  };
  const key = others.key ?? inventory.keyOf(file)?.path ?? (await beside(`${name}.key`, `${name}-key.pem`));
  const found = others.ca ?? inventory.authorityOf(file)?.path ?? (await beside('ca.crt', 'ca.pem'));
  // During a rotation, DIR trusts more than its signing CA.
  const isOwn = others.ca === undefined && found === join(dir, pkiFolder, authorityFiles.certificate);
  const ca = others.ca ?? (await (found === undefined || isOwn ? trustBundlePath(dir) : caFileForClients(found, dir)));
  return { name, paths: { certificate, ca: resolve(ca), key: key === undefined ? undefined : resolve(key) } };
}

/**
 * Finds the key and the CA of the certificate in a file.
 * @throws {@link WizardError} `usage`
 */
export async function resolveSourceByPath(
  what: string,
  dir: string,
  others: KeyAndCaPaths,
): Promise<CertificateSource> {
  const inventory = await Inventory.scan([what]);
  const [file] = inventory.files;
  if (file?.path !== resolve(what))
    throw new WizardError('usage', `${what} is a folder`, { hint: 'name a certificate in it' });
  return sourceWithKeyAndCa(file, inventory, dir, others);
}

/**
 * The file of the certificate that `cert issue` created for this name.
 * @throws {@link WizardError} `usage` if there are several
 */
export async function findIssuedCertificatePath(name: string, dir: string): Promise<string | undefined> {
  const profiles = await listSubfolders(join(dir, issuedFolder('')));
  const candidates = profiles.map((profile) => join(dir, issuedFolder(profile), `${toSafeFileName(name)}.crt`));
  const taken = await Promise.all(candidates.map(pathExists));
  const paths = candidates.filter((_, at) => taken[at]);
  if (paths.length <= 1) return paths[0];
  throw new WizardError('usage', `${name} has ${paths.length} certificates`, { hint: `use ${paths.join(' or ')}` });
}

/**
 * Finds the files of a user (`app`), a member's certificate (`m1/server`), or one of `cert issue`.
 * @throws {@link WizardError} `usage`
 */
export async function resolveSourceByName(
  what: string,
  plan: Plan,
  dir: string,
  others: KeyAndCaPaths,
): Promise<CertificateSource> {
  const found = plannedCertificates(plan, dir, hasCluster(plan) ? usersOf(plan) : []).find(({ name }) => name === what);
  if (found === undefined) {
    const issued = await findIssuedCertificatePath(what, dir);
    if (issued === undefined) throw unknown(what, plan);
    return resolveSourceByPath(issued, dir, others);
  }
  const { certificate } = found;
  const ca = await caFileForClients(found.ca, dir);
  const key = others.key ?? found.key;
  return {
    name: what.replace('/', '-'),
    paths: { certificate, ca: resolve(others.ca ?? ca), key: key === undefined ? undefined : resolve(key) },
  };
}

function unknown(what: string, plan: Plan): WizardError {
  const members = plan.members.map(({ name }) => name);
  if (members.includes(what)) {
    const hint = `use ${what}/server or ${what}/peer; --format kubeadm exports both`;
    return new WizardError('usage', `the member ${what} has two certificates`, { what, hint });
  }
  const names = plannedCertificates(plan, '', usersOf(plan)).map(({ name }) => name);
  const hint = didYouMean(what, names) ?? 'use a user, MEMBER/server, MEMBER/peer, or a path that begins with ./ or /';
  return new WizardError('usage', `the plan has no user or certificate ${JSON.stringify(what)}`, { what, hint });
}

/** Client certificates that have to be created with `cert issue` first. */
const issued = ['healthcheck-client', 'apiserver-etcd-client'] as const;

function issuedPaths(profile: (typeof issued)[number], dir: string, ca: string): BundlePaths {
  const at = join(dir, issuedFolder(profile), profiles[profile].commonNameDefault ?? profile);
  return { certificate: `${at}.crt`, key: `${at}.key`, ca };
}

/**
 * Exports a member's certificates and those of kubeadm's two clients, in the layout of /etc/kubernetes/pki. The CA key
 * is not included, so that quorate renews the certificates, not kubeadm.
 * @throws {@link WizardError} `usage`, `not-issued` with the commands to run first
 * @throws {@link PkiError}
 */
export async function kubeadmExport(what: string, plan: Plan, dir: string): Promise<ExportedFile[]> {
  const planned = plannedCertificates(plan, dir);
  const [server, peer] = planned.filter(({ use, commonName }) => use !== 'client' && commonName === what);
  if (server === undefined || peer === undefined) throw noMember(what, plan);
  const ca = await caFileForClients(server.ca, dir);
  const paths: Readonly<Record<KubeadmUse, BundlePaths>> = {
    server: { ...server, ca },
    peer: { ...peer, ca },
    'healthcheck-client': issuedPaths('healthcheck-client', dir, ca),
    'apiserver-etcd-client': issuedPaths('apiserver-etcd-client', dir, ca),
  };
  await refuseMissing(paths);
  const read = await Promise.all(
    Object.entries(paths).map(async ([use, each]) => [use, await readBundle(each)] as const),
  );
  return kubeadmFiles(Object.fromEntries(read) as Record<KubeadmUse, Bundle>, await readCertificates(server.ca));
}

async function refuseMissing(paths: Readonly<Record<KubeadmUse, BundlePaths>>): Promise<void> {
  const exists = await Promise.all(issued.map((profile) => pathExists(paths[profile].certificate)));
  const missing = issued.filter((_, index) => !exists[index]);
  if (missing.length === 0) return;
  const commands = missing.map((profile) => command('cert issue', profile));
  const what = `missing certificates: ${missing.join(', ')}`;
  throw new WizardError('not-issued', what, { missing, hint: commands.join(' && ') });
}

function noMember(what: string, plan: Plan): WizardError {
  const members = plan.members.map(({ name }) => name).join(', ');
  const [member = ''] = what.split('/');
  if (!plan.members.some(({ name }) => name === member)) return unknown(what, plan);
  const hint = `members: ${members}`;
  return new WizardError('usage', `--format kubeadm exports a member, not ${what}`, { what, hint });
}
