// Finds the clients of a cluster from their certificates. With auth enabled, the common name is the user name.

import { X509Certificate } from 'node:crypto';
import { readdir, readFile, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { type ClientFiles, parseCertificate } from '#pki';
import type { UsersAndRoles } from '../../access/users-and-roles.ts';
import { type KnownClient, recordClients, recordedClients } from '../../dir/adoption.ts';
import type { DirState } from '../../dir/dir-state.ts';
import { usageError } from '../../util/errors/usage.ts';

const maxFileBytes = 1 << 20;
const maxFilesPerFolder = 10_000;

function certificatesIn(text: string): readonly X509Certificate[] {
  return (text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []).flatMap((pem) => {
    try {
      return [new X509Certificate(pem)];
    } catch {
      return [];
    }
  });
}

const isSignedBy = (certificate: X509Certificate, issuers: readonly X509Certificate[]): boolean =>
  issuers.some((issuer) => certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey));

/** Tests whether a certificate belongs to this cluster, given the intermediate certificates in `chain`. */
type IsOfCluster = (leaf: X509Certificate, chain: readonly X509Certificate[]) => boolean;

const issuedBy =
  (ca: readonly X509Certificate[]): IsOfCluster =>
  (leaf, chain) =>
    isSignedBy(leaf, [...ca, ...chain.filter((each) => isSignedBy(each, ca))]);

/**
 * Returns a test for this cluster's client certificates. Clients may have a separate CA, which is known only as the
 * issuer name in `working`, a client certificate that the cluster accepts.
 */
function issuedLike(ca: readonly X509Certificate[], working: string | undefined): IsOfCluster {
  const isOfCa = issuedBy(ca);
  const [own, ...chain] = certificatesIn(working ?? '');
  if (own === undefined || isOfCa(own, chain)) return isOfCa;
  return (leaf) => leaf.issuer === own.issuer;
}

/**
 * Returns the client whose certificate is in `file`, or undefined if it is not a client certificate of this cluster.
 * Expired certificates count, because the file may be renewed.
 */
async function clientIn(file: string, isOfCluster: IsOfCluster): Promise<KnownClient | undefined> {
  try {
    const found = await stat(file);
    if (!found.isFile() || found.size > maxFileBytes) return undefined;
    const [leaf, ...chain] = certificatesIn(await readFile(file, 'utf8'));
    if (leaf === undefined || !isOfCluster(leaf, chain)) return undefined;
    const { commonName, extendedUsages, isAuthority } = parseCertificate(leaf.toString(), file);
    const isClient = !isAuthority && (extendedUsages.length === 0 || extendedUsages.includes('clientAuth'));
    return isClient ? { name: commonName, file } : undefined;
  } catch {
    // These folders also hold files that this user can't read, and files that are not certificates.
    return undefined;
  }
}

async function clientsIn(folder: string, isOfCluster: IsOfCluster): Promise<readonly KnownClient[]> {
  const names = (await readdir(folder).catch(() => [])).filter((name) => /\.(crt|cer|cert|pem)$/.test(name));
  const clients: KnownClient[] = [];
  for (const name of names.filter((each) => !/[-.]key\.pem$/.test(each)).slice(0, maxFilesPerFolder)) {
    const client = await clientIn(join(folder, name), isOfCluster);
    if (client !== undefined) clients.push(client);
  }
  return clients;
}

/** Keeps only the first client with each name. */
export const distinctClients = (clients: readonly KnownClient[]): readonly KnownClient[] =>
  [...new Map(clients.toReversed().map((client) => [client.name, client])).values()].reverse();

/**
 * Searches for client certificates in the folders of the files that a cluster was adopted with. It also searches their
 * parents, because kubeadm keeps the API server's certificate above pki/etcd.
 */
async function discoverClientCertificates(
  files: readonly string[],
  isOfCluster: IsOfCluster,
): Promise<readonly KnownClient[]> {
  const paths = files.map((file) => resolve(file));
  const folders = new Set(paths.flatMap((path) => [dirname(path), dirname(dirname(path))]));
  const given = await Promise.all(paths.map((path) => clientIn(path, isOfCluster)));
  const near = await Promise.all([...folders].map((folder) => clientsIn(folder, isOfCluster)));
  return distinctClients([...given.filter((client) => client !== undefined), ...near.flat()]);
}

/**
 * Reads the cluster's client certificates from the given files and folders. It throws `usage` if a path has no client
 * certificate from the cluster's CA.
 */
export async function readClientCertificates(
  paths: readonly string[],
  { ca = '', cert }: ClientFiles,
): Promise<readonly KnownClient[]> {
  const isOfCluster = issuedLike(certificatesIn(ca), cert);
  const clients: KnownClient[] = [];
  for (const path of paths.map((each) => resolve(each))) {
    const single = await clientIn(path, isOfCluster);
    const found = single === undefined ? await clientsIn(path, isOfCluster) : [single];
    if (found.length === 0)
      throw usageError(
        `no readable client certificate of this cluster's CA in ${path}`,
        'name a PEM certificate, or a folder that contains one',
      );
    clients.push(...found);
  }
  return clients;
}

/** The roles that a client has once the plan is applied; none if it is locked out. */
export const clientRoles = ({ name }: KnownClient, live: UsersAndRoles, declared: UsersAndRoles): readonly string[] =>
  declared.users.get(name) ?? live.users.get(name) ?? [];

/**
 * Records the client whose certificate was used for the adoption. Call it before `recordClientsNear`, because only the
 * first file with each common name is kept.
 */
export async function recordAdoptionClient(dirState: DirState, certificate: string, key: string): Promise<void> {
  const client = await clientIn(resolve(certificate), () => true);
  if (client !== undefined) await recordClients(dirState, [{ ...client, key: resolve(key), usedForAdoption: true }]);
}

/** Searches for client certificates near `files`, and adds them to the clients recorded in DIR. */
export async function recordClientsNear(
  dirState: DirState,
  files: readonly string[],
  { ca = '', cert }: ClientFiles,
): Promise<readonly KnownClient[]> {
  const clients = distinctClients([
    ...(await recordedClients(dirState)),
    ...(await discoverClientCertificates(files, issuedLike(certificatesIn(ca), cert))),
  ]);
  await recordClients(dirState, clients);
  return clients;
}
